// The table locks of a schema change, in PostgreSQL's modes.
#pragma once

#include "sql/schema/changes.h"

namespace quorate::sql {

class LockPlan {
 public:
  // Before the change: those of the tables that the statement names.
  LockPlan(CatalogWriter& w, const DdlContext& c, const Ddl& ddl);
  // After it: those that its new descriptors and its scans need.
  void add(const TableUses& changed, const Change& change);
  // Sorted. None is on a table that only this session knows.
  TableUses tables();

 private:
  void add(Oid table, TableMode mode);
  void add_tree(const TablePtr& table, TableMode mode);
  void add_alter(const AlterTable& s);
  void add_partition_command(const TablePtr& parent, const PartitionCommand& command);

  CatalogWriter& w_;
  const DdlContext& c_;
  bool validates_beside_writers_ = false;
  TableUses tables_;
};

}  // namespace quorate::sql
