// DDL statements as sql/schema carries them out. Types are resolved and expressions bound and
// deparsed; names of objects are as the user wrote them, since they are looked up again inside the
// schema change's own transaction.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "sql/analyze/expr.h"
#include "sql/catalog/descriptor.h"

namespace quorate::sql {

struct ObjectName {
  std::string database;  // empty: the current one
  std::string schema;    // empty: by the search path
  std::string name;
  int32_t position = 0;  // for errors
};

struct SequenceOptions {
  std::optional<Oid> type;
  std::optional<int64_t> start, increment, min, max, cache, restart;
  std::optional<bool> cycle;
  bool no_min = false, no_max = false, restart_at_start = false;
  std::optional<ObjectName> owned_by_table;  // OWNED BY t.c
  std::string owned_by_column;
  std::optional<bool> unlogged;
  bool owned_by_none = false;
  std::string name;  // SEQUENCE NAME of an identity column; empty: to be chosen
};

struct ColumnDefinition {
  std::string name;
  Type type;
  std::string collation;  // empty: the default one
  bool not_null = false;
  bool serial =
      false;  // smallserial, serial, bigserial: a sequence of its own, owned by the column
  Identity identity = Identity::kNone;
  SequenceOptions sequence;  // of an identity column
  std::string default_sql;   // bound to the column's type and deparsed; empty: none
  std::string generated_sql;
  int32_t position = 0;
  bool local = true;  // as ColumnDescriptor::local
};

struct CreateIndex;

struct KeyDefinition {
  bool primary = false;  // else UNIQUE
  std::string name;      // empty: to be chosen
  std::vector<std::string> columns;
  std::string using_index;  // ADD CONSTRAINT ... USING INDEX
  int32_t position = 0;
  std::vector<std::string> included;
  bool nulls_not_distinct = false;
  Deferrable deferrable = Deferrable::kNo;
  Parameters parameters;
  std::string tablespace;                        // empty: none is named
  std::shared_ptr<const CreateIndex> exclusion;  // EXCLUDE: it has all but `deferrable`
};

struct CheckDefinition {
  std::string name;
  std::string expression_sql;
  std::vector<std::string> columns;  // that it uses: the chosen name is made of the only one
  bool not_valid = false;
  bool local = true, no_inherit = false;  // as those of CheckDescriptor
};

struct ForeignKeyDefinition {
  std::string name;
  std::vector<std::string> columns;
  ObjectName referenced;
  std::vector<std::string> referenced_columns;  // empty: its primary key
  ForeignKeyAction on_delete = ForeignKeyAction::kNoAction, on_update = ForeignKeyAction::kNoAction;
  bool not_valid = false;
  int32_t position = 0;
  Deferrable deferrable = Deferrable::kNo;
  bool match_full = false;
  std::vector<std::string> set_on_delete;
};

// LIKE: what is copied once the new table has its columns and checks.
struct LikeSource {
  TablePtr table;
  bool indexes = false, comments = false, statistics = false;
};

// FOR VALUES, checked against the key of `parent`. The schema change computes the values.
struct BoundDefinition {
  struct Value {
    BoundValue::Kind kind = BoundValue::Kind::kValue;
    std::string sql;
    int32_t position = 0;
  };
  Oid parent = 0;
  bool is_default = false;
  std::vector<Value> lower, upper, values;
  uint32_t modulus = 0, remainder = 0;
  int32_t position = 0;
};

struct CreateTable {
  ObjectName name;
  OnCommit on_commit = OnCommit::kPreserveRows;
  std::vector<LikeSource> likes;
  TableHints hints;
  std::optional<std::string> tablespace;  // empty: none is named. Unset: it can have none
  std::optional<PartitionKey> partition_key;
  std::optional<BoundDefinition> partition_of;
  std::vector<TablePtr> parents;  // INHERITS, as the analysis saw them
  std::vector<Status> notices;    // about columns that were merged
  bool composite = false;         // CREATE TYPE ... AS
  Oid of_type = 0;
  bool if_not_exists = false;
  std::vector<ColumnDefinition> columns;
  std::vector<KeyDefinition> keys;
  std::vector<CheckDefinition> checks;
  std::vector<ForeignKeyDefinition> foreign_keys;
};

struct CreateIndex {
  std::string name;  // empty: to be chosen
  ObjectName table;
  bool unique = false, concurrently = false, if_not_exists = false, only = false;
  struct Column {
    std::string name;
    bool descending = false, nulls_first = false;
    Oid operator_class = 0;
    std::string expression_sql;  // empty: `name` is a column's
    Parameters class_options = {};
    std::string excluded_by = {}, collation = {};
  };
  std::vector<Column> columns;
  std::vector<std::string> included;
  std::string predicate_sql;
  bool nulls_not_distinct = false;
  Parameters parameters;
  std::string tablespace;
};

enum class DropKind : uint8_t { kTable, kIndex, kSequence, kSchema, kView, kMaterializedView };
struct DropObjects {
  DropKind kind = DropKind::kTable;
  std::vector<ObjectName> names;
  bool if_exists = false, cascade = false, concurrently = false;
  std::vector<Oid> objects;  // those that the analyzer has found, such as types
};

struct Truncate {
  std::vector<ObjectName> names;
  bool restart_identity = false, cascade = false;
  std::vector<bool> only = {};  // for each name; may be empty
};

struct CreateSchema {
  std::string name;
  bool if_not_exists = false;
  Oid owner = kPostgresRole;
  struct Element {
    std::string sql;
    int32_t position = 0;
  };
  std::vector<Element> elements;  // statements within it, in the order in which they run
};
struct CreateDatabase {
  std::string name;
  Oid owner = kPostgresRole;
  int32_t connection_limit = -1;
  std::string tablespace;
  std::string source = "template1";
  bool allow_connections = true, is_template = false;
  std::optional<bool> sql_ascii;  // by ENCODING; none: as the template
  std::string collate, ctype;     // the locales as written; empty: the template's
  std::string provider, icu_locale, collation_version;  // likewise
};
struct DropDatabase {
  std::string name;
  bool if_exists = false;
  bool force = false;
};
struct CreateSequence {
  ObjectName name;
  bool if_not_exists = false;
  SequenceOptions options;
};
struct AlterSequence {
  ObjectName name;
  bool if_exists = false;
  SequenceOptions options;
};

// --- ALTER TABLE ---
struct AddColumn {
  ColumnDefinition column;
  bool if_not_exists = false;
  std::vector<KeyDefinition> keys;  // that stand at the column
  std::vector<CheckDefinition> checks;
  std::vector<ForeignKeyDefinition> foreign_keys;
};
struct DropColumn {
  std::string name;
  bool if_exists = false, cascade = false;
};
struct SetDefault {
  std::string column;
  std::string default_sql;  // empty: DROP DEFAULT
};
struct SetNotNull {
  std::string column;
  bool not_null = false;
};
struct AddConstraint {
  std::variant<KeyDefinition, CheckDefinition, ForeignKeyDefinition> constraint;
};
struct DropConstraint {
  std::string name;
  bool if_exists = false, cascade = false;
};
struct ValidateConstraint {
  std::string name;
};
struct AlterConstraint {
  std::string name;
  Deferrable deferrable = Deferrable::kNo;
};
struct SetColumnType {
  std::string column;
  Type type;
  std::string collation;
  std::string using_sql;  // over the row as it was before the statement
};
struct AlterIdentity {
  enum class Kind : uint8_t { kAdd, kSet, kDrop } kind = Kind::kAdd;
  std::string column;
  Identity identity = Identity::kNone;  // kSet: kNone leaves it as it is
  SequenceOptions sequence;
  bool if_exists = false;
};
struct DropExpression {
  std::string column;
  bool if_exists = false;
};
struct SetOwner {
  Oid owner = 0;
};
// ENABLE TRIGGER and DISABLE TRIGGER.
struct SetTriggerMode {
  std::string name;  // empty: all
  TriggerMode mode = TriggerMode::kOrigin;
  bool foreign_keys = false;  // ALL, not USER
};
struct SetRowSecurity {
  bool RowSecurity::* flag = nullptr;
  bool value = false;
};

// Changes a storage hint, or the options of a view.
struct SetHint {
  enum class Kind : uint8_t {
    kParameters,
    kIndexParameters,
    kColumnParameters,
    kStatistics,
    kIndexStatistics,
    kStorage,
    kUnlogged,
    kClustered,
    kReplicaIdentity
  } kind = Kind::kParameters;
  std::string part;  // a column or an index
  int32_t value = 0;
  Parameters parameters;  // a name without "=" is reset
  // A column of the index, by name or else by number.
  std::string column = {};
  uint32_t column_number = 0;
};
struct SetTablespace {
  std::string tablespace;
  std::string index;  // empty: the table
};
// REINDEX.
struct RebuildTable {
  bool of_index = false;
  bool partitioned = false;
  bool verbose = false;
  std::string tablespace;
  std::vector<Oid> indexes;  // the named one and those of its partitions; empty: all
  bool concerns(const IndexDescriptor& index) const {
    return index.oid != 0 && (indexes.empty() || std::ranges::count(indexes, index.oid) > 0);
  }
};
// OF and NOT OF.
struct SetTableType {
  Oid type = 0;
};
// INHERIT and NO INHERIT.
struct SetParent {
  ObjectName parent;
  bool inherits = true;
};
// SET WITHOUT OIDS and the like: checked, nothing to do.
struct AlterNothing {};
using AlterAction =
    std::variant<AddColumn, DropColumn, SetDefault, SetNotNull, AddConstraint, DropConstraint,
                 ValidateConstraint, AlterConstraint, SetColumnType, AlterIdentity, DropExpression,
                 SetTriggerMode, SetOwner, SetRowSecurity, SetHint, SetTablespace, RebuildTable,
                 SetTableType, AlterNothing, SetParent>;

struct PartitionCommand {
  enum class Kind : uint8_t { kAttach, kAttachIndex, kDetach, kDetachConcurrently, kFinalize };
  Kind kind = Kind::kAttach;
  ObjectName name;  // of the partition
  BoundDefinition bound;
};

struct AlterTable {
  ObjectName name;
  bool if_exists = false;
  std::vector<AlterAction> actions;
  bool only = false;
  std::optional<PartitionCommand> partition = {};  // instead of actions
  bool cascade = false;                            // ALTER TYPE: also the tables of that type
};

struct Rename {
  enum class Kind : uint8_t {
    kTable,
    kColumn,
    kConstraint,
    kIndex,
    kSequence,
    kView,
    kMaterializedView,
    kSchema,
    kDatabase
  } kind = Kind::kTable;
  ObjectName name;       // the object, or the table of a column or constraint
  std::string old_part;  // kColumn, kConstraint
  std::string new_name;
  bool if_exists = false;
  bool moves = false;  // SET SCHEMA: `new_name` is the schema
  bool only = false;
  bool cascade = false;  // as that of AlterTable
};

struct RangeDefinition {
  Oid subtype = 0, difference = 0, collation = 0;
  ObjectName multirange;  // empty: to be chosen
};

struct CreateType {
  ObjectName name;
  std::optional<RangeDefinition> range;
  std::vector<std::string> labels;
  std::optional<Type> base;  // of a domain
  std::string collation;     // of a domain; empty: that of its base type
  bool not_null = false;
  std::string default_sql;
  std::vector<CheckDefinition> checks;
};

struct AlterType {
  Oid type = 0;
  enum class Action : uint8_t {
    kRename,
    kSetSchema,
    kComment,
    // Enums:
    kAppendLabel,
    kAddLabelBefore,
    kAddLabelAfter,
    kRenameLabel,
    // Domains:
    kSetDefault,
    kSetNotNull,
    kDropNotNull,
    kAddCheck,
    kDropCheck,
    kValidateCheck
  } action = Action::kRename;
  std::string part;      // a constraint or an existing label
  std::string text;      // the new name, label, comment or expression
  bool lenient = false;  // IF [NOT] EXISTS, NOT VALID
};

// Roles, owners and privileges: access/access_statement.h.
struct AccessStatement;
struct AccessChange {
  std::shared_ptr<const AccessStatement> statement;
};

// Text search configurations and dictionaries: ddl/text_search.h.
struct SearchStatement;
struct SearchChange {
  std::shared_ptr<const SearchStatement> statement;
};

// CREATE, ALTER, DROP and COMMENT ON COLLATION: ddl/collation.h.
struct CollationStatement;
struct CollationChange {
  std::shared_ptr<const CollationStatement> statement;
};

struct ChangeExtension {
  enum class Kind : uint8_t { kCreate, kDrop, kComment, kUpdate, kSetSchema } kind = Kind::kCreate;
  std::vector<std::string> names;
  std::string schema, version, comment;
  bool may_skip = false;  // IF [NOT] EXISTS
  bool cascade = false;
};

struct ChangeTablespace {
  enum class Kind : uint8_t { kCreate, kDrop, kOptions, kRename, kComment } kind = Kind::kCreate;
  std::string name;
  std::string text;    // the new name or comment
  Parameters options;  // a name without "=" is reset
  Oid owner = 0;
  bool if_exists = false;
};

struct ChangePolicy {
  enum class Kind : uint8_t { kCreate, kAlter, kRename, kComment, kDrop } kind = Kind::kCreate;
  Oid table = 0;            // 0: DROP ... IF EXISTS has found nothing
  PolicyDescriptor policy;  // its name, and what the statement sets
  std::string new_name;
  bool ignores_roles = false;     // it names others beside PUBLIC
  std::vector<TablePtr> sources;  // as the analysis saw them
};

struct ChangeStatistics {
  enum class Kind : uint8_t {
    kCreate,
    kDrop,
    kRename,
    kComment,
    kTarget,
    kOwner
  } kind = Kind::kCreate;
  std::vector<ObjectName> names;
  bool may_skip = false;  // IF [NOT] EXISTS
  StatisticsHint values;  // those that it sets
  TablePtr table;         // kCreate
  Oid owner = 0;
};

struct CreateView {
  ObjectName name;
  bool replace = false;
  std::vector<ColumnDefinition> columns;
  ViewDefinition definition;
  std::vector<TablePtr> sources;  // as the analysis saw them
  Parameters parameters;
  bool materialized = false, if_not_exists = false, with_data = false;
  std::string tablespace;
};

// As a schema change it empties the materialized view. The session fills it.
struct RefreshView {
  ObjectName name;
  bool concurrently = false, with_data = true;
};

struct Comment {
  enum class Kind : uint8_t {
    kTable,
    kView,
    kMaterializedView,
    kIndex,
    kSequence,
    kColumn,
    kConstraint,
    kSchema,
    kDatabase
  };
  Kind kind = Kind::kTable;
  ObjectName name;   // the object, or the table of a column or constraint
  std::string part;  // kColumn, kConstraint
  std::string text;  // empty: none
};

struct RoutineStatement;  // sql/analyze/routine/statement.h
struct RoutineChange {
  std::shared_ptr<RoutineStatement> statement;
};

struct PublicationStatement;  // sql/analyze/ddl/publication.h
struct PublicationChange {
  std::shared_ptr<PublicationStatement> statement;
};

// Null before CREATE, and after DROP. The rights have been checked.
struct ReplaceSubscription {
  ObjectPtr before, after;
};

// DISCARD TEMP in a transaction.
struct DropTemporary {};

using Ddl =
    std::variant<CreateTable, CreateIndex, DropObjects, Truncate, CreateSchema, CreateDatabase,
                 DropDatabase, CreateSequence, AlterSequence, AlterTable, Rename, CreateView,
                 Comment, DropTemporary, AccessChange, CreateType, AlterType, ChangeExtension,
                 RoutineChange, RefreshView, ChangeStatistics, ChangePolicy, ChangeTablespace,
                 SearchChange, CollationChange, PublicationChange, ReplaceSubscription>;

}  // namespace quorate::sql
