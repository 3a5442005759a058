// PostgreSQL's table lock modes, and lists of tables with a mode each.
#pragma once

#include <compare>
#include <memory>
#include <string_view>
#include <vector>

#include "values/types/type.h"

namespace quorate::sql {

// PostgreSQL's numbers. Frozen: on disk.
enum class TableMode : uint8_t {
  kNone,
  kAccessShare,
  kRowShare,
  kRowExclusive,
  kShareUpdateExclusive,
  kShare,
  kShareRowExclusive,
  kExclusive,
  kAccessExclusive,
};

// The modes of ordinary statements. No two of them conflict, so they need no message.
constexpr bool is_weak(TableMode mode) { return mode <= TableMode::kRowExclusive; }
bool conflict(TableMode a, TableMode b);
// Whether `held` keeps out all that `wanted` does.
bool covers(TableMode held, TableMode wanted);
// As in pg_locks.
std::string_view mode_name(TableMode mode);

struct TableUse {
  Oid table = 0;
  TableMode mode = TableMode::kNone;
  friend auto operator<=>(const TableUse&, const TableUse&) = default;
  template <class A>
  void serialize(A& a) {
    a(table, mode);
  }
};
using TableUses = std::vector<TableUse>;
using TableUsesPtr = std::shared_ptr<const TableUses>;

// Sorts the list, and leaves out modes that another of the same table covers.
void normalize(TableUses* uses);
// Of sorted lists. Gives a table on which they conflict; 0: none.
Oid conflict(const TableUses& a, const TableUses& b);
bool covers(const TableUses& held, TableUse wanted);

}  // namespace quorate::sql
