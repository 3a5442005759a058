// What the catalog knows of databases, schemas, tables, indexes, constraints and sequences.
// Descriptors are values: immutable once published, replaced as a whole by a schema change, shared
// by every plan. Stored encoded (base/archive.h, format first) in the catalog's own table; frozen:
// on disk.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/archive.h"
#include "base/ids.h"
#include "base/timestamp.h"
#include "sql/catalog/object.h"
#include "sql/catalog/storage_hints.h"
#include "sql/catalog/trigger.h"
#include "values/types/text/text_order.h"
#include "values/types/type.h"

namespace quorate::sql {

// Object ids are OIDs as clients see them: a table's id is pg_class.oid. First user object: 16384.
using ColumnId = uint32_t;  // 1-based, never reused within a table; attnum

enum class Identity : char { kNone = ' ', kAlways = 'a', kByDefault = 'd' };

struct ColumnDescriptor {
  ColumnId id = 0;
  std::string name;
  Type type;
  bool not_null = false;
  bool dropped = false;
  std::string default_sql;  // the default expression's text, as pg_get_expr gives it; empty: none
  std::string missing_sql;  // the constant that rows written before ADD COLUMN have; empty: null
  Identity identity = Identity::kNone;
  Oid owned_sequence = 0;  // of serial and identity columns
  std::string collation;   // its name; empty: the default one. Stored by the table, since format 3
  std::string generated_sql;  // GENERATED ALWAYS AS (...) STORED. Stored like `collation`
  std::string comment;
  std::vector<Grant> acl;
  ColumnHints hints;
  bool local = true;  // false: the table has it only because a parent has (inheritance.h)
  template <class A>
  void serialize(A& a) {
    a(id, name, type, not_null, dropped, default_sql, missing_sql, identity, owned_sequence);
  }
};

// The steps of an online schema change (safety: schema-steps). Readers use kPublic only; writers
// keep what is at least kDeleteOnly (removals) or kWriteOnly (removals and insertions).
enum class SchemaState : uint8_t { kPublic = 0, kDeleteOnly = 1, kWriteOnly = 2, kDropping = 3 };

enum class Deferrable : uint8_t { kNo = 0, kInitiallyImmediate = 1, kInitiallyDeferred = 2 };

struct IndexColumn {
  ColumnId column = 0;  // 0: an expression
  bool descending = false;
  bool nulls_first = false;
  // Stored by the table, since format 3:
  Oid operator_class = 0;  // also tells the method: see index_method.h
  std::string expression_sql;
  Type type;                      // of the expression
  std::string name;               // of the expression, in pg_attribute
  Parameters class_options = {};  // since format 7
  std::string excluded_by = {};   // EXCLUDE: the name of its operator. Since format 7
  // Since format 8:
  std::string collation = {};  // the stored name after COLLATE; empty: the key's own collation
  // How the entries encode text. Indexes of earlier releases go by bytes, whatever their collation.
  TextOrder order = {};
  template <class A>
  void serialize(A& a) {
    a(column, descending, nulls_first);
  }
};

// What keys were computed with from text (sql/analyze/text_rules.h). The default stands for all that
// earlier releases built.
struct TextRules {
  uint64_t letters = 0, icu_locales = 0, stemmers = 0;  // values/search/fingerprints.h
  bool ascii_letters = false;                           // as in DatabaseDescriptor
  friend bool operator==(const TextRules&, const TextRules&) = default;
  template <class A>
  void serialize(A& a) {
    a(letters, icu_locales, stemmers, ascii_letters);
  }
};

struct IndexDescriptor {
  IndexId id;   // 1: the primary index, whose value is the whole row
  Oid oid = 0;  // pg_class.oid of the index; a table without primary key has index 1 on the hidden
                // rowid, oid 0
  std::string name;
  bool unique = false;
  bool primary = false;     // of a PRIMARY KEY
  bool constraint = false;  // of UNIQUE, PRIMARY KEY or EXCLUDE
  std::string comment, constraint_comment;
  SchemaState state = SchemaState::kPublic;
  std::vector<IndexColumn> columns;
  // Stored by the table, since format 3:
  std::vector<ColumnId> included;  // INCLUDE
  std::string predicate_sql;       // only rows that satisfy it have an entry; empty: all rows
  bool nulls_not_distinct = false;
  // A deferrable key may hold duplicates for a while, so its index is not `unique`, and is a secondary one even for a PRIMARY KEY (sql/exec/write/deferrable_keys.h). Since format 5.
  Deferrable deferrable = Deferrable::kNo;
  IndexHints hints;
  // Of a partition: the index that this is attached to. The index of a partitioned table is
  // kWriteOnly until each partition has one attached.
  Oid parent = 0;
  Oid tablespace = 0;    // 0: its table's. Since format 6
  TextRules built_with;  // since format 8

