// Inside the analyzer: the state of one analysis, shared by its sources.
//
//   analyzer_names.cc     scopes and column references
//   analyzer_types.cc     type names, casts, common types
//   analyzer_user_types.cc   names of user types, domains
//   analyzer_rows.cc      row values and their fields
//   analyzer_parts.cc     assignment to fields and subscripts
//   analyzer_expr.cc      expressions
//   analyzer_call.cc      function calls, aggregates, SQL's special functions
//   analyzer_routines.cc  calls of routines; analyzer_variables.cc: statements inside them
//   analyzer_sublink.cc   sub-queries in expressions, row comparisons, IN
//   analyzer_from.cc      FROM
//   analyzer_select.cc    SELECT, VALUES, set operations
//   analyzer_with.cc      WITH
//   analyzer_search_cycle.cc    SEARCH and CYCLE
//   analyzer_system_columns.cc  ctid, xmin, tableoid, TABLESAMPLE
//   analyzer_window.cc    OVER, WINDOW
//   analyzer_group.cc     ORDER BY, GROUP BY, DISTINCT and their rules
//   analyzer_repeats.cc   expressions that repeat a key
//   analyzer_grouping_sets.cc   GROUPING SETS, ROLLUP, CUBE
//   collations.cc         which collation each expression has
//   analyzer_dml.cc       INSERT, UPDATE, DELETE
//   analyzer_merge.cc     MERGE
//   analyzer_conflict.cc  the indexes that ON CONFLICT means
//   analyzer_view.cc      views in FROM; view_target.cc: views that are written to
//   analyzer_body.cc      the names in RETURN and BEGIN ATOMIC bodies
//   analyze.cc            the doors; statement.cc, ddl.cc: everything that is not a query
//
// A Scope stands for one Query under construction; its parent is the query around it, so that the
// number of steps up is a column's levels_up.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sql/analyze/access/access_list.h"
#include "sql/analyze/analyze.h"
#include "sql/analyze/query_walk.h"
#include "sql/analyze/registry_lookup.h"
#include "sql/analyze/routines.h"
#include "sql/catalog/collation.h"
#include "sql/catalog/types.h"

struct PgQuery__Node;
struct PgQuery__SelectStmt;
struct PgQuery__InsertStmt;
struct PgQuery__UpdateStmt;
struct PgQuery__DeleteStmt;
struct PgQuery__MergeStmt;
struct PgQuery__MergeWhenClause;
struct PgQuery__TypeName;
struct PgQuery__RangeVar;
struct PgQuery__Alias;
struct PgQuery__JoinExpr;
struct PgQuery__RangeSubselect;
struct PgQuery__RangeFunction;
struct PgQuery__RangeTableSample;
struct PgQuery__WithClause;
struct PgQuery__CommonTableExpr;
struct PgQuery__WindowDef;
struct PgQuery__SortBy;
struct PgQuery__FuncCall;
struct PgQuery__SubLink;
struct PgQuery__AExpr;
struct PgQuery__AConst;
struct PgQuery__ColumnRef;
struct PgQuery__CaseExpr;
struct PgQuery__OnConflictClause;
struct PgQuery__SQLValueFunction;
struct PgQuery__ResTarget;
struct PgQuery__MultiAssignRef;
struct PgQuery__CollateClause;
struct PgQuery__XmlExpr;

