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
  // Whether the locks let writers go on that would fail a scan in the change's own transaction.
  bool validates_apart() const { return validates_apart_; }

 private:
  void add(Oid table, TableMode mode);
  void add_tree(const TablePtr& table, TableMode mode);
  void add_alter(const AlterTable& s);
  void add_partition_command(const TablePtr& parent, const PartitionCommand& command);
  bool can_scan_apart(const BackfillJob& job) const;

  CatalogWriter& w_;
  const DdlContext& c_;
  bool only_validates_ = false, validates_apart_ = false;
  TableUses tables_;
};

}  // namespace quorate::sql
