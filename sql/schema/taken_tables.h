// The tables that a schema change, or a block with some, has taken offline (safety: ddl-in-blocks).
//
// Taking a table publishes a mark in its descriptor. New statements wait for the mark to go. Once
// the leases on older versions have drained, the table is free of users.
#pragma once

#include <map>

#include "sql/catalog/catalog_manager.h"
#include "sql/catalog/catalog_writer.h"

namespace quorate::sql {

struct DdlContext;

class TakenTables {
 public:
  explicit TakenTables(CatalogManager* manager) : manager_(manager) {}
  TakenTables(const TakenTables&) = delete;
  // What is still taken is given back in the background.
  ~TakenTables();

  bool empty() const { return until_.empty(); }
  bool contains(Oid table) const { return until_.contains(table); }
  // What is done with the tables commits before it.
  Timestamp deadline() const;
  // That has the newest marks.
  uint64_t version() const { return version_; }
  // After all commits of the tables' users, once wait_until_free() has succeeded.
  Timestamp free_since() const { return free_since_; }

  // All or none. Waits for tables that another change holds. A block can't, since that change needs
  // the block's lock: it gets 40001, and the tables in DdlContext::held_by_others.
  runtime::Task<Status> take(DdlContext* c, std::vector<Oid> tables, bool in_block);
  runtime::Task<Status> wait_until_free(DdlContext* c);
  // Other nodes free the tables of a node that they take for dead.
  void forget_freed(const CatalogSnapshot& published);

  // Removes the marks as part of a change. After its commit: clear().
  Status clear_marks(CatalogWriter& w) const;
  void clear() { until_.clear(); }
  // Removes them by a publication. Where that can't be done just now, free_abandoned() does it.
  runtime::Task<Status> give_back();

  // Of a block: the tables of LOCK TABLE in SHARE mode or above, which it takes too once it changes
  // more than temporary objects.
  std::vector<Oid> locked;
  bool changes_schema = false;

 private:
  CatalogManager* const manager_;
  std::map<Oid, Timestamp> until_;  // each table's mark
  uint64_t version_ = 0, free_version_ = 0;
  Timestamp free_since_;
};

std::vector<TablePtr> offline_tables(const CatalogSnapshot& catalog, Timestamp now);

// Gives back tables that a schema change holds of which nothing is left: its node is gone, or is
// this one and owes them, or held them in an earlier life; that life's last commit may come to be
// long after this one began. Called in the background by every node.
runtime::Task<Status> free_abandoned(CatalogManager* manager);

}  // namespace quorate::sql