namespace quorate::sql {

using Node = PgQuery__Node;
using KeySets = std::vector<std::set<uint32_t>>;  // of positions in Query::group_by

struct ScopeColumn {
  std::string name;
  ExprPtr expr;  // a column of the scope's query, or what USING merged
  Oid table_oid = 0;
  int16_t number = 0;
  AccessList::Entry access = 0;
};

// A name of FROM and its columns.
struct ScopeItem {
  std::string name, schema;
  std::vector<ScopeColumn> columns;
  std::optional<uint32_t> relation;  // none: a join
  bool table_visible = true, columns_visible = true;
  bool nullable = false;         // an outer join may find no row of it
  bool lateral_only = false;     // FROM is still being read: only LATERAL may look
  bool lateral_refused = false;  // and not even that: 42P10
  bool is_target = false;        // refused as the table that the statement changes
};

struct Cte {
  std::string name;
  std::unique_ptr<Query> query;  // as if it stood directly below the scope that defines it
  std::vector<RelationColumn> columns;
  size_t relations = 0;  // in `query`, at all depths
  const PgQuery__CommonTableExpr* definition = nullptr;
  bool begun = false;  // its analysis, which sets `query` at its end
};

// The definitions that a window has its clauses from.
struct WindowSource {
  const PgQuery__WindowDef *partition = nullptr, *order = nullptr, *frame = nullptr;
};

// Where an expression stands: says what may be in it.
enum class Place : uint8_t {
  kSelect,
  kWhere,
  kHaving,
  kGroupBy,
  kOrderBy,
  kDistinctOn,
  kWindowDefinition,
  kJoin,
  kLimit,
  kOffset,
  kFromFunction,
  kFromSubselect,
  kValues,
  kInsert,
  kUpdate,
  kReturning,
  kMergeWhen,
  kDefault,
  kCheck,
  kIndexExpression,
  kIndexPredicate,
  kPartitionKey,
  kPartitionBound,
  kGenerated,
  kTransform,
  kCopyWhere,
  kExecute,
  kCall,
  kTriggerWhen,
  kPolicy,
  kAggregateArgument,
  kFilter,
  kOnlyInsertedRow  // VALUES of an INSERT that has a single row
};

// An updatable view, reduced to the table below it. Expressions have that table as relation 0.
struct ViewTarget {
  TablePtr view, table;
  std::vector<ExprPtr> columns;  // of the view
  struct Condition {
    std::string view;
    ExprPtr expr;
    bool checked = false;  // WITH CHECK OPTION
  };
  std::vector<Condition> conditions;         // innermost view first
  std::map<uint32_t, std::string> defaults;  // of the views, by the table's column
  bool barrier = false;                      // one of the views has security_barrier
};

// Why a view with this query is not updatable; null if it is.
const char* why_not_updatable(const Query& q, const ViewDefinition& view);

// Columns of the same name can't be listed in place of a *.
void forget_ambiguous_stars(ViewDefinition* names);

// As same_expr(), but volatile calls are like any others, and `same_query` judges sub-queries.
bool written_alike(const Expr& a, const Expr& b,
                   const std::function<bool(const Expr&, const Expr&)>& same_query);

struct RoutineMatch;  // analyzer_routines.cc

struct Scope {
  Scope* parent = nullptr;
  Query* query = nullptr;
  std::unique_ptr<ViewTarget> view_target;  // where the query writes through a view
  AccessList::Entry target_access = 0;
  const ViewSource* target_source = nullptr;  // in a bound body: the target as it was then
  std::vector<ScopeItem> items;
  std::vector<Cte> ctes;
  const Cte* defining = nullptr;  // which of them is being analyzed
  std::map<std::string, WindowSource> windows;
  std::map<int32_t, const PgQuery__SubLink*> sublinks;  // by location
  std::map<size_t, Type> inserted_parts;  // entries of an INSERT's list like a.b or a[1]
  bool lateral_active = false;
  Place place = Place::kSelect;
  bool is_stored =
      false;  // a descriptor will keep the expression, though its place does not say so
};

class Analyzer {
 public:
  Analyzer(const ParsedStatement& statement, AnalyzeContext& context);

  Result<std::unique_ptr<Query>> query(const Node* n);
  // After everything was analyzed: types that nothing has settled become text, or 42P18.
  Status finish_params(Query* q);
  // The last step: which collation the parts of a query, or of an expression over it, have.
  Status settle_collations(Query& q, Expr* e = nullptr) const;

