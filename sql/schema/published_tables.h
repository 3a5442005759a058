// The statements on publications, and what other schema changes owe to logical replication.
#pragma once

#include "sql/schema/schema_change.h"
#include "sql/statistics/usage.h"

namespace quorate::sql {

Status change_publication(CatalogWriter& w, DdlContext& c, const PublicationStatement& s);

// Before the commit, with the transaction's counts. Writes that are not in its change record are
// decoded by the catalog that it leaves: 0A000 if a table that stays published would miss some. An
// table that was rewritten, and written while it was not published, counts as truncated, so that
// test_decoding sends all its rows.
Status settle_written_tables(CatalogWriter& w, const std::vector<UsageRow>& usage,
                             const std::function<bool(Oid table)>& is_recorded,
                             const std::function<bool(Oid table)>& is_recorded_late);

}  // namespace quorate::sql
