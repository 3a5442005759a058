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

bool VacatedKeys::has_since(uint64_t mark, const Bytes& key) const {
  const auto found = numbers_.find(key);
  return found != numbers_.end() && found->second > mark;
}

void add_stored_keys(const PlanContext& context, Oid table, std::span<const Datum> key,
                     std::vector<Bytes>* out) {
  const TablePtr t = context.catalog->table(table);
  if (!t->partition_key) {
    Bytes stored;
    if (context.codec(t)->encode_prefix(0, key, &stored).ok()) out->push_back(std::move(stored));
  } else if (t->indexes[0].primary && t->indexes[0].state == SchemaState::kPublic) {
    // In a partition that is stored by another key, the row stays where it is.
    for (const Oid part : t->partitions)
      if (context.catalog->table(part)->indexes[0].primary)
        add_stored_keys(context, part, key, out);
  } else {
    out->emplace_back(PartitionLeaf::key_in(key.back()));
  }
}

}  // namespace quorate::sql