  // --- what statement.cc and ddl.cc need ---
  Result<Type> type_name(const PgQuery__TypeName& t);
  Collations collations() const;
  // The OID of the collation with this name, which may be qualified.
  Result<Oid> collation_named(std::span<const std::string> parts, int32_t location);
  // The id of the collation that a COLLATE clause names, for a value of that type.
  Result<Oid> collation_clause(const PgQuery__CollateClause& c, Oid type);
  Result<ExprPtr> expr(const Node* n);
  Result<ExprPtr> expr_in(const Node* n, Place place);
  // PostgreSQL's assignment: 42804 `column "c" is of type ... but expression is of type ...`.
  Result<ExprPtr> assign(ExprPtr e, Type type, std::string_view column);
  // PL/pgSQL's: by an assignment cast, or else through text.
  Result<ExprPtr> convert(ExprPtr e, Type target);
  Result<ExprPtr> coerce_bool(ExprPtr e, std::string_view what);
  Result<ExprPtr> trigger_condition(const Node* n, const TablePtr& table);
  Result<TablePtr> table_of(const PgQuery__RangeVar& name);
  // The table of an index of that name, and which of its indexes it is.
  Result<TablePtr> table_of_index(const PgQuery__RangeVar& name, size_t* position);
  // The query of a new view. Records in `view` what the names in its text mean.
  Result<std::unique_ptr<Query>> bind_view(ViewDefinition* view);
  Result<std::unique_ptr<Query>> view_query(const TablePtr& view);
  // 55000 if the view is not updatable.
  Result<ViewTarget> view_target(const TablePtr& view, Command command);
  // A table as relation 0 of an empty query that the expressions are bound to.
  Status open_table(Query& q, TablePtr table);
  // `where`: of COPY FROM, or null.
  Result<std::unique_ptr<Query>> copy_target(const PgQuery__RangeVar& name,
                                             const std::vector<std::string>& columns, bool from,
                                             const Node* where);
  Status fail(SqlState state, std::string message, int32_t location = -1) const;
  Status at(Status s, int32_t location) const;
  Status unsupported(std::string_view construct, int32_t location = -1) const;
  // Whether a descriptor will keep what is being analyzed.
  bool is_defining() const;
  // For something that the previous release lacks: fails in a definition that such a node may read.
  Status allow_recent(std::string_view what, int32_t location) const;
  // The text comes from a descriptor (sql/catalog/stored_names.h).
  // It calls the functions of users' casts itself, unless it `needs_casts` for a changed type.
  void read_stored_names(bool needs_casts = false) {
    stored_ = true;
    stored_needs_casts_ = needs_casts;
  }
  // The text is part of a view or a bound body.
  void read_bound_names(const ViewDefinition* names) { body_ = names; }
  // Before a query that may stand in a routine: follows Variables::standard_body.
  void enter_body();
  AnalyzeContext& context() { return context_; }
  AccessList access;  // checked by finish_params()
  void push(Scope* scope) {
    scope->parent = scope_;
    scope_ = scope;
  }
  void pop() { scope_ = scope_->parent; }

 private:
  friend class ScopeGuard;

  // names
  Result<ExprPtr> column_ref(const PgQuery__ColumnRef& ref);
  Result<ExprPtr> find_unqualified(const std::string& name, int32_t location);
  Result<ExprPtr> find_qualified(const std::string& schema, const std::string& table,
                                 const std::string& column, int32_t location);
  ScopeItem* find_item(const std::string& schema, const std::string& table, uint32_t* levels,
                       bool* ambiguous);
  Status lateral_refused(const ScopeItem& item, int32_t location) const;
  Status missing_table(const std::string& table, int32_t location);
  Status missing_column(const std::string& table, const std::string& column, int32_t location);
  // xmax in the RETURNING list of an INSERT; null for other names and places.
  ExprPtr upsert_mark(const std::string& name, int32_t location) const;
  Status expand_star(const PgQuery__ColumnRef& ref, std::vector<Target>* out);
  ExprPtr use_column(const ScopeColumn& c, uint32_t levels, int32_t location);
  // All columns of a table, with their names, as one value.
  Result<ExprPtr> whole_row(const ScopeItem& item, uint32_t levels, int32_t location);

  // notation
  // column_ref(), or t.f for f(t).
  Result<ExprPtr> column_or_call(const PgQuery__ColumnRef& ref);
  // field(), or (e).f for f(e).
  Result<ExprPtr> field_or_call(ExprPtr e, Node* name);
  // These three give null where the other meaning does not apply.
  Result<ExprPtr> call_as_cast(const PgQuery__FuncCall& f, std::vector<ExprPtr>* args);
  Result<ExprPtr> call_as_field(const PgQuery__FuncCall& f, std::vector<ExprPtr>* args);
  Result<ExprPtr> field_as_call(Node* name, const Expr& argument, int32_t location);

  // rows
  Result<ExprPtr> field(ExprPtr row, const std::string& name);
  ExprPtr field_at(ExprPtr row, const RowFields& fields, size_t at);
  // Appends the fields of (x).*; false for other nodes.
  Result<bool> expand_fields(const Node* n, Place place, std::vector<Target>* out);
  // The entries of ROW(...), with each * expanded.
  Result<std::vector<ExprPtr>> row_items(Node* const* nodes, size_t n);
  // The items of a row of VALUES. A star stands once for each of its columns.
  struct ValuesItem {
    const Node* node;
    ExprPtr column;  // of a star
  };
  Result<std::vector<ValuesItem>> values_items(Node* const* nodes, size_t n);
  Result<ExprPtr> values_expr(ValuesItem& item);
  Result<ExprPtr> coerce_row(ExprPtr row, Oid target, CastContext how);
  // Sets Expr::fields of a function in FROM, by its type or its column definition list.
  Status define_columns(Expr& function, Node* const* definitions, size_t n);
  size_t fields_in_view(size_t count, int32_t location);

