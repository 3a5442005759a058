// CREATE, ALTER and DROP SUBSCRIPTION, with their options checked against each other.
#pragma once

#include "sql/analyze/analyze.h"
#include "sql/analyze/statement.h"

namespace quorate::sql {

struct SubscriptionOrder {
  enum class Kind : uint8_t { kCreate, kAlter, kRefreshSequences, kDrop };
  enum class List : uint8_t { kKeep, kSet, kAdd, kDrop };

  Kind kind = Kind::kAlter;
  std::string name;
  bool if_exists = false;
  // What it sets. An empty slot and an LSN of 0 are NONE.
  std::optional<std::string> new_name, comment, connection, slot, synchronous_commit;
  std::optional<Oid> owner;
  std::optional<bool> enabled, binary, disable_on_error, skips_replicated;
  std::optional<uint64_t> skip_lsn;
  List list = List::kKeep;
  std::vector<std::string> publications;
  // What it does.
  bool refresh = false, create_slot = false, copy_data = false;
};

// None for another statement.
Result<std::optional<SubscriptionStatement>> analyze_subscription(const ParsedStatement& parsed,
                                                                  const AnalyzeContext& context);

}  // namespace quorate::sql
