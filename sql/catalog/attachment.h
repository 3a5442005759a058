// Attached backups in the catalog (backup/attach/ makes and reads them).
//
// An attachment is a set of schemas that bear its name. Their tables have no rows in the cluster. Each
// has a source instead: a row beside the catalog that says where its rows are. A source may hold the
// key of an encrypted backup, so no view shows it and no backup saves it.
#pragma once

#include "sql/catalog/catalog.h"
#include "txn/read/attached_rows.h"

namespace quorate::sql {

// Also a partitioned table, but no composite type.
inline bool is_attached(const TableDescriptor& table) { return txn::is_attached(table.storage); }

Bytes attached_source_key(TableId storage);

// What DETACH BACKUP drops: tables and types, then their schemas. Empty: there is no such attachment.
std::vector<Oid> attached_objects(const CatalogSnapshot& catalog, Oid database,
                                  std::string_view name);

// 25006 if the table is attached: "cannot `verb` table ...".
Status check_not_attached(const TableDescriptor& table, std::string_view verb = "change");
// 25006 if an attached table would change in more than its owner, privileges and comments.
Status check_attached_change(const TableDescriptor& before, const TableDescriptor& after);
// 25006 if the schema belongs to an attachment.
Status check_takes_objects(const CatalogSnapshot& catalog, Oid schema);

}  // namespace quorate::sql
