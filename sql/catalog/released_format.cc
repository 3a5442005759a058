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

bool is_released_type(Oid type) {
  return std::ranges::any_of(kReleasedTypes,
                             [type](Oid t) { return t == type || type_info(t).array == type; });
}

// Defaults and checks are examined in sql/schema/released_expressions.cc.
std::set<std::string> later_features(const TableDescriptor& table) {
  std::set<std::string> out;
  for (const ColumnDescriptor& c : table.columns) {
    if (c.dropped) continue;
    if (!is_released_type(c.type.oid)) out.insert(fmt::format("the type of column \"{}\"", c.name));
  }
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

Status needs_version(Version version, std::string_view name) {
  return failed_precondition(fmt::format("this definition of \"{}\" needs cluster version {}", name,
                                         version_number(version)))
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
