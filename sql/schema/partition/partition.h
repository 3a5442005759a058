// DDL on partitioned tables (docs/decisions/0020-partitions.md).
//
// A partition has its own copy of each index, check, foreign key and row trigger of its parent.
// These steps keep the copies in line, and put the tables that they change at once.
#pragma once

#include "sql/catalog/partition.h"
#include "sql/schema/changes.h"

namespace quorate::sql {

// --- recursion.cc ---

// Whether the statement is one for change_partitions(), which may have to read rows.
bool changes_partitions(const CatalogData& data, const DdlContext& c, const Ddl& ddl);
Result<Change> change_partitions(CatalogWriter& w, DdlContext& c, const Ddl& ddl);
// Completes tables_of().
void add_partition_tables(const CatalogData& data, const DdlContext& c, const Ddl& ddl,
                          std::vector<Oid>* tables);
// Alters one table and puts it; `all` gathers the work on rows.
Status alter_member(CatalogWriter& w, DdlContext& c, Oid table,
                    const std::vector<AlterAction>& actions, const TableEdit& edit, Change* all);
// A job that reads the table's rows and writes nothing.
std::shared_ptr<BackfillJob> reading_job(CatalogWriter& w, DdlContext& c, const TablePtr& table);
// The tables that a RENAME of a column or constraint of `table` applies to.
Result<std::vector<TablePtr>> tables_to_rename_in(const CatalogData& data, const Rename& s,
                                                  const TablePtr& table);

// --- attach.cc ---

Status create_partition(CatalogWriter& w, DdlContext& c, const CreateTable& s, Change* all);
Status attach_or_detach(CatalogWriter& w, DdlContext& c, const AlterTable& s, Change* all);

// --- detach.cc ---
//
// DETACH CONCURRENTLY is two transactions, neither of which closes the parent (safety: detach-waits).
// The first marks the partition as detaching, so that new statements on the parent leave it out. The
// second is DETACH FINALIZE: it waits for the transactions that use the parent, and then locks and
// detaches the partition.

Status detach_partition(CatalogWriter& w, DdlContext& c, const TablePtr& parent, const TablePtr& t,
                        PartitionCommand::Kind kind, Change* all);
// Whether the command is one of those two transactions.
bool detaches_in_steps(const PartitionCommand& command);
// After the statement has committed: the second transaction, if it was the first.
std::optional<Ddl> finalizing_step(const CatalogData& data, const DdlContext& c, const Ddl& ddl);
// The wait before DETACH FINALIZE. It returns at once for other statements.
runtime::Task<Status> wait_before_finalizing(const Ddl* ddl, CatalogWriter* w, DdlContext* c);
// 55000 for a partition that is marked as detaching.
Status check_not_detaching(const CatalogData& data, const TableDescriptor& t);

// --- bounds.cc ---

// Computes the bound of the new partition `name`, and checks it against those of the others.
Result<PartitionBound> make_bound(CatalogWriter& w, DdlContext& c, const TablePtr& parent,
                                  const BoundDefinition& given, const std::string& name);

// --- copies.cc ---

// Checks the keys of a table that may be partitioned.
Status settle_partitioned(const CatalogData& data, TableDescriptor* t);
// Gives `t` what its parent has, but for triggers. Indexes that the parent had `before` are left alone.
Status inherit_parts(CatalogWriter& w, const TableDescriptor* before, TableDescriptor* t);
Status attach_index(CatalogWriter& w, DdlContext& c, const ObjectName& parent,
                    const ObjectName& name);
// After the triggers of a table have changed, or its parent. `replace`: OR REPLACE.
Status update_trigger_copies(CatalogWriter& w, Oid table, bool replace);
Status may_drop_index(const CatalogData& data, const TableDescriptor& t, size_t position,
                      bool concurrently);
// With its copies.
Status drop_foreign_key(CatalogWriter& w, Oid table, Oid key);
// The error for dropping a copy alone. `parent`: what it is a copy of.
Status required_by(const std::string& copy, const std::string& parent);

}  // namespace quorate::sql
