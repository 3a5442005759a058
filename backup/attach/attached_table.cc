#include "backup/attach/attached_table.h"

#include "base/memory.h"
#include "range/keys.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/large_value.h"
#include "values/types/key_encoding.h"

namespace quorate::backup {

Result<std::shared_ptr<const AttachedTable>> AttachedTable::open(TableId storage,
                                                                 BytesView source) {
  const auto out = std::make_shared<AttachedTable>();
  RETURN_IF_ERROR(decode(source, out->source_));
  const AttachedSource& s = out->source_;
  for (const Bytes& type : s.types)
    RETURN_IF_ERROR(sql::catalog_store::decode_descriptor(type, &out->types_));
  if (!s.types.empty() && RenumberedRows::needed(out->types_, s.table, s.numbers)) {
    out->back_ = s.numbers.inverse();
    out->rows_.emplace(out->types_, std::make_shared<const sql::TableDescriptor>(s.table),
                       s.numbers);
  }
  for (const sql::IndexDescriptor& index : s.table.indexes) out->add_index(storage, index);
  if (!out->indexes_.empty()) {
    // Their keys go on like those of their rows.
    Index pieces = out->indexes_[0];
    pieces.prefix = range::keys::index_prefix(storage, sql::kLargeValuePieces);
    pieces.saved_prefix = sql::large_values_prefix(s.table);
    out->indexes_.push_back(std::move(pieces));
  }
  return std::shared_ptr<const AttachedTable>(out);
}

void AttachedTable::add_index(TableId storage, const sql::IndexDescriptor& index) {
  const sql::TableDescriptor& table = source_.table;
  Index& out = indexes_.emplace_back();
  out.prefix = range::keys::index_prefix(storage, index.id);
  out.saved_prefix = sql::index_prefix(table, index);
  if (!rows_) return;
  std::vector<sql::IndexColumn> columns = index.columns;
  if (index.id != table.indexes[0].id)
    std::ranges::copy(table.indexes[0].columns, std::back_inserter(columns));
  for (sql::IndexColumn& column : columns) {
    if (column.column == sql::kRowidColumn) break;
    const sql::Oid type = table.column(column.column)->type.oid;
    column.type.oid = source_.numbers(type);
    out.columns.push_back({column, numbers_held(types_, type).in_keys});
  }
  while (!out.columns.empty() && !out.columns.back().holds_numbers) out.columns.pop_back();
}

Result<const AttachedTable::Index*> AttachedTable::index_of(BytesView key,
                                                            Bytes Index::* prefix) const {
  for (const Index& index : indexes_)
    if (key.starts_with(index.*prefix)) return &index;
  return internal_error("a read of attached table \"" + source_.table.name +
                        "\" lies outside its indexes");
}

// Appends as many bytes as it is given. False if a column that holds numbers is not whole.
bool AttachedTable::renumber_key(const Index& index, BytesView columns, Bytes* out) const {
  bool whole = true;
  for (const auto& [c, holds_numbers] : index.columns) {
    BytesView rest = columns;
    sql::Datum value;
    if (!sql::decode_key(c.type, rest, c.descending, c.nulls_first, &value).ok()) {
      whole = !holds_numbers || columns.size() <= 1;
      break;
    }
    if (holds_numbers && !value.is_null())
      sql::encode_key({back_(c.type.oid)}, back_.datum(c.type.oid, value), c.descending,
                      c.nulls_first, *out);
    else
      out->append(columns.substr(0, columns.size() - rest.size()));
    columns = rest;
  }
  out->append(columns);
  return whole;
}

Bytes AttachedTable::saved_bound(const Index& index, BytesView key) const {
  const BytesView columns = key.substr(index.prefix.size());
  Bytes out = index.saved_prefix;
  if (renumber_key(index, columns, &out)) return out;
  // It is the prefix_successor() of some columns. No column ends with an OID.
  const size_t size = out.size();
  Bytes before(columns);
  --before.back();
  out = index.saved_prefix;
  renumber_key(index, before.append(sizeof(int64_t), '\xff'), &out);
  out.resize(size);
  out.back() = columns.back();
  return out;
}

Result<Bytes> AttachedTable::saved_key(BytesView key) const {
  ASSIGN_OR_RETURN(const Index* index, index_of(key, &Index::prefix));
  return within_limits(AllocationLimit::kAnySize,
                       [&] { return Result<Bytes>(saved_bound(*index, key)); });
}

Result<KeySpan> AttachedTable::saved_span(const KeySpan& span) const {
  ASSIGN_OR_RETURN(const Index* index, index_of(span.start, &Index::prefix));
  const KeySpan all = KeySpan::prefix(index->prefix);
  if (!all.contains(span)) return internal_error("a scan of an attached table leaves its index");
  KeySpan out = KeySpan::prefix(index->saved_prefix);
  ASSIGN_OR_RETURN(out.start, saved_key(span.start));
  if (span.end == all.end) return out;
  ASSIGN_OR_RETURN(out.end, saved_key(span.end));
  return out;
}

Status AttachedTable::add_entry(BytesView saved_key, BytesView saved_value,
                                range::RowSet* out) const {
  ASSIGN_OR_RETURN(const Index* index, index_of(saved_key, &Index::saved_prefix));
  const auto add = [&](BytesView key, BytesView value) {
    out->add(Bytes(index->prefix).append(key.substr(index->saved_prefix.size())), value,
             source_.moment.as_of);
    return Status();
  };
  return within_limits(AllocationLimit::kAnySize, [&]() -> Status {
    if (!rows_) return add(saved_key, saved_value);
    // Without GIN indexes, an entry stays one.
    ASSIGN_OR_RETURN(const auto entries, rows_->translate(saved_key, saved_value));
    return add(entries.at(0).key, entries.at(0).value);
  });
}

}  // namespace quorate::backup
