#include "sql/monitor/wording.h"

#include <fmt/format.h>

#include "range/interleaving.h"
#include "sql/catalog/gin.h"
#include "sql/catalog/index_keys.h"
#include "sql/catalog/index_method.h"
#include "sql/catalog/large_value.h"
#include "sql/catalog/row_codec.h"
#include "txn/named_lock.h"
#include "values/functions/text/quote.h"
#include "values/types/key_encoding.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

// Numbers as they are, all else as a string literal.
std::string key_literal(const std::string& text) {
  if (!text.empty() && text.find_first_not_of("0123456789.", text[0] == '-') == text.npos)
    return text;
  std::string out = "'";
  for (char c : text) out.append(c == '\'' ? 2 : 1, c);
  return out + "'";
}

}  // namespace

std::string RowNames::table(BytesView key) const {
  const KeyOwners::Owner p = owners_.owner(key);
  return p.table != nullptr ? p.table->name : "";
}

std::string RowNames::relation(BytesView key) const {
  if (key.empty() || key[0] == range::keys::kDirectoryPrefix) return "the range directory";
  if (key[0] == range::keys::kSystemPrefix) return "the system's data";
  if (txn::is_lock_name(key)) return "the advisory locks";
  if (range::keys::is_vital(key)) return "the catalog";
  const KeyOwners::Owner p = owners_.owner(key);
  if (p.table == nullptr && range::keys::through_prefix(key) == key) return "interleaved tables";
  if (p.table != nullptr && p.index == nullptr &&
      range::keys::index_form(key).starts_with(large_values_prefix(*p.table)))
    return "the large values of " + quoted_identifier(p.table->name);
  if (p.index == nullptr) return "a dropped or uncommitted relation";
  const SchemaDescriptor* schema = owners_.catalog().schema(p.table->schema);
  const std::string prefix =
      schema == nullptr || schema->name == "public" ? "" : quoted_identifier(schema->name) + ".";
  if (p.index == &p.table->indexes[0]) return prefix + quoted_identifier(p.table->name);
  return "index " + prefix + quoted_identifier(p.index->name);
}

std::string RowNames::row(BytesView key) const {
  const KeyOwners::Owner p = owners_.owner(key);
  BytesView rest = p.values;
  const std::string name = relation(key);
  if (p.index == nullptr || is_hidden(key)) return "a row of " + name;
  if (p.values.empty() || has_extents(*p.index)) return name;
  std::string values;
  for (const IndexColumn& c : p.index->columns) {
    if (!rights_.reads_all_of(*p.table, c.column)) return "a row of " + name;
  }
  if (is_gin(*p.index)) {
    if (p.values.size() <= sizeof(uint64_t)) return name;
    Bytes primary = primary_prefix(*p.table);
    primary += p.values.substr(sizeof(uint64_t));
    return name + " for " + row(primary);
  }
  for (const IndexColumn& c : p.index->columns) {
    if (rest.empty()) break;
    const ColumnDescriptor* column = p.table->column(c.column);
    const bool rowid = c.column == kRowidColumn;
    const Type type = key_type(*p.table, c);
    values += values.empty() ? " " : ", ";
    values += quoted_identifier(column != nullptr ? column->name : rowid ? "rowid" : c.name) + "=";
    Datum value;
    // Not every type's value can be read back from a key.
    if (is_user_type(stored_as(type.oid)) || !decode_index_key(*p.table, c, rest, &value).ok())
      return name + values + "...";
    const std::string text =
        value.is_null() ? "NULL" : key_literal(to_text(Type{stored_as(type.oid), -1}, value, io_));
    values += check_utf8(text).ok() ? text : "...";
  }
  return name + values;
}

std::string RowNames::columns(BytesView key, const std::vector<uint64_t>& slots) const {
  const KeyOwners::Owner p = owners_.owner(key);
  std::string out;
  if (slots.empty() || p.index == nullptr || p.index != &p.table->indexes[0]) return out;
  const auto codec = RowCodec::create(p.table);
  const std::span<const uint32_t> positions = codec->stored_positions();
  for (uint64_t slot : slots) {
    if (slot >= positions.size() || positions[slot] >= p.table->columns.size()) continue;
    const ColumnDescriptor& column = p.table->columns[positions[slot]];
    if (!column.dropped) out += (out.empty() ? "" : ", ") + quoted_identifier(column.name);
  }
  return out;
}

std::string nodes_text(std::vector<NodeId> nodes) {
  std::sort(nodes.begin(), nodes.end());
  std::string out = nodes.size() == 1 ? "node" : "nodes";
  for (size_t i = 0; i < nodes.size(); ++i)
    out += (i == 0 ? " " : i + 1 == nodes.size() ? " and " : ", ") + nodes[i].to_string();
  return out;
}

std::string transaction_text(TxnId txn, NodeId node) {
  if (!txn) return "another transaction";
  return "transaction " + txn.to_string() + (node ? " on node " + node.to_string() : "");
}

std::string counted_text(uint64_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

}  // namespace quorate::sql
