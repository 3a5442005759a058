// test_decoding sends all tables, but transactions record their changes only for published ones. So a
// database has a hidden publication of all its tables while it has a slot of that plugin.
//
// Where it is missing, as just after an upgrade, the slot gets net changes.
#pragma once

#include <set>

#include "sql/catalog/catalog_manager.h"

namespace quorate::replication {

inline bool needs_hidden_publication(std::string_view plugin) { return plugin == "test_decoding"; }

// Before such a slot is made. All nodes know the publication when this returns.
runtime::Task<Status> renew_hidden_publication(sql::CatalogManager* catalog, sql::Oid database,
                                               runtime::CancelToken cancel);
// Gives one to these databases, which had such a slot at the time `seen`, and to no other.
runtime::Task<Status> settle_hidden_publications(sql::CatalogManager* catalog,
                                                 std::set<sql::Oid> databases, Timestamp seen);

}  // namespace quorate::replication
