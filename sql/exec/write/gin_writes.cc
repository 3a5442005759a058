// The part of TableWriter that keeps GIN indexes.
#include <algorithm>

#include "sql/catalog/key_limit.h"
#include "sql/exec/write/statement_writes.h"

namespace quorate::sql {

Status TableWriter::write_gin(KeyedRow old, KeyedRow row, const ChangedColumns* changed,
                              bool loads) {
  const TableDescriptor& table = *write_.table;
  for (size_t i = 1; i < table.indexes.size(); ++i) {
    const SchemaState state = table.indexes[i].state;
    if (!is_gin(table.indexes[i]) || state == SchemaState::kDropping) continue;
    if (changed != nullptr && !concerns_index(write_, i, *changed)) continue;
    GinTerms before, after;
    if (!old.key.empty()) {
      const WithoutExecuteCheck unchecked(context_.routines);
      Result<GinTerms> terms = write_.expressions.terms(table, i, old.values, context_.eval);
      // A row whose terms can't be computed has none in an index that is still being built.
      if (terms.ok())
        before = std::move(*terms);
      else if (state == SchemaState::kPublic || context_.cancel.cancelled())
        return terms.status();
    }
    if (!row.key.empty() && state != SchemaState::kDeleteOnly) {
      ASSIGN_OR_RETURN(after, write_.expressions.terms(table, i, row.values, context_.eval));
    }
    statement_.note_gin_entries(before.size() + after.size());
    const bool stays = old.key == row.key;
    for (uint64_t term : before) {
      if (stays && std::binary_search(after.begin(), after.end(), term)) continue;
      const Result<Bytes> key = gin_key(table, i, term, old.key);
      // A key that is too long was never written.
      if (key.ok()) RETURN_IF_ERROR(context_.txn->remove(*key, std::nullopt));
    }
    bool omits =
        stays && context_.client != nullptr && context_.client->planted.has<"gin_entry_missing">();
    for (uint64_t term : after) {
      if (stays && std::binary_search(before.begin(), before.end(), term)) continue;
      if (std::exchange(omits, false)) continue;
      ASSIGN_OR_RETURN(const Bytes key, gin_key(table, i, term, row.key));
      RETURN_IF_ERROR(loads ? context_.txn->load(key, kGinValue, false)
                            : context_.txn->put(key, kGinValue, range::kAllColumns, std::nullopt));
    }
  }
  return Status();
}

}  // namespace quorate::sql
