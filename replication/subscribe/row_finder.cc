#include "replication/subscribe/row_finder.h"

#include "runtime/sync.h"
#include "sql/exec/read_rows.h"
#include "sql/exec/row_locks.h"
#include "sql/plan/partition_tree.h"
#include "values/types/value_encoding.h"

namespace quorate::replication {

using runtime::Task;
using sql::Datum;

RowFinder::RowFinder(const sql::TableWrite& write, std::vector<uint32_t> identity)
    : write_(write), identity_(std::move(identity)), routes_(write.partitions != nullptr) {
  if (!routes_) {
    add_part(*write.codec);
    return;
  }
  for (const sql::PartitionLeaf& leaf : write.partitions->leaves()) add_part(*leaf.codec);
  for (const auto& [oid, level] : write.partitions->levels())
    for (const sql::PartitionColumn& column : level.table().partition_key->columns)
      for (const sql::ColumnId id : column.columns_read)
        routes_ = routes_ && in_identity(level.table(), id);
}

std::optional<uint32_t> RowFinder::in_identity(const sql::TableDescriptor& table,
                                               sql::ColumnId id) const {
  const sql::ColumnDescriptor* const column = table.column(id);
  for (const uint32_t position : identity_)
    if (column != nullptr && write_.table->columns[position].name == column->name) return position;
  return std::nullopt;
}

void RowFinder::add_part(const sql::RowCodec& codec) {
  const sql::TableDescriptor& table = codec.table();
  Part& part = parts_.emplace_back(Part{&codec});
  for (size_t i = table.hidden_rowid ? 1 : 0; i < table.indexes.size(); ++i) {
    const sql::IndexDescriptor& index = table.indexes[i];
    std::vector<uint32_t> key;
    for (const sql::IndexColumn& c : index.columns)
      if (const auto at = in_identity(table, c.column); at && table.column(c.column)->not_null)
        key.push_back(*at);
    if (part.key.empty() && key.size() == index.columns.size() && index.unique &&
        !index.partial() && index.state == sql::SchemaState::kPublic)
      part = {&codec, i, std::move(key)};
    else if (index.declared_unique() || index.excludes())
      independent_ = false;
  }
}

Result<std::span<const RowFinder::Part>> RowFinder::parts_for(std::span<const Datum> row,
                                                              sql::EvalContext* eval) const {
  const std::span all(parts_);
  if (!routes_) return all;
  const sql::PartitionLevel* last = nullptr;
  ASSIGN_OR_RETURN(const uint32_t leaf, write_.partitions->route(row, eval, &last));
  if (leaf != sql::PartitionLeaf::kNone) return all.subspan(leaf, 1);
  // The row may be here all the same: the publisher need not have sent its partition key.
  return invalid_argument("no partition of relation \"" + last->table().name + "\" found for row",
                          sqlstate::kCheckViolation);
}

Result<RowFinder::Place> RowFinder::locate(std::span<const Datum> row,
                                           sql::EvalContext* eval) const {
  ASSIGN_OR_RETURN(const std::span<const Part> parts, parts_for(row, eval));
  if (parts.size() != 1 || parts[0].key.empty()) return Place();
  std::vector<Datum> values;
  for (const uint32_t at : parts[0].key) values.push_back(row[at]);
  if (std::ranges::any_of(values, &Datum::is_null)) return Place();
  Place place{{}, parts[0].codec, parts[0].index};
  RETURN_IF_ERROR(place.codec->encode_search(place.index, values, &place.key));
  return place;
}

Task<Status> RowFinder::follow(const std::vector<Place*>* places, sql::ExecContext* exec) {
  std::vector<Bytes> keys;
  for (const Place* place : *places) keys.push_back(place->key);
  const txn::ReadOptions options{.check = true};
  CO_ASSIGN_OR_RETURN(const range::RowSet found,
                      co_await sql::get_or_wait(exec, std::move(keys), options));
  for (size_t i = 0; i < places->size(); ++i) {
    Place& place = *(*places)[i];
    place.key.clear();
    if (found.present(i))
      CO_RETURN_IF_ERROR(
          place.codec->primary_key_of(place.index, found.key(i), found.value(i), &place.key));
  }
  co_return Status();
}

// By their bytes: some types have no equality, and 1.0 is not the row with 1.00.
bool RowFinder::same_identity(std::span<const Datum> a, std::span<const Datum> b) const {
  return std::ranges::all_of(identity_, [&](uint32_t at) {
    if (a[at].is_null() || b[at].is_null()) return a[at].is_null() && b[at].is_null();
    Bytes x, y;
    sql::encode_value(write_.table->columns[at].type.oid, a[at], x);
    sql::encode_value(write_.table->columns[at].type.oid, b[at], y);
    return x == y;
  });
}

Task<Result<Bytes>> RowFinder::scan(std::span<const Datum> row, sql::ExecContext* exec) const {
  constexpr uint64_t kRowsAtOnce = 1024;
  CO_ASSIGN_OR_RETURN(const std::span<const Part> parts, parts_for(row, exec->eval));
  std::vector<Datum> stored(write_.codec->row_width());
  for (const Part& part : parts) {
    Bytes prefix;
    CO_RETURN_IF_ERROR(part.codec->encode_prefix(0, {}, &prefix));
    for (KeySpan rest = KeySpan::prefix(prefix); !rest.empty();) {
      txn::ScanOptions options;
      options.span = rest;
      options.rows_max = kRowsAtOnce;
      CO_ASSIGN_OR_RETURN(const range::RowSet found,
                          co_await exec->txn->scan(std::move(options), &rest));
      for (size_t i = 0; i < found.size(); ++i) {
        CO_RETURN_IF_ERROR(
            write_.codec->decode_primary(found.key(i), found.value(i), identity_, stored));
        if (range::has_references(found.value(i)))
          CO_RETURN_IF_ERROR(co_await sql::load_large_values(exec->txn, found.ts(i), stored));
        if (same_identity(row, stored)) co_return Bytes(found.key(i));
      }
      co_await runtime::yield(*exec->executor);
      CO_RETURN_IF_ERROR(exec->cancel.status());
    }
  }
  co_return Bytes();
}

}  // namespace quorate::replication
