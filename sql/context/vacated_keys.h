// The primary keys that the transaction has moved rows away from while a cursor was open. A cursor
// knows its row by the key that it had then.
#pragma once

#include <map>

#include "sql/plan/planner.h"

namespace quorate::sql {

// Adds the keys under which a row of the table may be stored. `key`: as key_columns() gives it.
void add_stored_keys(const PlanContext& context, Oid table, std::span<const Datum> key,
                     std::vector<Bytes>* out);

class VacatedKeys {
 public:
  // `savepoint`: the mark of the newest one, or zero.
  void add(BytesView key, uint64_t savepoint);
  void rollback_to(uint64_t savepoint);

  uint64_t mark() const { return moves_.size(); }
  bool has_since(uint64_t mark, const Bytes& key) const;

 private:
  using Numbers = std::map<Bytes, uint64_t>;  // of each key's last move, from 1
  struct Move {
    Numbers::iterator key;
    uint64_t number_before, savepoint;
  };
  Numbers numbers_;
  std::vector<Move> moves_;
};

}  // namespace quorate::sql
