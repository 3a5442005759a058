// Where the large objects of a database are stored (docs/decisions/0097-large-objects.md).
//
// They are rows of three ordinary tables, so backups, copies of databases, tablespaces and verify()
// need not know of them. The tables are in a schema that SQL cannot name and that the system catalogs
// do not show. The first large object of a database creates it, and it never changes afterwards.
// Its names and columns are frozen: on disk.
#pragma once

#include <functional>

#include "sql/catalog/catalog.h"

namespace quorate::sql {

inline constexpr std::string_view kLargeObjectSchema = "pg_large_objects";
// The name by which the catalog finds that schema. No identifier contains a zero byte.
inline constexpr std::string_view kLargeObjectSchemaKey{"\0", 1};
// The OIDs of PostgreSQL's catalogs.
inline constexpr Oid kLargeObjectClass = 2613, kLargeObjectMetadataClass = 2995;

inline constexpr int64_t kLargeObjectPageBytes = 2048;
inline constexpr int64_t kLargeObjectBytesMax = kLargeObjectPageBytes * INT32_MAX;

struct LargeObjectTables {
  static constexpr std::string_view kObjects = "pg_largeobject_metadata", kPages = "pg_largeobject",
                                    kComments = "pg_largeobject_comment",
                                    kNumbers = "pg_largeobject_oid_seq";
  // The columns of `objects`. Roles have the type regrole, so that a restore renumbers them.
  enum ObjectColumn : uint32_t { kOid, kOwner, kAclRoles, kAclBits, kSize, kStamp, kWidth };

  TablePtr objects;
  TablePtr pages;     // loid, pageno, data. Bytes that no page has are zeros
  TablePtr comments;  // loid, description
  SequencePtr numbers;

  explicit operator bool() const { return objects != nullptr; }
};

// Empty if the database has never had a large object.
LargeObjectTables large_object_tables(const CatalogSnapshot& catalog, Oid database);
bool is_large_object_schema(const CatalogSnapshot& catalog, Oid schema);

// Between an Ownership and the three columns from kOwner on. A restore may leave roles behind that
// do not exist. Their objects then belong to postgres, and their privileges do not count.
void put_large_object_ownership(const Ownership& ownership, std::span<Datum> columns);
Ownership large_object_ownership(std::span<const Datum> columns,
                                 const std::function<bool(Oid)>& role_exists);

}  // namespace quorate::sql
