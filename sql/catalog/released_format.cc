#include "sql/catalog/released_format.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/version.h"

namespace quorate::sql {
namespace {

constexpr Oid kReleasedTypes[] = {
    oid::kBool,     oid::kBytea,     oid::kChar,        oid::kName,     oid::kInt8,    oid::kInt2,
    oid::kInt4,     oid::kText,      oid::kOid,         oid::kJson,     oid::kJsonb,   oid::kXml,
    oid::kFloat4,   oid::kFloat8,    oid::kBpchar,      oid::kVarchar,  oid::kDate,    oid::kTime,
    oid::kTimetz,   oid::kTimestamp, oid::kTimestamptz, oid::kInterval, oid::kNumeric, oid::kUuid,
    oid::kRegclass, oid::kXid8};

// What may stand before a parenthesis in a stored expression: functions, then types.
constexpr std::string_view kReleasedCalls =
    " abs acos age array_append array_cat array_length array_lower array_ndims array_position "
    "array_positions array_prepend array_remove array_replace array_to_string array_upper ascii "
    "asin atan atan2 bit_length btrim cardinality cbrt ceil ceiling char_length "
    "character_length chr clock_timestamp concat concat_ws cos current_database current_schema "
    "current_setting currval date_part date_trunc decode degrees div encode exp extract floor "
    "format gcd gen_random_uuid initcap isfinite justify_days justify_hours justify_interval "
    "lastval left length like_escape ln log log10 lower lpad ltrim make_date make_time "
    "make_timestamp make_timestamptz md5 mod nextval now num_nonnulls num_nulls octet_length "
    "overlay pi position pow power quote_ident quote_literal quote_nullable radians random "
    "regexp_match regexp_replace regexp_split_to_array repeat replace reverse right round rpad "
    "rtrim scale sign similar_to_escape sin split_part sqrt starts_with statement_timestamp "
    "string_to_array strpos substr substring tan timezone to_char to_date to_hex to_number "
    "to_timestamp transaction_timestamp translate trunc txid_current upper bpchar character "
    "interval numeric time timestamp varying ";

bool is_released_type(Oid type) {
  return std::ranges::any_of(kReleasedTypes,
                             [type](Oid t) { return t == type || type_info(t).array == type; });
}

// Stored expressions have keywords in upper case, and no blank between a function and its "(".
void add_later_calls(std::string_view sql, std::set<std::string>* out) {
  std::string word;
  bool literal = false;
  for (char c : sql) {
    if (c == '\'') literal = !literal;
    if (literal || c == '"') continue;
    if ((c >= 'a' && c <= 'z') || (!word.empty() && (c == '_' || (c >= '0' && c <= '9')))) {
      word += c;
      continue;
    }
    if (c == '(' && !word.empty() && kReleasedCalls.find(" " + word + " ") == std::string::npos)
      out->insert("function " + word);
    word.clear();
  }
}

std::set<std::string> later_features(const TableDescriptor& table) {
  std::set<std::string> out;
  for (const ColumnDescriptor& c : table.columns) {
    if (c.dropped) continue;
    if (!is_released_type(c.type.oid)) out.insert(fmt::format("the type of column \"{}\"", c.name));
    add_later_calls(c.default_sql, &out);
  }
  for (const CheckDescriptor& check : table.checks) add_later_calls(check.expression_sql, &out);
  for (const IndexDescriptor& index : table.indexes) {
    for (const IndexColumn& key : index.columns) {
      const ColumnDescriptor* c = table.column(key.column);
      if (c != nullptr && (c->type.oid == oid::kJsonb || c->type.oid == oid::kJsonbArray))
        out.insert("indexes on jsonb");
    }
  }
  return out;
}

}  // namespace

bool has_later_formats(const CatalogSnapshot& catalog) {
  const auto later = [](const auto& d) {
    return d->format > kReleasedFormat<std::remove_cvref_t<decltype(*d)>>;
  };
  return std::ranges::any_of(catalog.databases(), [&](const DatabaseDescriptor* d) {
    return later(d) || std::ranges::any_of(catalog.schemas(d->oid), later) ||
           std::ranges::any_of(catalog.tables(d->oid), later) ||
           std::ranges::any_of(catalog.sequences(d->oid), later);
  });
}

Status needs_full_catalog(std::string_view name) {
  return failed_precondition(fmt::format("this definition of \"{}\" needs cluster version {}", name,
                                         version_number(Version::kFullCatalog)))
      .with_hint(
          "When all nodes run this release, run `quorate cluster version --finalize`. After that "
          "the upgrade cannot be undone.");
}

Status check_released_features(const TableDescriptor& table, const TableDescriptor* before) {
  for (const std::string& feature : later_features(table)) {
    if (before == nullptr || !later_features(*before).contains(feature))
      return needs_full_catalog(table.name).with_detail("Release 0.1 lacks " + feature + ".");
  }
  return Status();
}

}  // namespace quorate::sql
