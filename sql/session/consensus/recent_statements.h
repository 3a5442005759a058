// The last statements of a node that wrote or locked rows. A transaction that caused a
// serialization failure has already committed, so its session no longer knows what it ran.
//
// Shared by the node's reactors. Adding allocates nothing.
#pragma once

#include <string>
#include <vector>

#include "base/ids.h"
#include "base/shared.h"

namespace quorate::sql {

struct RecentStatement {
  int32_t pid = 0;
  uint32_t role = 0;  // that logged in
  TableId table;      // that it writes; zero: unknown
  std::string text;
  template <class A>
  void serialize(A& a) {
    a(pid, role, table, text);
  }
};

class RecentStatements {
 public:
  RecentStatements();
  void add(TxnId txn, int32_t pid, uint32_t role, TableId table, std::string_view text);
  // Newest first, without repetitions.
  std::vector<RecentStatement> of(TxnId txn) const;

 private:
  static constexpr size_t kSlots = 1024, kTextMax = 220, kFoundMax = 32;
  struct Slot {
    TxnId txn;
    TableId table;
    int32_t pid;
    uint32_t role;
    uint8_t size;
    bool cut;
    char text[kTextMax];
  };
  struct Ring {
    std::vector<Slot> slots;
    uint64_t added = 0;
  };
  Guarded<Ring> ring_;
};

}  // namespace quorate::sql