  // parts of columns
  friend class PartAssigner;
  // `whole`: the column's old value. `value` null: DEFAULT.
  Status assign_part(const PgQuery__ResTarget& target, uint32_t column, ExprPtr whole,
                     ExprPtr value, std::vector<Assignment>* out);
  Result<Type> part_type(const PgQuery__ResTarget& target, Type column);
  // Makes an INSERT's source give whole columns.
  Status join_inserted_parts(Node* const* targets);

  // user types
  Result<Oid> user_type(const PgQuery__TypeName& t);  // 0: there is none
  bool hides_builtin_type(const PgQuery__TypeName& t);
  Result<ExprPtr> coerce_domain(ExprPtr e, Type target, CastContext how);

  // types
  Result<ExprPtr> coerce(ExprPtr e, Type target, CastContext how);
  // To the type that resolving a call or an operator has chosen; never null.
  Result<ExprPtr> coerce_argument(ExprPtr e, Type to);
  Result<ExprPtr> coerce_unknown(ExprPtr e, Type target);
  Result<ExprPtr> explicit_cast(ExprPtr e, Type target, int32_t location);
  bool can_coerce(const Expr& e, Oid target, CastContext how) const;
  Status settle_param(Expr& e, Type type);
  Result<ExprPtr> coerce_int8(ExprPtr e, std::string_view what);
  Result<Type> unify(std::string_view what, std::vector<ExprPtr*> list);
  Result<ExprPtr> resolve_unknown(ExprPtr e);

  // expressions
  Result<ExprPtr> constant(const PgQuery__AConst& c);
  Result<ExprPtr> param(int32_t number, int32_t location);
  Result<ExprPtr> a_expr(const PgQuery__AExpr& e);
  Result<ExprPtr> operation(const std::string& name, ExprPtr left, ExprPtr right, int32_t location,
                            const std::string& schema = "");
  Result<ExprPtr> between(const PgQuery__AExpr& e);
  Result<ExprPtr> in_list(const PgQuery__AExpr& e);
  Result<ExprPtr> any_all(const std::string& name, ExprPtr left, ExprPtr array, bool all,
                          int32_t location, const std::string& schema = "");
  Result<ExprPtr> distinct(const PgQuery__AExpr& e, bool negated);
  Result<ExprPtr> row_compare(const std::string& name, std::vector<ExprPtr> left,
                              std::vector<ExprPtr> right, int32_t location,
                              const std::string& schema = "");
  Result<ExprPtr> case_expr(const PgQuery__CaseExpr& c);
  Result<ExprPtr> array_expr(const Node* n, Oid element, int32_t typmod = -1);
  Result<ExprPtr> subscripts(ExprPtr array, Node* const* steps, size_t n);
  // In analyzer_special_calls.cc.
  Result<ExprPtr> xml_expr(const PgQuery__XmlExpr& x);
  Result<ExprPtr> jsonb_subscript(const Node* step, int32_t location);
  Result<ResolvedAggregate> resolve_hypothetical(const PgQuery__FuncCall& f,
                                                 const std::string& name,
                                                 std::vector<ExprPtr>* args);
  // Null unless it is a plain call with named arguments that fit the built-in function.
  Result<ExprPtr> named_builtin_call(const PgQuery__FuncCall& f, const std::string& name);
  // Whether the database is in SQL_ASCII (values/functions/text/raw_text.h).
  bool has_raw_text() const;
  RegistryLookup registry(std::string schema, int32_t location) const;
  // The key of value[key], where the value has an extension's type.
  Result<ExprPtr> extension_subscript(Oid type, std::span<Node* const> steps);

  Result<ExprPtr> indirection(const Node* n);
  Result<ExprPtr> list_expr(ExprKind kind, std::string_view what, Node* const* nodes, size_t n,
                            int32_t location);
  Result<std::vector<ExprPtr>> expr_list(Node* const* nodes, size_t n);

