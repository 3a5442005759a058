// The part of RowWriter that keeps GIN indexes.
#include <algorithm>

#include "sql/catalog/key_limit.h"
#include "sql/exec/operators/operator.h"
#include "sql/exec/write/row_writer.h"

namespace quorate::sql {

Status RowWriter::write_gin(KeyedRow old, KeyedRow row, const std::vector<bool>* differs,
                            bool loads) {
  const TableDescriptor& table = *write_.table;
  for (size_t i = 1; i < table.indexes.size(); ++i) {
    const SchemaState state = table.indexes[i].state;
    if (!is_gin(table.indexes[i]) || state == SchemaState::kDropping) continue;
    if (differs != nullptr && !concerned(i, *differs)) continue;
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
    top().gin_entries_ += before.size() + after.size();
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

runtime::Task<Status> RowWriter::relieve_entries() {
  gin_entries_ = 0;
  CO_RETURN_IF_ERROR(co_await breathe(context_));
  Status s = co_await context_.txn->relieve();
  if (s.code() == StatusCode::kAlreadyExists) co_return taken_error();
  co_return s;
}

}  // namespace quorate::sql
