// Reads large values (large_value.h). `at` is a time at which the row was as it has been read, and
// which its transaction keeps from garbage collection: see time_of_version().
#pragma once

#include <functional>
#include <map>

#include "sql/catalog/large_value.h"

namespace quorate::sql {

struct EvalContext;  // values/functions/eval_context.h

// A locked row may be newer than the snapshot.
inline Timestamp time_of_version(const txn::Transaction& txn, Timestamp version) {
  return std::max(txn.read_timestamp(), version);
}

// Gives the rows of the first keys, at least one.
using PieceSource = std::function<runtime::Task<Result<range::RowSet>>(std::vector<Bytes>)>;
PieceSource pieces_in(txn::Transaction* txn, Timestamp at);

// Replaces the large values among these by ordinary ones.
runtime::Task<Status> load_large_values(PieceSource source, std::span<Datum> row);
// For a row of that version which has just been read.
inline runtime::Task<Status> load_large_values(txn::Transaction* txn, Timestamp version,
                                               std::span<Datum> row) {
  return load_large_values(pieces_in(txn, time_of_version(*txn, version)), row);
}
// The value of a primary entry, with the large values in place of their references. Their hashes are
// checked too.
runtime::Task<Result<Bytes>> with_large_values(PieceSource source, BytesView key, BytesView value);

// Loads the values of one statement when their bytes are asked for. Whoever asks then waits on its
// fiber, and gets a Refusal if the read fails. A value that outlives its reader must be loaded by then.
class LargeValueReader {
 public:
  LargeValueReader(txn::Transaction* txn, const EvalContext* eval) : txn_(txn), eval_(eval) {}
  LargeValueReader(const LargeValueReader&) = delete;
  ~LargeValueReader();

  const txn::Transaction* txn() const { return txn_; }
  // Of the bare values among these.
  void adopt(std::span<const Datum> row, Timestamp at);
  // Replaces the adopted values among these by ordinary ones, in few round trips.
  runtime::Task<Status> load(std::span<Datum> values);

 private:
  friend class LargeValue;
  // The values of one slot that are not loaded, in the order of their rows.
  struct Column {
    std::list<LargeValue*> waiting;
    uint64_t adopted = 0, last_loaded = 0;  // serial numbers
    size_t ahead = 0;                       // how many later ones were loaded with that one
  };

  void forget(LargeValue* value);
  void load_now(LargeValue* value);
  Datum read_part(LargeValue* value, size_t offset, size_t size);
  runtime::Task<Status> load_together(std::vector<LargeValue*> values);
  void wait_for(runtime::Task<Status> read) const;

  txn::Transaction* const txn_;
  const EvalContext* const eval_;
  std::map<uint32_t, Column> columns_;
};

}  // namespace quorate::sql