  // calls
  Result<ExprPtr> func_call(const PgQuery__FuncCall& f);
  Result<ExprPtr> aggregate_call(const PgQuery__FuncCall& f, const std::string& name,
                                 std::vector<ExprPtr> args);
  Result<ExprPtr> call(std::string_view name, std::vector<ExprPtr> args, int32_t location,
                       bool variadic = false, const std::string& schema = "pg_catalog");
  Result<ExprPtr> sql_value(const PgQuery__SQLValueFunction& f);
  Status place_aggregate(Expr* call);
  Status check_aggregate_place(int32_t location, const char* what = "aggregate functions") const;

  // routines
  Status allow_set_function(int32_t location);
  Result<std::vector<RoutinePtr>> routines_named(const std::string& schema, const std::string& name,
                                                 int32_t location, bool operators = false);
  // Null where a built-in function is meant.
  Result<ExprPtr> routine_call(const PgQuery__FuncCall& f, std::vector<ExprPtr>* args,
                               bool procedure);
  Result<ExprPtr> bind_routine(const RoutineMatch& m, std::vector<ExprPtr> args, int32_t location);
  Result<ExprPtr> user_aggregate(const PgQuery__FuncCall& f, ExprPtr call);
  void use_routine(Oid oid, int32_t location);
  // Of an operator or a cast; `left` may be null.
  Result<ExprPtr> call_implementation(Oid function, ExprPtr left, ExprPtr right, int32_t location);
  // operation(), or an operator of a user.
  Result<ExprPtr> any_operation(const std::string& name, ExprPtr left, ExprPtr right,
                                int32_t location, const std::string& schema);
  // The operators of users that fit these operands best; `left` is 0 for a prefix operator. Gives
  // nothing if a built-in operator is meant.
  Result<std::vector<RoutineMatch>> user_operators(const std::string& name, Oid left, Oid right,
                                                   int32_t location, const std::string& schema);
  Result<bool> means_user_operator(const std::string& name, Oid left, Oid right, int32_t location,
                                   const std::string& schema = {});
  // For a `form` that can use only built-in operators: 0A000 if a user's operator is meant.
  Status refuse_user_operator(std::string_view form, const std::string& name, Oid left, Oid right,
                              int32_t location, const std::string& schema = {});
  // The operator that a `form` such as LIKE or BETWEEN stands for. A view cannot record a user's
  // operator there, so that is refused.
  Result<ExprPtr> implied_operation(std::string_view form, const std::string& name, ExprPtr left,
                                    ExprPtr right, int32_t location);
  Result<ExprPtr> inline_block(const Node* n);
  Result<std::unique_ptr<Query>> call_statement(const Node* n);

  // variables
  Variables* variables() const;  // null where none can be named
  Result<ExprPtr> variable(const std::vector<std::string>& name, int32_t location);
  Result<ExprPtr> column_or_variable(const PgQuery__ColumnRef& ref);
  Result<bool> expand_variable(const PgQuery__ColumnRef& ref, std::vector<Target>* out);
  Result<ExprPtr> replace_part(ExprPtr whole, std::span<Node* const> steps, const Node* value);
  Result<std::unique_ptr<Query>> part_assignment(const PgQuery__SelectStmt& s);

  // windows
  Result<ExprPtr> window_call(const PgQuery__FuncCall& f, const std::string& name,
                              std::vector<ExprPtr> args);
  Status resolve_window_function(const PgQuery__FuncCall& f, const std::string& name,
                                 WindowCall* call, Expr* e);
  Status check_window_place(Place place, int32_t location) const;
  Status window_clause(Node* const* nodes, size_t n);
  Result<WindowSource> named_window(const std::string& name, int32_t location) const;
  Result<WindowSource> window_source(const PgQuery__WindowDef& d) const;
  Status bind_window(const WindowSource& source, WindowCall* call, std::vector<ExprPtr>* parts);
  Result<ExprPtr> frame_offset(const Node* n, WindowFrame::Unit unit, Oid key);

  // WITH
  Status define_cte(Cte* cte);
  Status search_and_cycle(Cte* cte);
  Result<Relation> cte_reference(Cte* cte, uint32_t levels, int32_t location);
  Result<Relation> work_table(Cte* cte, uint32_t levels, int32_t location);

