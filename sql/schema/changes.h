// Inside sql/schema: single steps on a CatalogWriter. They wait for nothing.
#pragma once

#include "sql/schema/backfill.h"
#include "sql/schema/names.h"
#include "sql/schema/needed_tables.h"
#include "sql/schema/publication.h"

namespace quorate::sql {

// What a step leaves to be done with rows before its descriptors may be published.
struct Change {
  std::vector<TableDescriptor> tables;  // to be put when the jobs are done
  std::vector<std::shared_ptr<const BackfillJob>> jobs;
  std::vector<TablePtr> garbage;
};

// Any statement: checks the role's rights, and changes descriptors. It reads and writes no row.
Result<Change> begin_change(CatalogWriter& w, DdlContext& c, const Ddl& ddl);
// The rest, once nobody else uses the tables.
runtime::Task<Status> finish_change(const Change* change, CatalogWriter* w, DdlContext* c);
// The same for VALIDATE CONSTRAINT, with the scans in a transaction of their own.
runtime::Task<Status> finish_validation_apart(const Change* change, CatalogWriter* w,
                                              DdlContext* c);

// Nothing in these needs rows.
Status create_table(CatalogWriter& w, DdlContext& c, const CreateTable& s);
Status create_sequence(CatalogWriter& w, DdlContext& c, const CreateSequence& s);
Status alter_sequence(CatalogWriter& w, DdlContext& c, const AlterSequence& s);
Status create_schema(CatalogWriter& w, DdlContext& c, const CreateSchema& s);
Status create_database(CatalogWriter& w, DdlContext& c, const CreateDatabase& s);
Status drop_database(CatalogWriter& w, DdlContext& c, const DropDatabase& s);
Status drop_objects(CatalogWriter& w, DdlContext& c, const DropObjects& s);
Status rename_object(CatalogWriter& w, DdlContext& c, const Rename& s);
Status truncate_tables(CatalogWriter& w, DdlContext& c, const Truncate& s);
// A query is analyzed before its schema change has the catalog for itself.
bool source_is_unchanged(const CatalogData& data, const TableDescriptor& seen);
Status create_view(CatalogWriter& w, DdlContext& c, const CreateView& s);
Status empty_materialized_view(CatalogWriter& w, DdlContext& c, const RefreshView& s);
Status set_comment(CatalogWriter& w, DdlContext& c, const Comment& s);
// LIKE: the indexes and comments of a table under construction.
Status copy_like(CatalogWriter& w, const LikeSource& like, TableDescriptor* t);
Status copy_index(CatalogWriter& w, const LikeSource& like, IndexDescriptor index,
                  TableDescriptor* t);
// Whether all its actions enable or disable triggers.
bool only_switches_triggers(const AlterTable& s);
// With all that depends on them, and without notices.
Status drop_quietly(CatalogWriter& w, DdlContext& c, const std::vector<Oid>& relations);
// All that it holds, but for sequences that its tables own, by oid.
std::vector<Oid> relations_in(const CatalogSnapshot& catalog, const SchemaDescriptor& schema);

// Adds the columns' sequence, default and the like.
Status add_index(CatalogWriter& w, DdlContext& c, TableDescriptor* t, const KeyDefinition& key);
// A non-constraint index; null name chosen. *position is where it stands.
Status add_plain_index(CatalogWriter& w, DdlContext& c, TableDescriptor* t, const CreateIndex& s,
                       SchemaState state, size_t* position);
Status add_check(CatalogWriter& w, TableDescriptor* t, const CheckDefinition& check);
// Also changes the referenced table, which is put at once where it is another one.
Status add_foreign_key(CatalogWriter& w, DdlContext& c, TableDescriptor* t,
                       const ForeignKeyDefinition& key);
Status add_column(CatalogWriter& w, TableDescriptor* t, const ColumnDefinition& d);
// The primary index of a table without primary key.
IndexDescriptor rowid_index();
Status check_foreign_key_types(const TableDescriptor& child, const ForeignKeyDescriptor& key,
                               const TableDescriptor& parent);
// Makes the sequence behind a serial or identity column.
Status own_sequence(CatalogWriter& w, const TableDescriptor& t, const SequenceOptions& options,
                    ColumnDescriptor* c);

// --- expressions.cc ---
// Checks the keys and the predicate against the table's columns, and notes the types of expressions.
Status bind_index(CatalogWriter& w, const TableDescriptor& t, IndexDescriptor* index);
Status check_generated_columns(CatalogWriter& w, const TableDescriptor& t);
// Writes all expressions of `t` anew: as they read over `shape`, with the column names of `t`.
Status restate_expressions(CatalogWriter& w, const TablePtr& shape, TableDescriptor* t);
// The generated columns that read the column at that position.
Result<std::vector<std::string>> generated_from(CatalogWriter& w, const TableDescriptor& t,
                                                size_t column);

// --- hints.cc ---
// For SET LOGGED or UNLOGGED: a logged table may not refer to an unlogged one. 42P16.
Status check_logged_references(const CatalogSnapshot& catalog, const TableDescriptor& t,
                               bool unlogged);
Status set_hint(CatalogWriter& w, DdlContext& c, const SetHint& s, TableDescriptor* t);

// --- set_schema.cc ---
// Moves a sequence, or a table or view with its indexes and sequences.
Status set_schema(CatalogWriter& w, DdlContext& c, Oid relation, const std::string& schema);

// --- alter_column.cc ---
// Changes the column at that position in `t`, which was `old` before the statement. Gives what computes the new values; invalid where the stored ones can stay.
Result<CompiledExpr> set_column_type(CatalogWriter& w, DdlContext& c, const TablePtr& old,
                                     const SetColumnType& s, size_t at, TableDescriptor* t);
// Whether an expression may compute something else from the same value after this change of type.
bool has_other_operators(Type from, Type to);
Status alter_identity(CatalogWriter& w, DdlContext& c, const AlterIdentity& s, size_t at,
                      TableDescriptor* t);

// All actions of one ALTER TABLE on a table that nobody else uses.
Result<Change> alter_table(CatalogWriter& w, DdlContext& c, const AlterTable& s);
// The same, followed by an edit that may add indexes and constraints to the descriptor.
using TableEdit = std::function<Status(TableDescriptor*)>;
Result<Change> alter_table(CatalogWriter& w, DdlContext& c, const TablePtr& table,
                           const std::vector<AlterAction>& actions, const TableEdit& edit);
// DROP COLUMN ... CASCADE of a column outside the primary key.
Result<TableDescriptor> without_column(CatalogWriter& w, DdlContext& c, Oid table,
                                       const std::string& column);

// Adds the index to the descriptor; 0 in *index where IF NOT EXISTS found one.
Status begin_index(CatalogWriter& w, DdlContext& c, const CreateIndex& s, SchemaState state,
                   Oid* table, Oid* index);
// An online index build, from its published descriptor to the public index. Its steps may be repeated, also by two nodes at once.
runtime::Task<Status> advance_index(DdlContext* c, IndexBuild* build);
// The same for a statement, which waits while its job is paused. 57014 when that is cancelled.
runtime::Task<Status> advance_index_as_job(DdlContext* c, IndexBuild* build);
// Removes the index, unless it is public, and the record.
runtime::Task<Status> undo_index(DdlContext* c, const IndexBuild* build);
// The entry of CatalogManager::owed() for a build that failed and is still to be undone.
std::pair<Oid, Timestamp> owed_build(const IndexBuild& build);

}  // namespace quorate::sql
