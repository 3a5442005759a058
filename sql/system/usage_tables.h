// The figures of pg_stat_database and of the views of tables and indexes.
#pragma once

#include "sql/system/cluster_tables.h"
#include "sql/system/session_lists.h"

namespace quorate::sql::system {

std::span<const SystemRelation> usage_tables();

// Of one database, table or index.
struct UsageOf {
  const Activity& activity;
  const CatalogSnapshot& catalog;
  const SessionLists& session;
  Oid database = 0, object = 0;

  UsageOf other(Oid oid) const { return {activity, catalog, session, database, oid}; }
  int64_t get(Use use) const { return find_usage(activity.usage, database, object).get(use); }

  template <Use kUse>
  Datum count() const {
    return num(get(kUse));
  }
  template <Use kUse>
  Datum time() const {
    return time_or_null(get(kUse));
  }
  Datum returned() const { return num(get(Use::kRowsScanned) + get(Use::kRowsFetched)); }
  // Of what does not exist here: blocks, dead rows, automatic vacuums.
  Datum none() const { return num(0); }
  Datum never() const { return null(); }

  // Of a database.
  Datum backends() const;
  // Of a table.
  Datum live() const;
  Datum changes() const;
  template <bool kAutomatic>
  Datum analyzed() const {
    return last_analysis(kAutomatic);
  }
  Datum last_analysis(bool automatic) const;
};

}  // namespace quorate::sql::system