  // system columns; null where the name is none
  Result<ExprPtr> system_column(const ScopeItem& item, uint32_t levels, const std::string& name,
                                int32_t location);
  Result<ExprPtr> find_system_column(const Scope& s, uint32_t levels, const std::string& name,
                                     int32_t location);
  Result<ExprPtr> with_ctid_search(Result<ExprPtr> comparison);
  ExprPtr with_page_of_ctid(ExprPtr operand, Type target);  // of a cast
  // `out` has the table on its right.
  Result<std::unique_ptr<FromNode>> sample_of_rows(const PgQuery__RangeTableSample& s,
                                                   const FunctionInfo& rows,
                                                   std::unique_ptr<FromNode> out);
  Result<std::unique_ptr<FromNode>> table_sample(const PgQuery__RangeTableSample& s,
                                                 std::vector<ScopeItem>* items);

  // sub-queries
  Result<ExprPtr> sublink(const PgQuery__SubLink& s);
  Result<ExprPtr> in_subquery(std::vector<ExprPtr> left, std::unique_ptr<Query> q, int32_t location,
                              const std::string& schema = "");
  Result<std::unique_ptr<Query>> query_of_kind(const Node* n);
  Result<std::unique_ptr<Query>> subquery(const Node* n, bool resolve_unknowns = true);

  // FROM
  Status from_clause(Node* const* nodes, size_t n);
  Result<std::unique_ptr<FromNode>> from_item(const Node* n, std::vector<ScopeItem>* items);
  Result<std::unique_ptr<FromNode>> range_var(const PgQuery__RangeVar& v,
                                              std::vector<ScopeItem>* items);
  Result<std::unique_ptr<FromNode>> range_subselect(const PgQuery__RangeSubselect& s,
                                                    std::vector<ScopeItem>* items);
  Result<std::unique_ptr<FromNode>> range_function(const PgQuery__RangeFunction& f,
                                                   std::vector<ScopeItem>* items);
  Result<std::unique_ptr<FromNode>> join(const PgQuery__JoinExpr& j, std::vector<ScopeItem>* items);
  Status from_function(const Node* n, std::vector<ExprPtr>* calls);
  Status join_using(const PgQuery__JoinExpr& j, std::vector<ScopeItem>& left,
                    std::vector<ScopeItem>& right, FromNode* node, ScopeItem* merged);
  Result<std::unique_ptr<FromNode>> add_relation(Relation r, const PgQuery__Alias* alias,
                                                 std::string_view own_name, std::string_view schema,
                                                 std::vector<ScopeItem>* items);
  Status check_names(const std::vector<ScopeItem>& a, const std::vector<ScopeItem>& b);
  Cte* find_cte(const std::string& name, uint32_t* levels);

  // SELECT
  Result<std::unique_ptr<Query>> select(const PgQuery__SelectStmt& s, bool resolve_unknowns);
  Result<std::unique_ptr<Query>> plain_select(const PgQuery__SelectStmt& s, bool resolve_unknowns);
  Result<std::unique_ptr<Query>> values(const PgQuery__SelectStmt& s);
  Result<std::unique_ptr<Query>> set_operation(const PgQuery__SelectStmt& s);
  Status with_clause(const PgQuery__WithClause* w);
  Status target_list(Node* const* nodes, size_t n, std::vector<Target>* out, Place place);
  Status limit_clause(const PgQuery__SelectStmt& s);
  Status locking_clause(const PgQuery__SelectStmt& s);
  // Casts the visible columns of a query, around it where inside would change its meaning.
  Result<std::unique_ptr<Query>> coerce_columns(
      std::unique_ptr<Query> q,
      const std::function<Result<ExprPtr>(size_t column, ExprPtr e)>& cast,
      const std::function<bool(size_t column, const Expr& e)>& needed);

  // grouping and ordering
  Result<uint32_t> target_for(const Node* n, Place place, bool output_names_first);
  Result<uint32_t> target_of_expr(ExprPtr e);
  Result<SortItem> sort_direction(const PgQuery__SortBy& s) const;
  Status order_by(Node* const* nodes, size_t n);
  Status group_by(const PgQuery__SelectStmt& s);
  Result<uint32_t> group_key(const Node* n);
  Result<KeySets> grouping_list(Node* const* nodes, size_t n);
  Result<KeySets> grouping_element(const Node* n);
  Result<ExprPtr> grouping_call(const Node* n);
  Status distinct_clause(Node* const* nodes, size_t n);
  Status check_grouping();

  // analyzer_repeats.cc
  bool repeats(const Expr& a, const Expr& b) const;
  // A copy that is computed together with `e`.
  ExprPtr shared_copy(Expr& e);
  // Before copies are made of a sub-query's node: all will have one value.
  void share_subquery(Expr& e);
  // Replaces what repeats a key of GROUP BY or of a window in the targets and HAVING.
  void share_keys();
  void replace_repeats(const std::vector<ExprPtr>& all_keys);
  Status check_sortable(Type type, bool order, int32_t location) const;
  std::string column_name(uint32_t relation, uint32_t column, bool qualified) const;

