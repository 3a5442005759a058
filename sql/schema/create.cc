// CREATE TABLE, SEQUENCE, SCHEMA, and the parts that ALTER TABLE adds.
#include "base/limits.h"
#include "sql/catalog/collation.h"
#include "sql/catalog/key_conversion.h"
#include "sql/catalog/name_list.h"
#include "sql/catalog/privileges.h"
#include "sql/catalog/stored_names.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/schema/changes.h"
#include "sql/schema/collations.h"
#include "sql/schema/exclusion.h"
#include "sql/schema/inheritance/inheritance.h"
#include "sql/schema/partition/partition.h"
#include "sql/schema/tablespaces.h"
#include "sql/schema/temporary.h"
#include "sql/schema/text_rules.h"
#include "sql/schema/typed_tables.h"
#include "sql/schema/types.h"

namespace quorate::sql {
namespace {

constexpr size_t kIndexColumnsMax = 32, kColumnsMax = 1600;

Status missing_key_column(const std::string& name, int32_t position) {
  return ddl_error(sqlstate::kUndefinedColumn,
                   "column \"" + name + "\" named in key does not exist", position);
}

std::string joined(const std::vector<std::string>& names) {
  std::string out;
  for (const auto& n : names) out += (out.empty() ? "" : "_") + n;
  return out;
}

// The indexes of a table under construction are not in the catalog yet.
Result<std::string> name_of_key(const CatalogData& data, const TableDescriptor& t,
                                const std::string& given, const std::string& columns,
                                const std::string& label) {
  if (given.empty()) return choose_index_name(t, data, columns, label, true);
  if (index_name_taken(data, t, given))
    return ddl_error(sqlstate::kDuplicateTable, "relation \"" + given + "\" already exists");
  if (constraint_exists(t, given))
    return ddl_error(sqlstate::kDuplicateObject,
                     "constraint \"" + given + "\" for relation \"" + t.name + "\" already exists");
  return given;
}

Result<SequenceDescriptor> describe_sequence(const SequenceOptions& o, Oid type) {
  SequenceDescriptor d;
  d.type = o.type.value_or(type);
  d.increment = o.increment.value_or(1);
  if (d.increment == 0) return invalid_argument("INCREMENT must not be zero");
  int64_t low = d.type == oid::kInt2 ? INT16_MIN : d.type == oid::kInt4 ? INT32_MIN : INT64_MIN;
  int64_t high = d.type == oid::kInt2 ? INT16_MAX : d.type == oid::kInt4 ? INT32_MAX : INT64_MAX;
  d.min = o.min.value_or(d.increment > 0 ? 1 : low);
  d.max = o.max.value_or(d.increment > 0 ? high : -1);
  if (d.min < low)
    return invalid_argument("MINVALUE (" + std::to_string(d.min) +
                            ") is out of range for sequence data type " + format_type(d.type));
  if (d.max > high)
    return invalid_argument("MAXVALUE (" + std::to_string(d.max) +
                            ") is out of range for sequence data type " + format_type(d.type));
  if (d.min >= d.max)
    return invalid_argument("MINVALUE (" + std::to_string(d.min) +
                            ") must be less than MAXVALUE (" + std::to_string(d.max) + ")");
  d.start = o.start.value_or(d.increment > 0 ? d.min : d.max);
  if (d.start < d.min)
    return invalid_argument("START value (" + std::to_string(d.start) +
                            ") cannot be less than MINVALUE (" + std::to_string(d.min) + ")");
  if (d.start > d.max)
    return invalid_argument("START value (" + std::to_string(d.start) +
                            ") cannot be greater than MAXVALUE (" + std::to_string(d.max) + ")");
  if (o.restart && *o.restart < d.min)
    return invalid_argument("RESTART value (" + std::to_string(*o.restart) +
                            ") cannot be less than MINVALUE (" + std::to_string(d.min) + ")");
  if (o.restart && *o.restart > d.max)
    return invalid_argument("RESTART value (" + std::to_string(*o.restart) +
                            ") cannot be greater than MAXVALUE (" + std::to_string(d.max) + ")");
  d.cache = o.cache.value_or(1);
  if (d.cache < 1)
    return invalid_argument("CACHE (" + std::to_string(d.cache) + ") must be greater than zero");
  d.cycle = o.cycle.value_or(false);
  d.unlogged = o.unlogged.value_or(false);
  return d;
}

// OWNED BY. A new sequence goes to the owner of the table.
Status link_sequence(const CatalogData& data, DdlContext& c, const SequenceOptions& o,
                     SequenceDescriptor* d) {
  if (!o.owned_by_table) return {};
  ASSIGN_OR_RETURN(const TablePtr t, require_table(data, c, *o.owned_by_table));
  if (data.sequence(d->oid) && t->ownership.owner != d->ownership.owner)
    return ddl_error(sqlstate::kObjectNotInPrerequisiteState,
                     "sequence must have same owner as table it is linked to");
  // The end of a session would drop a permanent sequence.
  if (is_temporary_schema(data, t->schema) != is_temporary_schema(data, d->schema))
    return ddl_error(sqlstate::kObjectNotInPrerequisiteState,
                     "sequence must be in same schema as table it is linked to");
  const ColumnDescriptor* column = t->column(std::string_view(o.owned_by_column));
  if (column == nullptr)
    return ddl_error(
        sqlstate::kUndefinedColumn,
        "column \"" + o.owned_by_column + "\" of relation \"" + t->name + "\" does not exist");
  d->owner_table = t->oid;
  d->owner_column = column->id;
  return {};
}

}  // namespace

Status own_sequence(CatalogWriter& w, const TableDescriptor& t, const SequenceOptions& options,
                    ColumnDescriptor* c) {
  ASSIGN_OR_RETURN(SequenceDescriptor d, describe_sequence(options, c->type.oid));
  d.schema = t.schema;
  d.unlogged = t.hints.unlogged;
  d.name = options.name.empty() ? choose_relation_name(w.data(), t.schema, t.name, c->name, "seq")
                                : options.name;
  if (d.name == t.name || w.data().relation_exists(t.schema, d.name))
    return ddl_error(sqlstate::kDuplicateTable, "relation \"" + d.name + "\" already exists");
  d.owner_table = t.oid;
  d.owner_column = c->id;
  ASSIGN_OR_RETURN(d.oid, w.allocate_oid());
  c->owned_sequence = d.oid;
  // By oid: the default holds whatever the sequence is called later and wherever it is looked for.
  c->default_sql = "nextval('" + std::to_string(d.oid) + "'::regclass)";
  return w.restart(d, d.start);
}

IndexDescriptor rowid_index() {
  IndexDescriptor index;
  index.id = IndexId(1);
  index.unique = true;
  index.columns = {{kRowidColumn, false, false}};
  return index;
}

Status check_foreign_key_types(const TableDescriptor& child, const ForeignKeyDescriptor& key,
                               const TableDescriptor& parent) {
  for (size_t i = 0; i < key.columns.size(); ++i) {
    const ColumnDescriptor& a = *child.column(key.columns[i]);
    const ColumnDescriptor& b = *parent.column(key.referenced_columns[i]);
    if (KeyConversion(a.type, b.type).possible()) continue;
    return ddl_error(sqlstate::kDatatypeMismatch,
                     "foreign key constraint \"" + key.name + "\" cannot be implemented")
        .with_detail("Key columns \"" + a.name + "\" and \"" + b.name +
                     "\" are of incompatible types: " + format_type(a.type.oid) + " and " +
                     format_type(b.type.oid) + ".");
  }
  return {};
}

Status add_column(CatalogWriter& w, TableDescriptor* t, const ColumnDefinition& d) {
  RETURN_IF_ERROR(check_member_type(w.data(), row_type_of(t->oid), d.type.oid));
  RETURN_IF_ERROR(check_collation_usable(w, d.collation));
  if (t->columns.size() >= kColumnsMax)
    return ddl_error(sqlstate::kTooManyColumns,
                     "tables can have at most " + std::to_string(kColumnsMax) + " columns");
  ColumnDescriptor out;
  out.id = t->next_column++;
  out.name = d.name;
  out.type = d.type;
  out.collation = d.collation;
  out.not_null = d.not_null;
  out.default_sql = d.default_sql;
  out.generated_sql = d.generated_sql;
  out.identity = d.identity;
  out.local = d.local;
  if (d.serial || d.identity != Identity::kNone)
    RETURN_IF_ERROR(own_sequence(w, *t, d.sequence, &out));
  t->columns.push_back(std::move(out));
  return {};
}

Status add_index(CatalogWriter& w, DdlContext& c, TableDescriptor* t, const KeyDefinition& key) {
  if (key.exclusion) return add_exclusion(w, c, t, key);
  bool at_creation = w.data().table(t->oid) == nullptr;
  if (!key.using_index.empty())
    return ddl_error(sqlstate::kFeatureNotSupported, "cannot use an existing index in CREATE TABLE",
                     key.position);
  IndexDescriptor index;
  index.constraint = true;
  index.deferrable = key.deferrable;
  index.hints.parameters = key.parameters;
  index.unique = key.deferrable == Deferrable::kNo;
  index.primary = key.primary;
  RETURN_IF_ERROR(choose_tablespace(w.data(), c, key.tablespace, *t, &index));
  if (key.columns.size() + key.included.size() > kIndexColumnsMax)
    return ddl_error(sqlstate::kTooManyColumns, "cannot use more than 32 columns in an index");
  for (const auto& name : key.columns) {
    ColumnDescriptor* column = nullptr;
    for (auto& c : t->columns)
      if (!c.dropped && c.name == name) column = &c;
    if (column == nullptr) return missing_key_column(name, key.position);
    for (const auto& other : index.columns)
      if (other.column == column->id)
        return ddl_error(sqlstate::kDuplicateColumn, "column \"" + name + "\" appears twice in " +
                                                         (key.primary ? "primary key" : "unique") +
                                                         " constraint");
    index.columns.push_back({column->id, false, false});
    if (key.primary) column->not_null = true;
  }
  std::vector<std::string> names = key.columns;
  for (const auto& name : key.included) {
    const ColumnDescriptor* column = t->column(std::string_view(name));
    if (column == nullptr) return missing_key_column(name, key.position);
    index.included.push_back(column->id);
    add_distinct_name(name, &names);
  }
  index.nulls_not_distinct = key.nulls_not_distinct;
  RETURN_IF_ERROR(bind_index(w, *t, &index));
  RETURN_IF_ERROR(record_text_rules(w, *t, &index));
  if (key.primary && t->primary_key() != nullptr)
    return ddl_error(sqlstate::kInvalidTableDefinition,
                     "multiple primary keys for table \"" + t->name + "\" are not allowed",
                     at_creation ? key.position : 0);
  ASSIGN_OR_RETURN(index.name, name_of_key(w.data(), *t, key.name, key.primary ? "" : joined(names),
                                           key.primary ? "pkey" : "key"));
  ASSIGN_OR_RETURN(index.oid, w.allocate_oid());
  index.id = t->next_index;
  t->next_index = t->next_index.next();
  if (!key.primary || !index.unique) {
    t->indexes.push_back(std::move(index));
    return {};
  }
  // It takes the place of the hidden rowid.
  index.id = IndexId(1);
  t->next_index = t->next_index.prev();
  if (t->indexes.empty())
    t->indexes.push_back(std::move(index));
  else
    t->indexes[0] = std::move(index);
  t->hidden_rowid = false;
  return {};
}

Status add_plain_index(CatalogWriter& w, DdlContext& c, TableDescriptor* t, const CreateIndex& s,
                       SchemaState state, size_t* position) {
  IndexDescriptor index;
  RETURN_IF_ERROR(choose_tablespace(w.data(), c, s.tablespace, *t, &index));
  index.unique = s.unique;
  index.state = state;
  index.hints.parameters = s.parameters;
  if (s.columns.size() + s.included.size() > kIndexColumnsMax)
    return ddl_error(sqlstate::kTooManyColumns, "cannot use more than 32 columns in an index");
  std::vector<std::string> names;
  const auto id_of = [&](const std::string& name) -> Result<ColumnId> {
    if (const ColumnDescriptor* d = t->column(std::string_view(name))) return d->id;
    if (!s.columns[0].excluded_by.empty()) return missing_key_column(name, 0);
    return ddl_error(sqlstate::kUndefinedColumn, "column \"" + name + "\" does not exist");
  };
  for (const auto& column : s.columns) {
    IndexColumn key{0, column.descending, column.nulls_first, column.operator_class,
                    column.expression_sql};
    key.class_options = column.class_options;
    key.excluded_by = column.excluded_by;
    RETURN_IF_ERROR(check_collation_usable(w, column.collation));
    key.collation = column.collation;
    add_distinct_name(column.name, &names);
    if (key.expression_sql.empty()) {
      ASSIGN_OR_RETURN(key.column, id_of(column.name));
    } else {
      key.name = names.back();
    }
    index.columns.push_back(std::move(key));
  }
  for (const auto& name : s.included) {
    ASSIGN_OR_RETURN(index.included.emplace_back(), id_of(name));
    add_distinct_name(name, &names);
  }
  index.predicate_sql = s.predicate_sql;
  index.nulls_not_distinct = s.nulls_not_distinct;
  RETURN_IF_ERROR(bind_index(w, *t, &index));
  RETURN_IF_ERROR(record_text_rules(w, *t, &index));
  if (index.excludes()) {
    ASSIGN_OR_RETURN(index.name, name_of_key(w.data(), *t, s.name, joined(names), "excl"));
  } else {
    index.name = s.name.empty()
                     ? choose_relation_name(w.data(), t->schema, t->name, joined(names), "idx")
                     : s.name;
    if (w.data().relation_exists(t->schema, index.name))
      return ddl_error(sqlstate::kDuplicateTable, "relation \"" + index.name + "\" already exists");
  }
  ASSIGN_OR_RETURN(index.oid, w.allocate_oid());
  index.id = t->next_index;
  t->next_index = t->next_index.next();
  *position = t->indexes.size();
  t->indexes.push_back(std::move(index));
  return {};
}

Status add_check(CatalogWriter& w, TableDescriptor* t, const CheckDefinition& check) {
  CheckDescriptor d;
  d.expression_sql = check.expression_sql;
  d.validated = !check.not_valid;
  d.local = check.local;
  d.no_inherit = check.no_inherit;
  if (check.name.empty()) {
    d.name = choose_constraint_name(*t, w.data(), check.columns.size() == 1 ? check.columns[0] : "",
                                    "check");
  } else {
    if (constraint_exists(*t, check.name))
      return ddl_error(
          sqlstate::kDuplicateObject,
          "constraint \"" + check.name + "\" for relation \"" + t->name + "\" already exists");
    d.name = check.name;
  }
  ASSIGN_OR_RETURN(d.oid, w.allocate_oid());
  t->checks.push_back(std::move(d));
  return {};
}

namespace {

// The unique index of `parent` over exactly these columns; else a deferrable one.
const IndexDescriptor* key_over(const TableDescriptor& parent, std::vector<ColumnId> columns) {
  std::sort(columns.begin(), columns.end());
  const IndexDescriptor* deferrable = nullptr;
  for (const auto& i : parent.indexes) {
    if (!i.declared_unique() || i.partial() || i.state != SchemaState::kPublic) continue;
    std::vector<ColumnId> has;
    for (const auto& c : i.columns) has.push_back(c.column);
    std::sort(has.begin(), has.end());
    if (has != columns) continue;
    if (i.unique) return &i;
    deferrable = &i;
  }
  return deferrable;
}

Result<std::vector<ColumnId>> foreign_key_columns(const TableDescriptor& t,
                                                  const std::vector<std::string>& names) {
  std::vector<ColumnId> out;
  for (const auto& name : names) {
    const ColumnDescriptor* column = t.column(std::string_view(name));
    if (column == nullptr && is_system_column(name))
      return ddl_error(sqlstate::kFeatureNotSupported,
                       "system columns cannot be used in foreign keys");
    if (column == nullptr)
      return ddl_error(
          sqlstate::kUndefinedColumn,
          "column \"" + name + "\" referenced in foreign key constraint does not exist");
    out.push_back(column->id);
  }
  return out;
}

Status deferrable_parent(const std::string& key, const TableDescriptor& parent) {
  return failed_precondition("cannot use a deferrable " + key + " for referenced table \"" +
                             parent.name + "\"");
}

// Puts OIDs in the place of the names that the analysis had to leave in an expression of the new
// table `t` (sql/analyze/ddl/coming_relations.h).
Status number_new_relations(const CatalogData& data, const DdlContext& c, const TableDescriptor& t,
                            std::string* sql) {
  const std::vector<StoredName> names = scan_stored_names(*sql);
  for (auto name = names.rbegin(); name != names.rend(); ++name) {
    if (name->type != oid::kRegclass || name->literal == std::string_view::npos) continue;
    const std::string written(name->constant(*sql));
    if (written == "-" || written.find_first_not_of("0123456789") == std::string::npos) continue;
    std::string list = written;
    for (bool quoted = false; char& letter : list) {
      quoted ^= letter == '"';
      if (letter == '.' && !quoted) letter = ',';
    }
    const std::vector<std::string> parts = split_identifiers(list).value_or(std::vector{written});
    ObjectName relation;
    relation.name = parts.back();
    if (parts.size() > 1) relation.schema = parts[parts.size() - 2];
    const SequencePtr sequence = lookup_sequence(data, c, relation);
    const bool own = relation.name == t.name &&
                     (relation.schema.empty() || relation.schema == data.schema(t.schema)->name);
    if (!own && sequence == nullptr)
      return ddl_error(sqlstate::kUndefinedTable,
                       "relation \"" + display_name(relation) + "\" does not exist");
    sql->replace(name->literal + 1, written.size(), std::to_string(own ? t.oid : sequence->oid));
  }
  return {};
}

// Whether the name is taken and that is well: then the client was told.
Result<bool> relation_is_there(CatalogWriter& w, DdlContext& c, const SchemaDescriptor& schema,
                               const std::string& name, bool if_not_exists) {
  if (!w.data().relation_exists(schema.oid, name)) return false;
  const std::string there = "relation \"" + name + "\" already exists";
  if (!if_not_exists) return ddl_error(sqlstate::kDuplicateTable, there);
  notice(&c, there + ", skipping", sqlstate::kDuplicateTable);
  return true;
}
}  // namespace

Status add_foreign_key(CatalogWriter& w, DdlContext& c, TableDescriptor* t,
                       const ForeignKeyDefinition& key) {
  // The checks stand in the order of PostgreSQL's.
  if (!key.name.empty() && constraint_exists(*t, key.name))
    return ddl_error(sqlstate::kDuplicateObject, "constraint \"" + key.name + "\" for relation \"" +
                                                     t->name + "\" already exists");
  bool self =
      key.referenced.name == t->name &&
      (key.referenced.schema.empty() || lookup_table(w.data(), c, key.referenced) == nullptr ||
       lookup_table(w.data(), c, key.referenced)->oid == t->oid);
  TablePtr other;
  if (!self) {
    ASSIGN_OR_RETURN(other, require_table(w.data(), c, key.referenced));
  }
  const TableDescriptor& parent = self ? *t : *other;
  if (key.not_valid && t->partition_key && w.data().table(t->oid))
    return ddl_error(sqlstate::kWrongObjectType,
                     "cannot add NOT VALID foreign key on partitioned table \"" + t->name +
                         "\" referencing relation \"" + parent.name + "\"")
        .with_detail("This feature is not yet supported on partitioned tables.");
  RETURN_IF_ERROR(check_temporary_reference(w.data(), *t, parent));
  ForeignKeyDescriptor d;
  d.referenced_table = parent.oid;
  d.on_delete = key.on_delete;
  d.on_update = key.on_update;
  d.validated = !key.not_valid;
  d.deferrable = key.deferrable;
  d.match_full = key.match_full;
  ASSIGN_OR_RETURN(d.columns, foreign_key_columns(*t, key.columns));
  ASSIGN_OR_RETURN(const auto set_on_delete, foreign_key_columns(*t, key.set_on_delete));
  for (ColumnId id : set_on_delete) {
    if (std::ranges::count(d.columns, id) == 0)
      return ddl_error(sqlstate::kInvalidColumnReference,
                       "column \"" + t->column(id)->name +
                           "\" referenced in ON DELETE SET action must be part of foreign key");
    if (std::ranges::count(d.set_on_delete, id) == 0) d.set_on_delete.push_back(id);
  }
  ASSIGN_OR_RETURN(d.referenced_columns, foreign_key_columns(parent, key.referenced_columns));
  if (key.referenced_columns.empty()) {
    if (parent.primary_key() == nullptr)
      return ddl_error(sqlstate::kUndefinedObject,
                       "there is no primary key for referenced table \"" + parent.name + "\"");
    if (!parent.primary_key()->unique) return deferrable_parent("primary key", parent);
    for (const auto& k : parent.primary_key()->columns) d.referenced_columns.push_back(k.column);
  }
  const IndexDescriptor* index = key_over(parent, d.referenced_columns);
  if (index == nullptr)
    return ddl_error(sqlstate::kInvalidForeignKey,
                     "there is no unique constraint matching given keys for referenced table \"" +
                         parent.name + "\"");
  if (!index->unique) return deferrable_parent("unique constraint", parent);
  if (d.columns.size() != d.referenced_columns.size())
    return ddl_error(sqlstate::kInvalidForeignKey,
                     "number of referencing and referenced columns for foreign key disagree");
  d.referenced_index = index->id;
  d.name = key.name.empty() ? choose_constraint_name(*t, w.data(), joined(key.columns), "fkey")
                            : key.name;
  RETURN_IF_ERROR(check_foreign_key_types(*t, d, parent));
  ASSIGN_OR_RETURN(d.oid, w.allocate_oid());
  t->foreign_keys.push_back(std::move(d));
  auto refer = [&](TableDescriptor* p) {
    auto& list = p->referenced_by;
    auto at = std::lower_bound(list.begin(), list.end(), t->oid);
    if (at == list.end() || *at != t->oid) list.insert(at, t->oid);
  };
  if (self) {
    refer(t);
    return {};
  }
  TableDescriptor changed = *other;
  refer(&changed);
  return w.put(std::move(changed));
}

Status create_table(CatalogWriter& w, DdlContext& c, const CreateTable& s) {
  ASSIGN_OR_RETURN(const SchemaDescriptor* schema, creation_schema(w.data(), c, s.name));
  Status unused = check_type_name_free(w.data(), schema->oid, s.name.name);
  if (s.composite) RETURN_IF_ERROR(unused);
  ASSIGN_OR_RETURN(const bool there,
                   relation_is_there(w, c, *schema, s.name.name, s.if_not_exists));
  if (there) return {};
  if (!unused.ok())
    return std::move(unused).with_hint(
        "A relation has an associated type of the same name, so you must use a name that doesn't "
        "conflict with any existing type.");
  TableDescriptor t;
  t.composite = s.composite;
  t.schema = schema->oid;
  t.name = s.name.name;
  t.on_commit = s.on_commit;
  t.hints = s.hints;
  RETURN_IF_ERROR(choose_tablespace(w.data(), c, s, &t));
  ASSIGN_OR_RETURN(t.oid, w.allocate_oid());
  t.storage = TableId(t.oid);
  for (const auto& d : s.columns) RETURN_IF_ERROR(add_column(w, &t, d));
  if (s.of_type != 0) RETURN_IF_ERROR(set_table_type(w.data(), c, s.of_type, &t));
  // The primary index comes first: on the key, or on a hidden rowid.
  t.next_index = t.next_index.next();
  t.hidden_rowid = true;
  t.indexes.push_back(rowid_index());
  for (const auto& check : s.checks) RETURN_IF_ERROR(add_check(w, &t, check));
  for (bool primary : {true, false})
    for (const auto& k : s.keys)
      if (k.primary == primary) RETURN_IF_ERROR(add_index(w, c, &t, k));
  for (ColumnDescriptor& column : t.columns)
    RETURN_IF_ERROR(number_new_relations(w.data(), c, t, &column.default_sql));
  for (CheckDescriptor& check : t.checks)
    RETURN_IF_ERROR(number_new_relations(w.data(), c, t, &check.expression_sql));
  for (const auto& like : s.likes) RETURN_IF_ERROR(copy_like(w, like, &t));
  for (const auto& key : s.foreign_keys) RETURN_IF_ERROR(add_foreign_key(w, c, &t, key));
  RETURN_IF_ERROR(check_generated_columns(w, t));
  for (const TablePtr& parent : s.parents) RETURN_IF_ERROR(link_to_parent(w, parent->oid, &t));
  c.notices.insert(c.notices.end(), s.notices.begin(), s.notices.end());
  t.partition_key = s.partition_key;
  RETURN_IF_ERROR(settle_partitioned(w.data(), &t));
  RETURN_IF_ERROR(record_text_rules(w, &t));
  return w.put(std::move(t));
}

Status create_sequence(CatalogWriter& w, DdlContext& c, const CreateSequence& s) {
  ASSIGN_OR_RETURN(const SchemaDescriptor* schema, creation_schema(w.data(), c, s.name));
  ASSIGN_OR_RETURN(const bool there,
                   relation_is_there(w, c, *schema, s.name.name, s.if_not_exists));
  if (there) return {};
  ASSIGN_OR_RETURN(SequenceDescriptor d, describe_sequence(s.options, oid::kInt8));
  d.schema = schema->oid;
  d.name = s.name.name;
  RETURN_IF_ERROR(link_sequence(w.data(), c, s.options, &d));
  ASSIGN_OR_RETURN(d.oid, w.allocate_oid());
  return w.restart(d, s.options.restart.value_or(d.start));
}

Status alter_sequence(CatalogWriter& w, DdlContext& c, const AlterSequence& s) {
  SequencePtr old = lookup_sequence(w.data(), c, s.name);
  if (!old && lookup_table(w.data(), c, s.name))
    return ddl_error(sqlstate::kWrongObjectType, "\"" + s.name.name + "\" is not a sequence");
  if (!old) return no_relation(&c, s.name, s.if_exists);
  SequenceOptions o = s.options;
  if (!o.type) o.type = old->type;
  // A bound that was the old type's follows the type.
  const auto highest = [](Oid type) -> int64_t {
    return type == oid::kInt2 ? INT16_MAX : type == oid::kInt4 ? INT32_MAX : INT64_MAX;
  };
  if (*o.type != old->type) {
    if (!o.max && old->max == highest(old->type)) o.max = highest(*o.type);
    if (!o.min && old->min == -highest(old->type) - 1) o.min = -highest(*o.type) - 1;
  }
  if (!o.start) o.start = old->start;
  if (!o.increment) o.increment = old->increment;
  if (!o.min && !o.no_min) o.min = old->min;
  if (!o.max && !o.no_max) o.max = old->max;
  if (!o.cache) o.cache = old->cache;
  if (!o.cycle) o.cycle = old->cycle;
  if (!o.unlogged) o.unlogged = old->unlogged;
  ASSIGN_OR_RETURN(SequenceDescriptor d, describe_sequence(o, old->type));
  d.oid = old->oid;
  d.schema = old->schema;
  d.name = old->name;
  d.comment = old->comment;
  d.ownership = old->ownership;
  d.owner_table = o.owned_by_none ? 0 : old->owner_table;
  d.owner_column = o.owned_by_none ? 0 : old->owner_column;
  RETURN_IF_ERROR(link_sequence(w.data(), c, o, &d));
  if (o.restart || o.restart_at_start) return w.restart(d, o.restart.value_or(d.start));
  o.restart = c.sequence_value;  // PostgreSQL's messages call the current value so
  RETURN_IF_ERROR(describe_sequence(o, old->type));
  return w.put(std::move(d));
}

Status create_schema(CatalogWriter& w, DdlContext& c, const CreateSchema& s) {
  if (s.name.starts_with("pg_"))
    return ddl_error(sqlstate::kReservedName, "unacceptable schema name \"" + s.name + "\"")
        .with_detail("The prefix \"pg_\" is reserved for system schemas.");
  if (w.data().schema(c.database, s.name) != nullptr || is_system_schema(s.name)) {
    std::string message = "schema \"" + s.name + "\" already exists";
    if (!s.if_not_exists) return ddl_error(sqlstate::kDuplicateSchema, message);
    notice(&c, message + ", skipping", sqlstate::kDuplicateSchema);
    return {};
  }
  SchemaDescriptor d;
  d.database = c.database;
  d.ownership = new_ownership(w.data(), c.database, AclKind::kSchema, s.owner);
  d.name = s.name;
  ASSIGN_OR_RETURN(d.oid, w.allocate_oid());
  return w.put(std::move(d));
}

}  // namespace quorate::sql
