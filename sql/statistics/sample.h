// Reads a table once, keeps a uniform sample of bounded size, and makes statistics of it.
#pragma once

#include "sql/statistics/row_sample.h"
#include "txn/transaction.h"

namespace quorate::sql {

// A background read is this far in the past, so that it moves no writer's timestamp.
inline constexpr std::chrono::microseconds kSampleLag = std::chrono::seconds(2);

struct SampleOptions {
  // Whose own writes count. Null: each chunk is read by a transaction of its own.
  txn::Transaction* txn = nullptr;
  bool automatic = false;  // reads the past, and rests most of the time
  runtime::CancelToken cancel;
  std::vector<SampledExpression> expressions;
};

inline bool can_be_analyzed(const TableDescriptor& table) {
  return !table.view && !table.composite && !table.partition_key;
}

// Takes no lock, and adds nothing to what `options.txn` must prove at commit.
runtime::Task<Result<StatisticsPtr>> sample_table(txn::Client* client, TablePtr table,
                                                  SampleOptions options);
// The second half of that, for a sample that has got its rows in another way.
runtime::Task<Result<StatisticsPtr>> summarize_sample(txn::Client* client, RowSample* sample,
                                                      Timestamp taken, SampleOptions options);

}  // namespace quorate::sql