  // views
  Result<std::unique_ptr<Query>> view_text_query(const std::string& sql);
  // A table, view or system table in FROM; one of `table` and `system` is set.
  Result<std::unique_ptr<FromNode>> stored_relation(const PgQuery__RangeVar& v, TablePtr table,
                                                    const SystemTable* system,
                                                    std::vector<ScopeItem>* items);
  Result<std::unique_ptr<FromNode>> view_source(const PgQuery__RangeVar& v,
                                                std::vector<ScopeItem>* items);
  Result<std::unique_ptr<FromNode>> sequence_source(const PgQuery__RangeVar& v,
                                                    const SequenceDescriptor& sequence,
                                                    const std::string& schema,
                                                    std::vector<ScopeItem>* items);
  void note_dependency(Oid relation, ColumnId column);
  void note_star(const ScopeItem& item, int32_t location);
  Result<Datum> read_literal(Type type, const std::string& text, int32_t location);
  // Gives an item of the target table the columns of the view that is written to, if any.
  void show_view_columns(ScopeItem* item) const;
  Result<uint32_t> view_column(const std::string& name, int32_t location);
  void view_insert_columns();
  Status add_view_conditions();

  // bodies of routines
  // Of the view or the body whose text is being read; null: its names are looked up.
  const ViewDefinition* bound_names() const;
  bool is_later_cast(Oid function) const;
  // Null where the search path decides.
  TablePtr bound_table(const PgQuery__RangeVar& v) const;
  void bind_target(const PgQuery__RangeVar& v, const TableDescriptor& table);
  // Empty if the statement can't name it.
  const std::string& target_column_name(const TableDescriptor& table, size_t at) const;
  void note_target_column(const TableDescriptor& table, size_t at, int32_t location);
  void note_target_reference(const ScopeColumn& c, int32_t location);

  // privileges on the target; `position` is in its table's columns
  void need_target_column(uint32_t privilege, uint32_t position);
  void need_written_columns();

  // DML
  Result<std::unique_ptr<Query>> insert(const PgQuery__InsertStmt& s);
  Result<std::unique_ptr<Query>> update(const PgQuery__UpdateStmt& s);
  Result<std::unique_ptr<Query>> remove(const PgQuery__DeleteStmt& s);
  Result<std::unique_ptr<Query>> merge(const PgQuery__MergeStmt& s);
  Result<MergeAction> merge_action(const PgQuery__MergeWhenClause& when);
  Status merge_insert(const PgQuery__MergeWhenClause& when, MergeAction* action);
  // Whether the column may be given a value other than DEFAULT.
  static Status check_insertable(const ColumnDescriptor& c, bool overriding_system);
  Status insert_target_columns(Node* const* nodes, size_t n, std::vector<int32_t>* locations);
  Status insert_values(const PgQuery__SelectStmt& s, const std::vector<int32_t>& locations);
  Status insert_select(const Node* n);
  Result<ExprPtr> current_of(const std::string& cursor);
  Result<ExprPtr> column_of_subquery(const PgQuery__MultiAssignRef& m);
  Status check_insert_width(size_t given, bool explicit_columns,
                            const std::vector<int32_t>& locations, int32_t extra_location);
  Status add_defaults();
  Status add_checks();
  Status on_conflict(const PgQuery__OnConflictClause& c);
  Result<std::vector<uint32_t>> arbiters(const PgQuery__OnConflictClause& c);
  Status set_clause(Node* const* nodes, size_t n, std::vector<Assignment>* out);
  // If `n` is a star, `of_star` is the column of it that is assigned.
  Result<ExprPtr> assigned_value(const Node* n, uint32_t column, ExprPtr of_star = nullptr);
  Result<ExprPtr> default_of(uint32_t column);
  std::vector<RelationColumn> target_relation_columns(const TableDescriptor& table) const;
  Result<uint32_t> open_target(const PgQuery__RangeVar& v, bool visible);
  Result<uint32_t> target_column(const std::string& name, int32_t location);

