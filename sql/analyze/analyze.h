// From a parse tree to a bound statement: names against one version of the catalog, types by
// PostgreSQL's rules, errors with PostgreSQL's SQLSTATE, message, hint and position.
//
// Pure: it waits for nothing. All it learns of the world comes with the AnalyzeContext.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sql/analyze/statement.h"
#include "sql/catalog/catalog.h"
#include "sql/catalog/locks/modes.h"
#include "sql/catalog/system_table.h"
#include "sql/parse/parse.h"

namespace quorate::sql {

class Variables;  // sql/analyze/routines.h

struct AnalyzeContext {
  CatalogPtr catalog;
  const SystemTables* system_tables = nullptr;  // null: there are none
  Oid database = 0;
  std::string database_name;
  std::vector<std::string> search_path;  // as set, with "$user" replaced; pg_catalog comes first
                                         // where it isn't named
  std::string user;
  Oid role = kPostgresRole, session_role = kPostgresRole;
  CatalogPtr present;          // whose privileges count if `catalog` is of the past; else null
  Oid reader = kPostgresRole;  // of the past: the role outside all SECURITY DEFINER routines
  bool chosen_past = false;    // the client has named the time, so the rights of then count too
  bool row_security = true;    // false: it is an error if policies apply
  // The table that CREATE TABLE AS fills: the search path does not find it. If it is a materialized view, it can be written, and reading it runs its query.
  Oid new_table = 0;
  // WHERE CURRENT OF: the values of a table's primary key in the row where a cursor stands; none
  // where that row is not one of the table's.
  std::function<Result<std::optional<std::vector<Datum>>>(
      const std::string& cursor, const TableDescriptor& table, CursorPosition* position)>
      current_row;
  Variables* variables = nullptr;  // of the routine that the statement stands in
  // The name and value to store for a routine's SET clause. Without values: what SHOW gives.
  std::function<Result<std::pair<std::string, std::string>>(const std::string& name,
                                                            const std::vector<std::string>& values)>
      setting_value;
  // For constants: settings, time, and the catalog's names for regclass literals.
  const IoContext* io = nullptr;
  bool may_store_recent_builtins = true;  // see sql/catalog/released_builtins.h

  // In: the declared types of parameters (oid kUnknown or 0: to be inferred). Out: all of them.
  std::vector<Type> params;
  // Whether parameters beyond `params` may appear (Parse of the extended protocol, PREPARE). Where
  // not, they are 42P02 `there is no parameter $1`, and those of `params` whose type is open stand
  // for literal strings: each place reads them anew, as it reads a literal, and all must agree.
  bool infer_params = false;
  // Out: the tables that the statement names, with their partitions and the mode to lock them in.
  // Sorted. The tables above a partition have kNone.
  TableUses used_tables;
  TableUses named_tables;  // out: the same without the partitions below those tables
  // Out: a plan of this statement holds only for this very analysis (a constant was read from the
  // clock, e.g. 'now').
  bool uncacheable = false;
  // Out: a policy may read other rows than the one that it tests. These must not be stale.
  bool policy_reads_tables = false;
  // Out: notices and warnings in order.
  std::vector<Status> notices;
};

// A statement that is_query(): SELECT, VALUES, TABLE, INSERT, UPDATE, DELETE.
Result<std::unique_ptr<Query>> analyze(const ParsedStatement& statement, AnalyzeContext& context);
// Any statement.
Result<Statement> analyze_statement(const ParsedStatement& statement, AnalyzeContext& context);

// CREATE TABLE ... AS: its query alone.
Result<std::unique_ptr<Query>> analyze_create_table_as_query(
    const CreateTableAsStatement& statement, AnalyzeContext& context);
// CREATE TABLE ... AS: the INSERT that fills the table; `context` must see it.
Result<std::unique_ptr<Query>> analyze_create_table_as_rows(const CreateTableAsStatement& statement,
                                                            AnalyzeContext& context);

// EXECUTE's arguments, cast to the prepared statement's parameters by assignment. They hold no
// columns.
Result<std::vector<ExprPtr>> analyze_execute_args(const ExecuteStatement& statement,
                                                  const std::vector<Type>& params,
                                                  AnalyzeContext& context);

// An expression kept in a descriptor (default, check), bound to the table as relation 0, and cast
// to `type` by assignment where one is given.
Result<ExprPtr> bind_table_expression(std::string_view sql, TablePtr table,
                                      std::optional<Type> type, AnalyzeContext& context);

// Which columns of a view can be assigned to; nullopt if the view is not updatable at all.
std::optional<std::vector<bool>> updatable_columns(const TablePtr& view, AnalyzeContext& context);

// The analyzed query of a view or a materialized view.
Result<std::unique_ptr<Query>> analyze_view_query(const TablePtr& view, AnalyzeContext& context);

// The schema and the table of a name, or nullptr; what to_regclass and DDL go by.
TablePtr find_table(const AnalyzeContext& context, std::string_view schema, std::string_view name);
SequencePtr find_sequence(const AnalyzeContext& context, std::string_view schema,
                          std::string_view name);

// Completes CREATE TABLE AS EXECUTE, whose `prepared` is set.
Status analyze_create_table_as_prepared(CreateTableAsStatement* statement, AnalyzeContext& context);

}  // namespace quorate::sql
