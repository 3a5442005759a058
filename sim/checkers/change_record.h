// What clients have written, and what change reads have returned (txn/history/change_reader.h).
//
// Each transaction inserts a receipt. Its timestamp tells in the end whether and when the transaction
// committed, also where its client never heard. So the record owes nothing to the change read.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/span.h"
#include "base/timestamp.h"

namespace quorate::sim {

struct ChangeRecord {
  using Value = std::optional<Bytes>;  // nothing: deleted
  struct Commit {
    Bytes receipt;                  // may be empty if it is acknowledged
    std::map<Bytes, Value> writes;  // with the receipt
    Timestamp acknowledged;
    bool failed = false;
  };
  struct Change {
    Bytes key;
    Timestamp ts;
    Value value;
  };
  struct Window {
    std::vector<KeySpan> spans;
    Timestamp after, upto;
    std::vector<Change> changes;
  };

  // What is wrong, or nothing. `rows` has the timestamp of each row that is there in the end.
  std::string judge(const std::map<Bytes, Timestamp>& rows) const;

  std::map<uint64_t, Commit> commits;  // by number, from just before they are sent
  std::vector<Window> windows;         // complete ones
};

}  // namespace quorate::sim