  bool excludes() const { return !columns.empty() && !columns[0].excluded_by.empty(); }
  bool declared_unique() const { return unique || (deferrable != Deferrable::kNo && !excludes()); }
  bool partial() const { return !predicate_sql.empty(); }
  bool has_expressions() const {
    for (const auto& c : columns)
      if (c.column == 0) return true;
    return partial();
  }
  template <class A>
  void serialize(A& a) {
    a(id, oid, name, unique, primary, constraint, state, columns);
  }
};

struct CheckDescriptor {
  Oid oid = 0;
  std::string name;
  std::string expression_sql;
  bool validated = true;
  std::string comment;
  bool local = true;        // as that of a column
  bool no_inherit = false;  // it does not pass to the table's children
  template <class A>
  void serialize(A& a) {
    a(oid, name, expression_sql, validated);
  }
};

enum class ForeignKeyAction : char {
  kNoAction = 'a',
  kRestrict = 'r',
  kCascade = 'c',
  kSetNull = 'n',
  kSetDefault = 'd'
};

// Stands at the referencing table; the referenced table lists who refers to it.
struct ForeignKeyDescriptor {
  Oid oid = 0;
  std::string name;
  std::vector<ColumnId> columns;
  Oid referenced_table = 0;
  std::vector<ColumnId> referenced_columns;
  IndexId referenced_index;  // the unique index that answers the check
  Oid parent = 0;            // of a partition: the key that this is a copy of
  std::string comment;
  ForeignKeyAction on_delete = ForeignKeyAction::kNoAction, on_update = ForeignKeyAction::kNoAction;
  bool validated = true;
  Deferrable deferrable = Deferrable::kNo;  // stored by the table, since format 3
  // Since format 5:
  bool match_full = false;
  std::vector<ColumnId> set_on_delete;  // ON DELETE SET ... (columns); empty: all
  template <class A>
  void serialize(A& a) {
    a(oid, name, columns, referenced_table, referenced_columns, referenced_index, on_delete,
      on_update, validated);
  }
};

// A relation that a view's query names, as it was when the view was created.
struct ViewSource {
  Oid oid = 0;
  std::string schema;
  std::vector<std::string> columns;  // by position; empty: dropped before
  template <class A>
  void serialize(A& a) {
    a(oid, schema, columns);
  }
};

// A literal whose value depended on the settings or the clock of the view's creator.
// Also a literal of a user type (stored_names.h), and the name of one, with an empty text.
struct ViewConstant {
  Oid type = 0;
  std::string text;  // means the same in every session; an object is its number
  template <class A>
  void serialize(A& a) {
    a(type, text);
  }
};

enum class CheckOption : char { kNone = ' ', kLocal = 'l', kCascaded = 'c' };

// A view's query as it was written, and what its names meant then. The keys of the maps are byte
// offsets into `sql`. Renames and new columns change none of it.
struct ViewDefinition {
  std::string sql;
  std::map<int32_t, ViewSource> sources;
  std::map<int32_t, ViewConstant> constants;
  std::map<int32_t, std::vector<std::string>> stars;   // the column references that a * stood for
  std::vector<std::string> output_names;               // that the query itself gives
  std::vector<std::pair<Oid, ColumnId>> dependencies;  // sorted; column 0: the relation
  CheckOption check_option = CheckOption::kNone;
  Oid rule = 0;                   // pg_rewrite.oid
  bool security_invoker = false;  // stored by the table
  // Since format 5:
  bool security_barrier = false;
  std::vector<Oid> grouped_keys;  // primary keys that its GROUP BY relies on
  template <class A>
  void serialize(A& a) {
    a(sql, sources, constants, stars, output_names, dependencies, check_option, rule);
  }
};

// The letters of pg_policy.polcmd.
enum class PolicyCommand : char {
  kAll = '*',
  kSelect = 'r',
  kInsert = 'a',
  kUpdate = 'w',
  kDelete = 'd'
};

struct PolicyDescriptor {
  Oid oid = 0;
  std::string name;
  PolicyCommand command = PolicyCommand::kAll;
  bool permissive = true;
  std::vector<Oid> roles;  // 0: PUBLIC
  // USING and WITH CHECK, each as the query `SELECT FROM table WHERE (condition)`.
  std::optional<ViewDefinition> filter, check;
  std::string comment;

