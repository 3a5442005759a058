// The statements on publications, and what other schema changes owe to logical replication.
#pragma once

#include "sql/schema/schema_change.h"

namespace quorate::sql {

Status change_publication(CatalogWriter& w, DdlContext& c, const PublicationStatement& s);

// Before the commit, for each table whose rows the transaction has written. If it has also rewritten
// the table, its writes can't be told from the copied rows. That is 0A000 for a published table.
// Another one counts as truncated, so that test_decoding sends all its rows.
Status settle_written_table(CatalogWriter& w, Oid table);

}  // namespace quorate::sql
