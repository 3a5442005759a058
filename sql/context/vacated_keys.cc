#include "sql/context/vacated_keys.h"

#include "sql/plan/partition_tree.h"

namespace quorate::sql {

void VacatedKeys::add(BytesView key, uint64_t savepoint) {
  const auto at = numbers_.try_emplace(Bytes(key)).first;
  moves_.push_back({at, at->second, savepoint});
  at->second = moves_.size();
}

void VacatedKeys::rollback_to(uint64_t savepoint) {
  for (; !moves_.empty() && moves_.back().savepoint >= savepoint; moves_.pop_back()) {
    const Move& move = moves_.back();
    move.key->second = move.number_before;
    if (move.number_before == 0) numbers_.erase(move.key);
  }
}

bool VacatedKeys::has_since(uint64_t mark, const PlanContext& context, Oid table,
                            std::span<const Datum> key) const {
  if (mark >= moves_.size()) return false;
  const TablePtr t = context.catalog->table(table);
  Bytes stored;
  if (!t->partition_key) {
    if (!context.codec(t)->encode_prefix(0, key, &stored).ok()) return false;
  } else if (t->indexes[0].primary && t->indexes[0].state == SchemaState::kPublic) {
    return std::ranges::any_of(t->partitions,
                               [&](Oid part) { return has_since(mark, context, part, key); });
  } else {
    stored = PartitionLeaf::key_in(key.back());
  }
  const auto found = numbers_.find(stored);
  return found != numbers_.end() && found->second > mark;
}

}  // namespace quorate::sql
