#include "backup/restore/renumbered_rows.h"

#include <numeric>

#include "range/keys.h"
#include "sql/catalog/extent_index.h"
#include "sql/catalog/gin.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/index_method.h"
#include "sql/catalog/large_value.h"
#include "sql/catalog/stored_names.h"
#include "sql/catalog/text_search.h"
#include "values/functions/text/quote.h"
#include "values/types/key_encoding.h"

namespace quorate::backup {

using sql::Datum;

namespace {

// A primary key in a nondeterministic collation can't be decoded, but it need not change either. So
// for the entries of secondary indexes it stands in an extra column, as text in the order of bytes.
sql::TablePtr with_opaque_row_key(const sql::TablePtr& table) {
  auto out = std::make_shared<sql::TableDescriptor>(*table);
  for (sql::IndexColumn& key : out->indexes[0].columns) {
    if (key.order.deterministic) continue;
    const bool array = sql::element_type(sql::stored_as(sql::indexed_type(*table, key))) != 0;
    sql::ColumnDescriptor& extra = out->columns.emplace_back();
    extra.type = {array ? sql::oid::kTextArray : sql::oid::kText, -1};
    key.column = extra.id = out->next_column++;
    key.order = {};
  }
  return out;
}

// A term is a hash of an element's key.
bool terms_change(const sql::CatalogSnapshot& saved, const sql::TableDescriptor& table,
                  const sql::IndexDescriptor& index) {
  return sql::is_gin(index) && std::ranges::any_of(index.columns, [&](const auto& key) {
           const NumbersHeld held = numbers_held(saved, key_type(table, key).oid);
           return held.in_keys || held.objects;
         });
}

bool has_word(std::string_view text, std::string_view word) {
  const auto in_word = [&](size_t at) {
    return at < text.size() && (text[at] == '_' || std::isalnum(static_cast<uint8_t>(text[at])));
  };
  for (size_t at = text.find(word); at != text.npos; at = text.find(word, at + 1))
    if (!in_word(at - 1) && !in_word(at + word.size())) return true;
  return false;
}

// Built-in configurations and dictionaries keep their numbers.
bool numbers_may_change(const sql::CatalogSnapshot& saved, sql::Oid type) {
  const auto is_of_search = [](const auto& o) {
    return o.second->kind() == sql::ObjectKind::kTextSearch;
  };
  return numbers_held(saved, type).objects &&
         (!sql::is_search_type(type) || std::ranges::any_of(saved.objects(), is_of_search));
}

// Whether the constant is the configuration of to_tsvector() or its like, which ignore its number.
bool configures_call(std::string_view expression, const sql::StoredName& name) {
  const std::string_view before = expression.substr(0, name.literal);
  return name.type == sql::oid::kRegconfig &&
         (before.ends_with("to_tsvector(") || before.ends_with("to_tsquery("));
}

}  // namespace

bool may_read_object_numbers(const sql::CatalogSnapshot& saved, const sql::TableDescriptor& table,
                             std::string_view expression) {
  if (expression.empty()) return false;
  for (const sql::StoredName& name : sql::scan_stored_names(expression))
    if (numbers_may_change(saved, name.type) && !configures_call(expression, name)) return true;
  const bool whole_row = expression.find(".*") != expression.npos;
  return std::ranges::any_of(table.columns, [&](const sql::ColumnDescriptor& column) {
    return !column.dropped && numbers_may_change(saved, column.type.oid) &&
           (whole_row || has_word(expression, sql::quoted_identifier(column.name)));
  });
}

bool needs_new_build(const sql::CatalogSnapshot& saved, const sql::TableDescriptor& table,
                     const sql::IndexDescriptor& index) {
  // A row comes without its large values, so their terms cannot be made again.
  const auto may_be_large = [&](const sql::IndexColumn& key) {
    return sql::may_be_large(key_type(table, key).oid);
  };
  if (!index.has_expressions())
    return terms_change(saved, table, index) && std::ranges::any_of(index.columns, may_be_large);
  return terms_change(saved, table, index) ||
         may_read_object_numbers(saved, table, index.predicate_sql) ||
         std::ranges::any_of(index.columns, [&](const sql::IndexColumn& key) {
           return key.column == 0 && (numbers_held(saved, key.type.oid).objects ||
                                      may_read_object_numbers(saved, table, key.expression_sql));
         });
}

bool RenumberedRows::needed(const sql::CatalogSnapshot& saved, const sql::TableDescriptor& table,
                            const Renumbering& numbers) {
  const auto changes = [&](sql::Type type) {
    return numbers.changes(numbers_held(saved, type.oid));
  };
  for (const sql::IndexDescriptor& index : table.indexes)
    for (const sql::IndexColumn& key : index.columns)
      if (key.column == 0 && changes(key.type)) return true;
  return std::ranges::any_of(table.columns,
                             [&](const auto& c) { return !c.dropped && changes(c.type); });
}

RenumberedRows::RenumberedRows(const sql::CatalogSnapshot& saved, sql::TablePtr table,
                               const Renumbering& numbers)
    : table_(std::move(table)),
      codec_(sql::RowCodec::create(table_)),
      entry_codec_(sql::RowCodec::create(with_opaque_row_key(table_))),
      numbers_(numbers) {
  for (uint32_t at = 0; at < table_->columns.size(); ++at) {
    if (table_->columns[at].dropped) continue;
    live_.push_back(at);
    if (numbers.changes(numbers_held(saved, table_->columns[at].type.oid))) changing_.push_back(at);
  }
  if (table_->hidden_rowid) live_.push_back(position_of(sql::kRowidColumn));
  for (size_t index = 1; index < table_->indexes.size(); ++index)
    if (terms_change(saved, *table_, table_->indexes[index])) derived_.push_back(index);
}

RenumberedRows RenumberedRows::for_another_thread() const {
  RenumberedRows out = *this;
  out.codec_ = sql::RowCodec::create(table_);
  out.entry_codec_ = sql::RowCodec::create(with_opaque_row_key(table_));
  return out;
}

uint32_t RenumberedRows::position_of(sql::ColumnId column) const {
  const std::vector<sql::ColumnDescriptor>& columns = entry_codec_->table().columns;
  return static_cast<uint32_t>(std::ranges::find(columns, column, &sql::ColumnDescriptor::id) -
                               columns.begin());
}

void RenumberedRows::renumber_columns(std::vector<Datum>* row) const {
  for (const uint32_t at : changing_)
    (*row)[at] = numbers_.datum(table_->columns[at].type.oid, (*row)[at]);
}

// The values may be inexact, but they give the same key.
Status RenumberedRows::decode_row_key(BytesView columns, std::vector<Datum>* row) const {
  const sql::TableDescriptor& table = entry_codec_->table();
  for (const sql::IndexColumn& key : table.indexes[0].columns)
    RETURN_IF_ERROR(sql::decode_index_key(table, key, columns, &(*row)[position_of(key.column)]));
  return {};
}

Status RenumberedRows::translate_row(BytesView key, BytesView value,
                                     std::vector<Entry>* out) const {
  std::vector<Datum> row(codec_->row_width());
  RETURN_IF_ERROR(codec_->decode_primary(key, value, live_, row));
  renumber_columns(&row);
  out->emplace_back();
  RETURN_IF_ERROR(codec_->encode_primary(row, &out->front().key, &out->front().value));
  for (const size_t index : derived_) {
    std::vector<Datum> values;
    for (const sql::IndexColumn& c : table_->indexes[index].columns)
      values.push_back(row[position_of(c.column)]);
    ASSIGN_OR_RETURN(const sql::GinTerms terms, sql::gin_terms(*table_, index, values));
    for (const uint64_t term : terms) {
      ASSIGN_OR_RETURN(Bytes entry, sql::gin_key(*table_, index, term, out->front().key));
      out->push_back({std::move(entry), Bytes(sql::kGinValue)});
    }
  }
  return {};
}

Status RenumberedRows::translate_entry(size_t index, BytesView key, BytesView value,
                                       Entry* out) const {
  const std::vector<sql::IndexColumn>& keys = table_->indexes[index].columns;
  size_t expression = entry_codec_->row_width();
  std::vector<Datum> row(expression + std::ranges::count(keys, 0u, &sql::IndexColumn::column));
  Bytes row_key;
  RETURN_IF_ERROR(codec_->primary_key_of(index, key, value, &row_key));
  RETURN_IF_ERROR(
      decode_row_key(BytesView(row_key).substr(sql::primary_prefix(*table_).size()), &row));
  std::vector<uint32_t> all(row.size());
  std::iota(all.begin(), all.end(), 0u);
  RETURN_IF_ERROR(entry_codec_->decode_index(index, key, value, all, row));
  renumber_columns(&row);
  for (const sql::IndexColumn& c : keys) {
    if (c.column != 0) continue;
    Datum& computed = row[expression++];
    computed = numbers_.datum(c.type.oid, computed);
  }
  return entry_codec_->encode_index(index, row, &out->key, &out->value);
}

// Of an entry in which only the primary key at its end can change.
Status RenumberedRows::translate_term(size_t index, BytesView key, BytesView value,
                                      Entry* out) const {
  size_t kept = sql::gin_prefix(*table_, index, 0).size();
  if (const sql::IndexDescriptor& d = table_->indexes[index]; sql::has_extents(d)) {
    ASSIGN_OR_RETURN(const BytesView tail, sql::ExtentIndex(*table_, d).primary_columns(key));
    kept = key.size() - tail.size();
  }
  *out = {Bytes(key.substr(0, kept)), Bytes(value)};
  return append_row_key(key.substr(kept), &out->key);
}

Status RenumberedRows::translate_piece(BytesView key, BytesView value, Entry* out) const {
  const size_t kept = sql::large_values_prefix(*table_).size();
  if (key.size() < kept + sql::PieceKey::kSuffixBytes)
    return corruption("a piece of no large value of table " + table_->name);
  const size_t end = key.size() - sql::PieceKey::kSuffixBytes;
  *out = {Bytes(key.substr(0, kept)), Bytes(value)};
  RETURN_IF_ERROR(append_row_key(key.substr(kept, end - kept), &out->key));
  out->key.append(key.substr(end));
  return {};
}

Status RenumberedRows::append_row_key(BytesView columns, Bytes* out) const {
  std::vector<Datum> row(entry_codec_->row_width());
  RETURN_IF_ERROR(decode_row_key(columns, &row));
  renumber_columns(&row);
  const sql::TableDescriptor& table = entry_codec_->table();
  for (const sql::IndexColumn& c : table.indexes[0].columns)
    sql::encode_index_key(table, c, row[position_of(c.column)], *out);
  return {};
}

Result<std::vector<RenumberedRows::Entry>> RenumberedRows::translate(BytesView key,
                                                                     BytesView value) const {
  TableId storage;
  IndexId id;
  BytesView rest;
  const bool parsed = range::keys::parse_table_key(key, storage, id, rest);
  std::vector<Entry> out;
  if (parsed && id == sql::kLargeValuePieces) {
    RETURN_IF_ERROR(translate_piece(key, value, &out.emplace_back()));
    return out;
  }
  const auto found = std::ranges::find(table_->indexes, id, &sql::IndexDescriptor::id);
  if (!parsed || found == table_->indexes.end())
    return corruption("a key of no index of table " + table_->name);
  const auto index = static_cast<size_t>(found - table_->indexes.begin());
  if (index == 0) {
    RETURN_IF_ERROR(translate_row(key, value, &out));
  } else if (sql::is_btree(*found)) {
    RETURN_IF_ERROR(translate_entry(index, key, value, &out.emplace_back()));
  } else if (std::ranges::count(derived_, index) == 0) {
    RETURN_IF_ERROR(translate_term(index, key, value, &out.emplace_back()));
  }
  return out;
}

}  // namespace quorate::backup
