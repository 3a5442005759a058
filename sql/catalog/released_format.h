// Until Version::kFullCatalog is active, the catalog holds only what release 0.1 can read, so that
// an upgrade can be undone (docs/dev/versions.md).
#pragma once

#include "base/version.h"
#include "sql/catalog/catalog.h"

namespace quorate::sql {

template <class D>
inline constexpr uint8_t kReleasedFormat = std::is_same_v<D, TableDescriptor> ? 2 : 1;

// Whether a descriptor is stored in a later format already. Then there is no way back to protect.
bool has_later_formats(const CatalogSnapshot& catalog);

Status needs_version(Version version, std::string_view name);
inline Status needs_full_catalog(std::string_view name) {
  return needs_version(Version::kFullCatalog, name);
}
// Fails for a type that release 0.1 lacks, unless the table had it `before`.
Status check_released_features(const TableDescriptor& table, const TableDescriptor* before);

// Gives `d` the format of release 0.1, or fails if that would lose anything.
template <class D>
Status use_released_format(D& d) {
  if constexpr (std::is_same_v<D, SchemaDescriptor>) {
    // A new schema public becomes what release 0.1 would have made of it.
    if (d.name == "public" && d.comment == "standard public schema") d.comment.clear();
    if (d.name == "public" && !d.ownership.acl) d.ownership = public_schema_ownership();
  }
  // Release 0.1 accepts hints and forgets them.
  if constexpr (std::is_same_v<D, SequenceDescriptor>) d.unlogged = false;
  if constexpr (std::is_same_v<D, TableDescriptor>) {
    d.hints = {};
    for (auto& c : d.columns) c.hints = {};
    for (auto& i : d.indexes) i.hints = {};
  }
  const Bytes whole = encode(d);
  const uint8_t format = std::exchange(d.format, kReleasedFormat<D>);
  D read;
  RETURN_IF_ERROR(decode(encode(d), read));
  read.format = format;
  return encode(read) == whole ? Status() : needs_full_catalog(d.name);
}

}  // namespace quorate::sql
