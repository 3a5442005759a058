// Which objects of one database of a backup come into a live cluster, and under which OIDs.
//
// What was asked for is copied, with partitions and owned sequences. For each object that a copy needs,
// the cluster's own of that name is used if it fits (counterparts.h). Otherwise that is copied too.
#pragma once

#include "backup/restore/renumbering.h"
#include "sql/catalog/catalog_data.h"
#include "txn/transaction.h"

namespace quorate::backup {

// Frozen: on disk.
struct Selection {
  sql::Oid source = 0;  // the database in the backup
  // Either all of it, under this name,
  std::string new_database;
  // or these tables, views and sequences into that database.
  std::vector<sql::Oid> relations;
  sql::Oid target = 0;
  // For schemas of the backup: where copies go instead. Such a schema is created if there is none.
  std::map<sql::Oid, std::string> schema_names;
  sql::Oid role = 0;  // owns new schemas, and what belonged to a role that is missing here
  // Only what reading the rows takes: no defaults, constraints, triggers, sequences, casts or tablespaces,
  // and only B-tree indexes on plain columns. A materialized view becomes a table. All belongs to `role`.
  // Values of regclass and the like keep their numbers.
  bool bare = false;
  template <class A>
  void serialize(A& a) {
    a(source, new_database, relations, target, schema_names, role, bare);
  }
};

// Frozen: on disk.
struct RestorePlan {
  Selection selection;
  std::set<sql::Oid> copied, reused;        // by their OIDs in the backup; no schemas
  std::map<std::string, sql::Oid> schemas;  // that take copies, with an OID in case they are new
  Renumbering numbers;
  sql::Oid first_storage = 0;  // one id for each of tables() is reserved from here on
  // Those of `schemas` that the cluster had when the plan was made. They take the copies whatever
  // they are called by then. RestoreSpecification stores them, since its format 2.
  std::map<std::string, sql::Oid> found_schemas;
  template <class A>
  void serialize(A& a) {
    a(selection, copied, reused, schemas, numbers, first_storage);
  }

  // The copied ones, as the backup has them but without the parts that are left out.
  std::vector<sql::TablePtr> tables(const sql::CatalogData& saved) const;
  // Where the copies from a schema of the backup go.
  std::string schema_name(const sql::SchemaDescriptor& saved) const;
};

// Reserves the OIDs in `txn`. The cluster has switched to table locks.
// 42P01: a copy needs a table or view that is neither selected nor here.
runtime::Task<Result<RestorePlan>> make_restore_plan(txn::Transaction* txn,
                                                     const sql::CatalogData* saved,
                                                     const sql::CatalogData* present,
                                                     Selection selection);

}  // namespace quorate::backup
