// Inside the analyzer: DDL statements bound for sql/schema.
#pragma once

#include <optional>

#include "sql/analyze/analyzer.h"
#include "sql/analyze/ddl/parameters.h"

struct PgQuery__AlterObjectSchemaStmt;
struct PgQuery__AlterSeqStmt;
struct PgQuery__AlterTableCmd;
struct PgQuery__AlterTableStmt;
struct PgQuery__ClusterStmt;
struct PgQuery__ColumnDef;
struct PgQuery__CommentStmt;
struct PgQuery__Constraint;
struct PgQuery__CreateSchemaStmt;
struct PgQuery__CreateSeqStmt;
struct PgQuery__CreateStatsStmt;
struct PgQuery__CreateStmt;
struct PgQuery__CreateTableAsStmt;
struct PgQuery__CreatedbStmt;
struct PgQuery__DropStmt;
struct PgQuery__IndexStmt;
struct PgQuery__InsertStmt;
struct PgQuery__PartitionBoundSpec;
struct PgQuery__PartitionElem;
struct PgQuery__PartitionSpec;
struct PgQuery__RangeVar;
struct PgQuery__RenameStmt;
struct PgQuery__TableLikeClause;
struct PgQuery__TruncateStmt;
struct PgQuery__TypeName;
struct PgQuery__ViewStmt;

namespace quorate::sql {

Result<CreateTableAsStatement> analyze_create_table_as(const ParsedStatement& parsed,
                                                       Analyzer& analyzer);
// nullopt where the statement is none of ours.
Result<std::optional<Ddl>> analyze_ddl(const ParsedStatement& parsed, Analyzer& analyzer);

// --- persistence.cc ---
// The first schema of the search path that new relations can go to; empty if there is none.
std::string default_creation_schema(const AnalyzeContext& context);
// Makes "pg_temp" the schema of a new relation's name if the relation is temporary.
Status place_relation(const AnalyzeContext& context, bool temporary, ObjectName* name);
// None for a statement that is not about text search.
Result<std::optional<Ddl>> analyze_search_ddl(const Node& n, const AnalyzeContext& context);
Result<std::optional<Ddl>> analyze_collation_ddl(const Node& n, Analyzer& a);
// The same for a table, with its PgQuery__OnCommitAction.
Status place_table(const AnalyzeContext& context, const PgQuery__RangeVar& name, int on_commit,
                   CreateTable* table);

// --- create_view.cc ---
// 0A000 for a CHECK OPTION on a view that is not updatable.
Status check_option_fits(const Query& q, const ViewDefinition& view);

// --- tablespace.cc ---
// None for other statements.
Result<std::optional<Ddl>> analyze_tablespace_ddl(const Node& n, const AnalyzeContext& context);

class DdlAnalyzer {
 public:
  DdlAnalyzer(const ParsedStatement& parsed, Analyzer& a) : parsed_(parsed), a_(a) {}
  Result<std::optional<Ddl>> run();
  static ObjectName name_of_list(Node* const* items, size_t n);

 private:
  template <class T>
  static Result<std::optional<Ddl>> wrap(Result<T> r) {
    if (!r.ok()) return r.status();
    return std::optional<Ddl>(Ddl(std::move(r).value()));
  }
  int32_t position(int32_t location) const { return error_position(parsed_.source(), location); }
  struct Parts {
    std::vector<KeyDefinition>* keys;
    std::vector<ForeignKeyDefinition>* foreign_keys;
    // Bound when all columns are known.
    std::vector<std::pair<const PgQuery__Constraint*, std::string>>* checks;
    std::vector<std::pair<const Node*, size_t>>* defaults;
  };

  // --- ddl.cc ---
  ObjectName name_of(const PgQuery__RangeVar& v) const;
  static std::vector<std::string> strings(Node* const* items, size_t n);

  // --- columns.cc ---
  // An expression bound to the table's columns, as PostgreSQL prints it.
  Result<std::string> bound_text(const Node* n, const TablePtr& table, Place place,
                                 std::optional<Type> type, const std::string& column,
                                 std::vector<std::string>* used);
  Result<ExprPtr> default_value(ExprPtr e, Type type, const std::string& column);
  static const char* serial_type(const PgQuery__TypeName& t, Oid* type);
  Result<ColumnDefinition> column(const PgQuery__ColumnDef& d, size_t index, const Parts& parts);
  // `column`: the column it stands at; empty for a constraint of the table.
  Status constraint(const PgQuery__Constraint& c, const std::string& column, const Parts& parts);
  // Keys of one table definition or new column that would have equal indexes become one, which has
  // the first name that any of them was given.
  static void merge_equal_keys(std::vector<KeyDefinition>* keys);
  Status foreign_key(const PgQuery__Constraint& c, const std::string& column, const Parts& parts);
  Result<CheckDefinition> check(const PgQuery__Constraint& c, const TablePtr& table);

  static Deferrable deferrable_of(const PgQuery__Constraint& c);
  // DEFERRABLE and INITIALLY after the constraint at `*at`, which is moved past them.
  Status constraint_attributes(const PgQuery__ColumnDef& d, size_t* at, const Parts& parts);

  // --- row_expressions.cc ---
  // An expression over a row of the table. A literal without a type is read as `literal`.
  Result<ExprPtr> row_expression(const Node* n, const TablePtr& table, Place place, Oid literal);
  // Its text for a descriptor; refused if that can't be read back.
  Result<std::string> storable(const Expr& e, const TablePtr& table);
  // Binds an entry of Parts::defaults: a default, or the constraint GENERATED ALWAYS AS.
  Status column_expression(const Node* n, const TablePtr& table, ColumnDefinition* column);
  Result<AlterAction> set_column_type(const PgQuery__AlterTableCmd& c, const TablePtr& table);