  std::vector<const ViewDefinition*> conditions() const {
    std::vector<const ViewDefinition*> out;
    if (filter) out.push_back(&*filter);
    if (check) out.push_back(&*check);
    return out;
  }
  template <class A>
  void serialize(A& a) {
    a(oid, name, command, permissive, roles, filter, check, comment);
    if (filter) a(filter->grouped_keys);
    if (check) a(check->grouped_keys);
  }
};

struct RowSecurity {
  bool enabled = false, forced = false;
  std::vector<PolicyDescriptor> policies;  // by name

  bool is_set() const { return enabled || forced || !policies.empty(); }
  template <class A>
  void serialize(A& a) {
    a(enabled, forced, policies);
  }
};

// A table's place in a publication that lists it by name (publication.h).
struct PublicationEntry {
  Oid oid = 0, publication = 0;
  std::vector<ColumnId> columns;  // sorted; empty: all
  std::string filter_sql;         // empty: all rows
  std::vector<ColumnId> filter_columns;

  bool has_column(ColumnId id) const;
  // Those that its list or its filter names.
  std::vector<ColumnId> columns_named() const;
  template <class A>
  void serialize(A& a) {
    a(oid, publication, columns, filter_sql, filter_columns);
  }
};

// Tells TRUNCATE from a rewrite, since both give a table new storage.
struct Truncations {
  uint64_t count = 0;
  bool cascade = false, restart_identity = false;  // of the last one
  template <class A>
  void serialize(A& a) {
    a(count, cascade, restart_identity);
  }
};

enum class PartitionStrategy : char {
  kRange = 'r',
  kList = 'l',
  kHash = 'h',
  kInheritance = 'i'  // never stored: see inheritance.h
};

struct PartitionColumn {
  ColumnId column = 0;         // 0: an expression
  std::string expression_sql;  // also of a column
  std::vector<ColumnId> columns_read;
  Type type;
  Oid collation = 0, operator_class = 0;  // 0: the usual one
  TextOrder order = {};  // of the bounds' keys. Stored by the table, since format 8
  template <class A>
  void serialize(A& a) {
    a(column, expression_sql, columns_read, type, collation, operator_class);
  }
};

struct PartitionKey {
  PartitionStrategy strategy = PartitionStrategy::kRange;
  std::vector<PartitionColumn> columns;
  template <class A>
  void serialize(A& a) {
    a(strategy, columns);
  }
};

struct BoundValue {
  enum class Kind : uint8_t { kValue = 0, kNull = 1, kMin = 2, kMax = 3 } kind = Kind::kValue;
  Bytes value, key;  // as in a row, and as in an ascending index
  template <class A>
  void serialize(A& a) {
    a(kind, value, key);
  }
};

struct PartitionBound {
  bool is_default = false;
  std::vector<BoundValue> lower, upper;  // RANGE
  std::vector<BoundValue> values;        // LIST
  uint32_t modulus = 0, remainder = 0;   // HASH
  template <class A>
  void serialize(A& a) {
    a(is_default, lower, upper, values, modulus, remainder);
  }
};

// A primary key that was dropped while the rows stayed under it. The key of each such row has become
// its hidden row id (docs/decisions/0096-primary-keys-without-a-rewrite.md).
struct FormerKey {
  std::vector<IndexColumn> columns;  // empty: the table has no such rows
  ColumnId next_column = 0;          // the table's, when the key was dropped
  template <class A>
  void serialize(A& a) {
    a(columns, next_column);
    for (auto& c : columns) a(c.order);
  }
};

enum class OnCommit : char { kPreserveRows = 'p', kDeleteRows = 'r', kDrop = 'd' };

struct TableDescriptor {
  static constexpr uint8_t kFormat = 5;
  static constexpr uint8_t kFormatWithTablespace = 6;  // written only where there is one
  static constexpr uint8_t kThirdReleaseFormat = 7;    // written only where it is needed
  static constexpr uint8_t kNewestFormat = 8;          // likewise
  uint8_t format = kFormat;
  Oid oid = 0;      // and TableId of its keys, unless TRUNCATE gave it a new one:
  TableId storage;  // the id in keys; never reused
  Oid schema = 0;
  std::string name;
  uint64_t version = 1;
  std::vector<ColumnDescriptor> columns;  // in order of id; dropped ones stay
  std::vector<IndexDescriptor> indexes;   // [0] is the primary index
  std::vector<CheckDescriptor> checks;
  std::vector<ForeignKeyDescriptor> foreign_keys;  // of this table
  std::vector<Oid> referenced_by;                  // tables with a foreign key to this one, sorted
  ColumnId next_column = 1;
  IndexId next_index{1};
  // A table that is not stored under a PRIMARY KEY has a hidden column "rowid" (id kRowidColumn, not
  // in `columns`) as its primary index: node-unique, ordered by time. Its PRIMARY KEY, if it has one,
  // is a secondary index.
  bool hidden_rowid = false;
  FormerKey former_key;  // since format 8
  // Earlier releases set these while a schema change held the table (conversion.h). Otherwise zero.
  Timestamp offline_until;
  NodeId offline_by;
  // A partitioned table has no rows of its own. Its `hidden_rowid` is always set: that column
  // holds the address of a row (sql/plan/partition_tree.h).
  std::optional<PartitionKey> partition_key;
  std::vector<Oid> partitions;  // sorted
  // One of `partitions` that statements on this table leave out, because DETACH CONCURRENTLY has
  // begun. Since format 8
  Oid detaching = 0;
  Oid partition_of = 0;
  PartitionBound bound;
  // INHERITS: the parents in the order in which they were named, and the sorted children.
  std::vector<Oid> parents, children;
  std::optional<ViewDefinition> view;          // a view has columns and no rows
  std::optional<ViewDefinition> materialized;  // a table that only REFRESH writes
  bool populated = true;
  TableHints hints;
  bool composite = false;                        // CREATE TYPE ... AS: only the row type is used
  Oid of_type = 0;                               // CREATE TABLE ... OF. Since format 7
  OnCommit on_commit = OnCommit::kPreserveRows;  // of a temporary table
  std::vector<TriggerDescriptor> triggers;       // by name
  bool foreign_keys_disabled = false;            // DISABLE TRIGGER ALL
  Oid tablespace = 0;                            // 0: its database's
  RowSecurity row_security;
  std::vector<PublicationEntry> publications;
  Truncations truncations;
  std::string comment;
  Ownership ownership;
  template <class A>
  void serialize(A& a) {
    a(format, oid, storage, schema, name, version, columns, indexes, checks, foreign_keys,
      referenced_by, next_column, next_index, hidden_rowid, offline_until);
    if (format >= 2) a(offline_by);
    if (format >= 3)
      for (auto& c : columns) a(c.collation);
    if (format >= 3) {
      for (auto& c : columns) a(c.generated_sql);
      for (auto& k : foreign_keys) a(k.deferrable);
      for (auto& i : indexes) {
        a(i.included, i.predicate_sql, i.nulls_not_distinct);
        for (auto& c : i.columns) a(c.operator_class, c.expression_sql, c.type, c.name);
      }
      a(view, on_commit, comment);
      for (auto& c : columns) a(c.comment);
      for (auto& i : indexes) a(i.comment, i.constraint_comment);
      for (auto& c : checks) a(c.comment);
      for (auto& k : foreign_keys) a(k.comment);
    }
    if (format >= 4) a(composite);
    if (format >= 4) {
      a(ownership);
      for (auto& c : columns) a(c.acl);
      if (view) a(view->security_invoker);
    }
    if (format >= 4) a(triggers, foreign_keys_disabled);
    if (format >= 5) {
      for (auto& i : indexes) a(i.deferrable);
      for (auto& k : foreign_keys) a(k.match_full, k.set_on_delete);
      a(hints);
      for (auto& c : columns) a(c.hints);
      for (auto& i : indexes) a(i.hints);
      if (view) a(view->security_barrier, view->grouped_keys);
      a(materialized, populated);
      if (materialized) a(materialized->grouped_keys);
    }
    if (format >= 5) a(partition_key, partitions, partition_of);
    if (format >= 5 && partition_of != 0) {
      a(bound);
      for (auto& i : indexes) a(i.parent);
      for (auto& k : foreign_keys) a(k.parent);
      for (auto& t : triggers) a(t.parent);
    }
    if (format >= 6) {
      a(tablespace);
      for (auto& i : indexes) a(i.tablespace);
    }
    if (format >= 7) a(row_security);
    if (format >= 7)
      for (auto& i : indexes)
        for (auto& c : i.columns) a(c.class_options, c.excluded_by);
    if (format >= 7) a(of_type, hints.statistics, publications, truncations);
    if (format >= 8) a(parents, children, former_key, detaching);
    if (format >= 8) {
      for (auto& c : columns) a(c.local);
      for (auto& c : checks) a(c.local, c.no_inherit);
    }
    if (format >= 8) {
      for (auto& i : indexes) {
        a(i.built_with, i.hints.statistics);
        for (auto& c : i.columns) a(c.collation, c.order);
      }
      if (partition_key)
        for (auto& c : partition_key->columns) a(c.order);
    }
  }

