#include "sql/system/key_text.h"

#include "range/interleaving.h"
#include "sql/catalog/attachment.h"
#include "sql/catalog/gin.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/index_method.h"
#include "sql/catalog/row_codec.h"
#include "values/types/text_io.h"

namespace quorate::sql::system {
namespace {

namespace keys = range::keys;

std::string hex_tail(BytesView rest) { return rest.empty() ? std::string() : "/" + to_hex(rest); }

// The values of an index's columns, as far as they can be read from `rest`.
std::string column_values(const TableDescriptor& table, const IndexDescriptor& index,
                          BytesView rest) {
  if (has_extents(index)) return hex_tail(rest);
  if (is_gin(index)) {
    const BytesView term = rest.substr(0, sizeof(uint64_t));
    return hex_tail(term) + column_values(table, table.indexes[0], rest.substr(term.size()));
  }
  std::string out;
  for (const IndexColumn& c : index.columns) {
    if (rest.empty()) return out;
    const Type type = key_type(table, c);
    if (is_user_type(stored_as(type.oid))) break;
    BytesView in = rest;
    Datum value;
    if (!decode_index_key(table, c, in, &value).ok()) break;
    out += "/" + (value.is_null() ? std::string("NULL") : to_text(type, value, IoContext()));
    rest = in;
  }
  return out + hex_tail(rest);
}

bool may_hold(const KeySpan& span, const TableDescriptor& table) {
  return std::ranges::any_of(table.indexes, [&](const IndexDescriptor& index) {
    const bool interleaved = keys::in_index_form(index_prefix(table, index));
    return span.overlaps(interleaved ? keys::group_span(interleave_group(table))
                                     : KeySpan::prefix(keys::table_prefix(table.storage)));
  });
}

// One answer for all indexes, because their entries also hold the primary key.
bool may_read_keys(const CatalogSnapshot& catalog, const Rights& reader, const TablePtr& table) {
  for (const IndexDescriptor& index : table->indexes)
    for (const IndexColumn& c : index.columns)
      if (!reader.reads_all_of(*table, c.column)) return false;
  return !reader.is_under_policies(catalog, table);
}

}  // namespace

KeyText::KeyText(const CatalogSnapshot& catalog, Oid database, const Rights& reader)
    : shows_unknown_(reader.superuser()) {
  for (const DatabaseDescriptor* d : catalog.databases()) {
    for (const TablePtr& table : catalog.tables(d->oid)) {
      if (table->view || table->composite || is_attached(*table)) continue;
      std::string name;
      if (d->oid != database) name = d->name + ".";
      const SchemaDescriptor* schema = catalog.schema(table->schema);
      if (schema != nullptr && (d->oid != database || schema->name != "public"))
        name += schema->name + ".";
      // The reader's rights are those that it has in its own database.
      const bool shown =
          reader.superuser() || (d->oid == database && may_read_keys(catalog, reader, table));
      tables_[table->storage] = {name + table->name, table, !shown};
    }
  }
}

const KeyText::Named* KeyText::find(BytesView key) const {
  TableId table;
  IndexId index;
  BytesView rest;
  if (!keys::parse_table_key(keys::index_form(key), table, index, rest)) return nullptr;
  auto it = tables_.find(table);
  return it == tables_.end() ? nullptr : &it->second;
}

const TableDescriptor* KeyText::descriptor_of(BytesView key) const {
  const Named* named = find(key);
  return named == nullptr ? nullptr : named->table.get();
}

std::string KeyText::table_of(BytesView key) const {
  const Named* named = find(key);
  return named == nullptr ? std::string() : named->name;
}

std::string KeyText::tables_in(const KeySpan& span) const {
  std::string out;
  size_t count = 0;
  for (const auto& [id, named] : tables_) {
    if (!may_hold(span, *named.table)) continue;
    if (++count <= kTablesShown) out += (out.empty() ? "" : ", ") + named.name;
  }
  if (count > kTablesShown) out += " and " + std::to_string(count - kTablesShown) + " more";
  return out;
}

std::string KeyText::unknown_tail(BytesView rest) const {
  return shows_unknown_ || rest.empty() ? hex_tail(rest) : "/...";
}

std::string KeyText::key(BytesView key) const {
  if (key.empty()) return "";
  TableId table;
  IndexId index;
  BytesView rest;
  const Bytes seen = keys::index_form(key);
  if (keys::parse_table_key(seen, table, index, rest)) {
    const Named* named = find(key);
    if (named != nullptr && named->hidden) return "/" + named->name + "/...";
    if (named != nullptr) {
      for (const IndexDescriptor& i : named->table->indexes) {
        if (i.id != index) continue;
        return "/" + named->name + "/" + (i.name.empty() ? "rowid" : i.name) +
               column_values(*named->table, i, rest);
      }
    }
    return "/" + table.to_string() + "/" + index.to_string() + unknown_tail(rest);
  }
  const BytesView tail = key.substr(1);
  switch (key[0]) {
    case keys::kDirectoryPrefix:
      return "/directory" + unknown_tail(tail);
    case keys::kSystemPrefix:
      return "/system" + (tail.empty() ? std::string() : "/" + escape_bytes(tail));
    case keys::kTablePrefix: {
      if (tail.empty()) return "/tables";
      for (const auto& [id, named] : tables_) {
        if (keys::table_prefix(id) == key) return "/" + named.name;
      }
      return "/tables" + unknown_tail(tail);
    }
    case keys::kInterleavedPrefix:
      for (const auto& [id, named] : tables_)
        if (named.hidden && key.starts_with(keys::group_span(interleave_group(*named.table)).start))
          return "/interleave/" + std::string(interleave_name(*named.table)) + "/...";
      for (const auto& [id, named] : tables_) {
        const TableDescriptor& t = *named.table;
        const Bytes group = keys::group_span(interleave_group(t)).start;
        if (!key.starts_with(group)) continue;
        return "/interleave/" + std::string(interleave_name(t)) +
               column_values(t, t.indexes[0], key.substr(group.size()));
      }
      return "/interleave" + unknown_tail(tail);
    default:
      return "\\x" + to_hex(key);
  }
}

}  // namespace quorate::sql::system