  const TableDescriptor& target_table() const {
    return *scope_->query->relations[scope_->query->target].table;
  }
  void use_table(Oid oid, TableMode mode = TableMode::kAccessShare);
  // Gives family_of() the table, whose members it uses. Null stays null.
  TablePtr use_family(TablePtr table, TableMode mode);
  // For FOR UPDATE and its like.
  void use_for_row_locks(const Relation& relation);
  const IoContext& io() const;
  bool is_literal(const Expr& param) const {
    return param.index < literals_.size() && literals_[param.index];
  }

  ParsedStatement statement_;
  AnalyzeContext& context_;
  // So an Analyzer must not live across a co_await.
  CatalogTypeScope types_{context_.catalog.get(), context_.database, context_.search_path,
                          context_.system_tables};
  bool stored_ = false, stored_needs_casts_ = false;
  std::vector<bool> literals_;  // parameters that stand for literal strings
  bool overriding_user_ = false, overriding_system_ = false;  // of the INSERT being read
  size_t locking_clauses_ = 0, bound_windows_ = 0, forward_references_ = 0;
  bool names_system_column_ = false;
  ViewDefinition* new_view_ = nullptr;  // being bound; also the names of new_body_
  // At most one of the three is set, for a statement of a body in the standard's form.
  BoundBody* new_body_ = nullptr;
  const ViewDefinition* body_ = nullptr;
  const RoutineDescriptor* unbound_body_ = nullptr;
  std::vector<TablePtr> open_views_;  // being expanded, outermost first
  size_t view_bytes_ = 0;
  Scope* scope_ = nullptr;
  size_t relations_ = 0;  // of the statement so far, the copies of WITH queries included
  // CASE, BETWEEN and IN repeat their operand, so nesting them multiplies it. Beyond what the text
  // itself can hold, a statement gets kRepeatedNodesMax expression nodes, then 54001.
  static constexpr size_t kRepeatedNodesMax = 500'000;
  Status count_nodes(size_t nodes);
  Result<ExprPtr> repeat(Expr& operand);
  const size_t nodes_max_ = kRepeatedNodesMax + statement_.source().size();
  size_t nodes_ = 0;
  uint32_t shared_calls_ = 0;  // see Expr::index
};

class ScopeGuard {
 public:
  ScopeGuard(Analyzer& a, Query* q) : analyzer_(a) {
    scope_.query = q;
    a.push(&scope_);
  }
  ~ScopeGuard() { analyzer_.pop(); }
  ScopeGuard(const ScopeGuard&) = delete;
  Scope& operator*() { return scope_; }
  Scope* operator->() { return &scope_; }

 private:
  Analyzer& analyzer_;
  Scope scope_;
};

// Null if the value is no row, or a record whose fields are not known.
std::shared_ptr<const RowFields> fields_of(const Expr& e);
// A value of a domain as one of its base type; others as they are.
ExprPtr as_base_type(ExprPtr e);

// Whether the text of such a value is read by the session's settings, the clock or the catalog.
bool depends_on_session(Oid type);

// Null where the name means no system table.
const SystemTable* find_system(const AnalyzeContext& context, const std::string& schema,
                               const std::string& name);

// A type as a cast in a stored expression names it.
std::string type_text(Type type);
// Where ViewDefinition::constants has the column names of a ROWS FROM with several functions.
int32_t rows_from_key(const PgQuery__RangeFunction& f);
// Whether the call has the plain form f(x), which may stand for (x).f.
bool may_select_field(const PgQuery__FuncCall& f);
// The name that PostgreSQL gives a column without alias; "?column?" where there is none.
std::string figure_column_name(const Node* n);
bool is_window_function_name(std::string_view name);
// Of the grammar's frame options.
inline constexpr int32_t kFrameGiven = 0x1, kFrameBetween = 0x10;
WindowFrame frame_of_options(int32_t options);
// The type of distances between values of a type; 0: there is none.
Oid range_offset_type(Oid key);
// How many of its fields a row at this place of a view had when the view was created.
size_t bound_field_count(const ViewDefinition& view, int32_t location, size_t count);
// Whether the node is a bare DEFAULT.
bool is_set_to_default(const Node* n);
bool is_star(const Node& n);
const Node* argument_value(const Node* n);  // without its name
std::string string_of(const Node* n);       // a String node's text

// The schema in a dotted name; empty where it has none.
inline std::string written_schema(Node* const* names, size_t n) {
  return n > 1 ? string_of(names[n - 2]) : "";
}

// A string of the parse tree, which may be null.
inline std::string text_of(const char* s) { return s != nullptr ? s : ""; }

}  // namespace quorate::sql