  // --- create_table.cc ---
  Result<CreateTable> create_table(const PgQuery__CreateStmt& s);
  // The columns of a parent or a type, with the options that the statement gives them.
  Status columns_from(const TableDescriptor& source, const PgQuery__CreateStmt& s,
                      const Parts& parts, CreateTable* out);
  Result<TablePtr> composite_named(const PgQuery__TypeName& name);

  // --- create_index.cc ---
  Result<CreateIndex> create_index(const PgQuery__IndexStmt& s, TablePtr table = nullptr);
  Result<KeyDefinition> exclusion(const PgQuery__Constraint& c, const TablePtr& table);

  // --- drop.cc ---
  Result<DropObjects> drop(const PgQuery__DropStmt& s);
  Result<Truncate> truncate(const PgQuery__TruncateStmt& s);

  // --- database.cc ---
  Result<CreateSchema> create_schema(const PgQuery__CreateSchemaStmt& s);
  Result<CreateDatabase> create_database(const PgQuery__CreatedbStmt& s);

  // --- sequence.cc ---
  static std::optional<int64_t> integer(const Node* n);
  Status sequence_options(Node* const* options, size_t n, SequenceOptions* out);
  Result<CreateSequence> create_sequence(const PgQuery__CreateSeqStmt& s);
  Result<AlterSequence> alter_sequence(const PgQuery__AlterSeqStmt& s);

  // --- alter_table.cc ---
  Status column_constraint(const PgQuery__Constraint& c, size_t index, ColumnDefinition* out,
                           const Parts& parts);
  Result<AlterTable> alter_table(const PgQuery__AlterTableStmt& s);
  // As the table will be; one that is there already stays as it is (IF NOT EXISTS, or an error).
  static TablePtr with_column(const TableDescriptor& table, const ColumnDefinition& column);
  Result<AlterAction> alter(const PgQuery__AlterTableCmd& c, const TablePtr& table);
  Status missing_column(const std::string& name, const TableDescriptor& table);
  Result<AlterAction> add_column(const PgQuery__AlterTableCmd& c, const TablePtr& table);
  Result<AlterAction> add_constraint(const PgQuery__Constraint& c, const TablePtr& table);
  Result<AlterAction> alter_identity(const PgQuery__AlterTableCmd& c);

  // --- alter_hints.cc ---
  Result<AlterAction> alter_hint(const PgQuery__AlterTableCmd& c, const TablePtr& table);
  // ALTER TABLE and its like, for a relation of any kind.
  Result<Ddl> alter_relation(const PgQuery__AlterTableStmt& s);
  Result<Ddl> alter_index(const PgQuery__AlterTableStmt& s, const TableDescriptor& table);
  Result<AlterTable> cluster(const PgQuery__ClusterStmt& s);
  // 42809 for an action that a view can't take.
  static Status check_view_action(const PgQuery__AlterTableCmd& c, const TableDescriptor& view);

  // --- schema_elements.cc ---
  Status schema_elements(const PgQuery__CreateSchemaStmt& s, CreateSchema* out);

  // --- create_view.cc ---
  Result<CreateView> create_view(const PgQuery__ViewStmt& s);
  Result<CreateView> create_materialized_view(const PgQuery__CreateTableAsStmt& s);

  // --- types.cc ---
  friend class TypeDdlAnalyzer;
  Result<std::optional<Ddl>> type_statement();

  // --- partition.cc ---
  Status partition_by(const PgQuery__PartitionSpec& spec, const TablePtr& shape, CreateTable* out);
  Result<ExprPtr> partition_expression(const PgQuery__PartitionElem& elem, size_t at,
                                       const TablePtr& table);
  // The parent's columns, and the bound.
  Status partition_of(const PgQuery__CreateStmt& s, const Parts& parts, CreateTable* out);
  Result<BoundDefinition> partition_bound(const PgQuery__PartitionBoundSpec& spec,
                                          const TablePtr& parent);
  Status bound_values(Node* const* nodes, size_t n, const TablePtr& parent,
                      std::vector<BoundDefinition::Value>* out);
  Result<AlterTable> partition_command(const PgQuery__AlterTableStmt& s);

  // --- statistics.cc ---
  Result<std::optional<Ddl>> statistics_statement(const Node& n);  // none for others
  Result<ChangeStatistics> create_statistics(const PgQuery__CreateStatsStmt& s);
  Status add_statistics_key(const Node& n, ChangeStatistics* out);

  // --- publication.cc ---
  friend class PublicationAnalyzer;
  Result<std::optional<Ddl>> publication_statement(const Node& n);  // none for others

  // --- like.cc ---
  Status like(const PgQuery__TableLikeClause& clause, CreateTable* out);

  // --- extension.cc ---
  static std::optional<Ddl> extension(const Node& n);  // none for other statements

  // --- comment.cc ---
  Result<Comment> comment(const PgQuery__CommentStmt& s);

  // --- rename.cc ---
  Result<Rename> rename(const PgQuery__RenameStmt& s);
  Result<Rename> set_schema(const PgQuery__AlterObjectSchemaStmt& s);

  const ParsedStatement& parsed_;
  Analyzer& a_;
};

}  // namespace quorate::sql