  bool uses_inheritance() const {
    for (const auto& c : checks)
      if (c.no_inherit) return true;
    return !parents.empty() || !children.empty();
  }
  bool needs_newest_format() const {
    if (uses_inheritance() || has_former_key() || detaching != 0) return true;
    for (const auto& i : indexes) {
      if (i.primary && i.unique && &i != indexes.data()) return true;
      if (i.built_with != TextRules() || !i.hints.statistics.empty()) return true;
      for (const auto& c : i.columns)
        if (!c.collation.empty() || !c.order.is_bytewise()) return true;
    }
    for (size_t i = 0; partition_key && i < partition_key->columns.size(); ++i)
      if (!partition_key->columns[i].order.is_bytewise()) return true;
    return false;
  }
  bool needs_third_release_format() const {
    for (const auto& i : indexes)
      if (i.excludes()) return true;
    return of_type != 0 || !hints.statistics.empty() || row_security.is_set() ||
           !publications.empty() || truncations.count > 0;
  }
  bool has_tablespace() const {
    for (const auto& i : indexes)
      if (i.tablespace != 0) return true;
    return tablespace != 0;
  }
  // Of a view of either kind.
  const std::optional<ViewDefinition>& query() const { return view ? view : materialized; }
  const char* noun() const { return view ? "view" : materialized ? "materialized view" : "table"; }
  bool has_former_key() const { return hidden_rowid && !former_key.columns.empty(); }
  // Beside a former key, the row id is the bytes of the row's key.
  Type rowid_type() const { return {has_former_key() ? oid::kBytea : oid::kInt8, -1}; }
  std::vector<Oid> attached_partitions() const {
    std::vector<Oid> out = partitions;
    std::erase(out, detaching);
    return out;
  }
  const IndexDescriptor* primary_key() const {
    for (const auto& i : indexes)
      if (i.primary) return &i;
    return nullptr;
  }
  const ColumnDescriptor* column(ColumnId id) const {
    for (const auto& c : columns)
      if (c.id == id) return &c;
    return nullptr;
  }
  const ColumnDescriptor* column(std::string_view name) const {
    for (const auto& c : columns)
      if (!c.dropped && c.name == name) return &c;
    return nullptr;
  }
};
inline constexpr ColumnId kRowidColumn = 0x7fff'ffff;
// A column of such a name hides the system's.
inline bool is_system_column(std::string_view name) {
  return name == "ctid" || name == "tableoid" || name == "xmin" || name == "xmax" ||
         name == "cmin" || name == "cmax";
}
using TablePtr = std::shared_ptr<const TableDescriptor>;

struct SequenceDescriptor {
  static constexpr uint8_t kFormat = 4;
  uint8_t format = kFormat;
  Oid oid = 0;
  Oid schema = 0;
  std::string name;
  Oid type = oid::kInt8;
  int64_t start = 1, increment = 1, min = 1, max = INT64_MAX, cache = 1;
  bool cycle = false;
  Oid owner_table = 0;
  ColumnId owner_column = 0;
  bool unlogged = false;  // only shown
  std::string comment;
  Ownership ownership;
  template <class A>
  void serialize(A& a) {
    a(format, oid, schema, name, type, start, increment, min, max, cache, cycle, owner_table,
      owner_column);
    if (format >= 2) a(comment);
    if (format >= 3) a(ownership);
    if (format >= 4) a(unlogged);
  }
};
using SequencePtr = std::shared_ptr<const SequenceDescriptor>;

struct SchemaDescriptor {
  static constexpr uint8_t kFormat = 3;
  static constexpr uint8_t kFormatWithAttachment = 4;  // written only where there is one
  uint8_t format = kFormat;
  Oid oid = 0, database = 0;
  std::string name;
  std::string comment;
  NodeId temporary_on;  // of a temporary schema: the node of its session
  Ownership ownership;
  std::string attachment;  // the attached backup that it belongs to (attachment.h)
  template <class A>
  void serialize(A& a) {
    a(format, oid, database, name);
    if (format >= 2) a(comment, temporary_on);
    if (format >= 3) a(ownership);
    if (format >= 4) a(attachment);
    if constexpr (A::kDecoding) {
      if (format < 3 && name == "public") ownership = public_schema_ownership();
    }
  }
};

// The locales that a database was created with. All are empty if it sorts by bytes.
struct DatabaseLocale {
  std::string collate, ctype;  // LC_COLLATE and LC_CTYPE
  std::string icu_locale;      // empty: its provider is libc
  std::string version;         // of the collation, as last recorded
  friend bool operator==(const DatabaseLocale&, const DatabaseLocale&) = default;
  template <class A>
  void serialize(A& a) {
    a(collate, ctype, icu_locale, version);
  }
};

struct DatabaseDescriptor {
  static constexpr uint8_t kFormat = 3;
  static constexpr uint8_t kFormatWithTablespace = 4;  // written only where there is one
  static constexpr uint8_t kFormatWithTemplate = 5;    // written only with `template_flag`
  static constexpr uint8_t kFormatWithCtype = 6;       // written only where it is needed
  uint8_t format = kFormat;
  Oid oid = 0;
  std::string name;
  std::string comment;
  Ownership ownership;
  StoredSettings settings;
  int32_t connection_limit = -1;
  bool allow_connections = true;
  Oid tablespace = 0;                 // 0: pg_default
  std::optional<bool> template_flag;  // none: by its name
  // LC_CTYPE is C: in the default collation only ASCII letters have a case or a class.
  bool ascii_letters = false;
  bool sql_ascii = false;  // its encoding is SQL_ASCII (values/types/text/client_encoding.h)
  DatabaseLocale locale;
  const char* encoding() const { return sql_ascii ? "SQL_ASCII" : "UTF8"; }
  bool needs_newest_format() const { return ascii_letters || locale != DatabaseLocale(); }
  const char* collate() const { return locale.collate.empty() ? "C" : locale.collate.c_str(); }
  const char* ctype() const {
    return !locale.ctype.empty() ? locale.ctype.c_str() : ascii_letters ? "C" : "C.UTF-8";
  }
  bool is_template() const {
    return template_flag.value_or(name == "template1" || name == "template0");
  }
  void set_template(bool wanted) {
    if (wanted != is_template()) template_flag = wanted;
  }
  bool has_tablespace() const { return tablespace != 0; }
  template <class A>
  void serialize(A& a) {
    a(format, oid, name);
    if (format >= 2) a(comment);
    if (format >= 3) a(ownership, settings, connection_limit, allow_connections);
    if (format >= 4) a(tablespace);
    if (format >= 5) a(template_flag);
    if (format >= 6) a(ascii_letters, locale, sql_ascii);
  }
};

}  // namespace quorate::sql
