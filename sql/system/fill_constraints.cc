// pg_index, pg_constraint, pg_attrdef and pg_depend.

#include "sql/catalog/extent_index.h"
#include "sql/catalog/index_method.h"
#include "sql/catalog/inheritance.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/publication.h"
#include "sql/catalog/role.h"
#include "sql/catalog/stored_names.h"
#include "sql/system/access/access.h"
#include "sql/system/catalog_reader.h"
#include "sql/system/catalog_view.h"
#include "sql/system/collations.h"
#include "sql/system/publications.h"
#include "sql/system/routines.h"
#include "sql/system/rows.h"
#include "sql/system/user_types.h"
#include "sql/system/views.h"
#include "values/types/btree_classes.h"

namespace quorate::sql::system {
namespace {

std::vector<ColumnId> columns_of(const IndexDescriptor& index) {
  std::vector<ColumnId> out;
  for (const IndexColumn& c : index.columns) out.push_back(c.column);
  return out;
}

Oid type_of(const TableDescriptor& table, ColumnId id) {
  const ColumnDescriptor* c = table.column(id);
  return c != nullptr ? c->type.oid : 0;
}

void add_index(const Source& s, const TableDescriptor& t, const IndexDescriptor& index, Rows* out) {
  std::vector<Oid> collations, classes;
  std::vector<int> options;
  std::string expressions;
  for (const IndexColumn& c : index.columns) {
    if (c.column == 0) expressions += (expressions.empty() ? "" : ", ") + c.expression_sql;
    const Oid type = c.column == 0 ? c.type.oid : type_of(t, c.column);
    const BtreeClass* cls =
        c.operator_class != 0 ? find_btree_class(c.operator_class) : btree_class_of(type);
    const ColumnDescriptor* column = t.column(c.column);
    const bool own = c.collation.empty() && column != nullptr;
    collations.push_back(collation_of(s.catalog, type, own ? column->collation : c.collation));
    if (const IndexClass* other = class_of(t, c))
      classes.push_back(other->oid);
    else
      classes.push_back(cls != nullptr ? cls->oid : c.operator_class);
    options.push_back((c.descending ? 1 : 0) | (c.nulls_first ? 2 : 0));
  }
  const bool usable = index.state == SchemaState::kPublic;
  const auto columns = static_cast<int64_t>(index.columns.size());
  std::vector<ColumnId> all = columns_of(index);
  all.insert(all.end(), index.included.begin(), index.included.end());
  out->add({num(index.oid),
            num(t.oid),
            num(static_cast<int64_t>(all.size())),
            num(columns),
            flag(index.declared_unique()),
            flag(index.nulls_not_distinct),
            flag(index.primary),
            flag(index.excludes()),
            flag(index.deferrable == Deferrable::kNo),
            flag(index.hints.clustered),
            flag(usable),
            flag(false),
            flag(index.state != SchemaState::kDropping),
            flag(true),
            flag(index.hints.replica_identity),
            int2vector(all),
            oidvector(collations),
            oidvector(classes),
            int2vector(options),
            expressions.empty() ? null() : text(expressions),
            index.partial() ? text(index.predicate_sql) : null()});
}

void fill_index(const Source& s, Rows* out) {
  for (const TablePtr& t : s.catalog.tables(s.database))
    for (const IndexDescriptor& i : t->indexes)
      if (i.oid != 0) add_index(s, *t, i, out);
}

// --- pg_constraint ---

struct Constraint {
  Oid oid = 0;
  std::string_view name;
  char type = 'c';
  bool validated = true, no_inherit = false;
  const TableDescriptor* table = nullptr;
  Oid index = 0;
  const ForeignKeyDescriptor* key = nullptr;
  std::vector<ColumnId> columns;
  std::string_view expression;
  const TypeDescriptor* domain = nullptr;  // instead of `table`
  Oid parent = 0;
  int inherited = 0;  // from how many parents
  bool local = true;
};

Oid index_oid(const Source& s, const ForeignKeyDescriptor& key) {
  TablePtr target = s.catalog.table(key.referenced_table);
  if (!target) return 0;
  for (const IndexDescriptor& i : target->indexes)
    if (i.id == key.referenced_index) return i.oid;
  return 0;
}

Datum equality_operators(const TableDescriptor& table, const ForeignKeyDescriptor& key) {
  std::vector<Oid> operators;
  for (ColumnId c : key.columns) {
    const BtreeClass* cls = btree_class_of(type_of(table, c));
    operators.push_back(cls != nullptr ? cls->equal : 0);
  }
  return number_array(oid::kOid, operators);
}

Datum exclusion_operators(const Constraint& c) {
  std::vector<Oid> operators;
  for (const IndexColumn& key :
       std::ranges::find(c.table->indexes, c.index, &IndexDescriptor::oid)->columns)
    operators.push_back(exclusion_operator(*c.table, key)->oid);
  return number_array(oid::kOid, operators);
}

void add_constraint(const Constraint& c, Rows* out, const TriggerDescriptor* trigger = nullptr) {
  const ForeignKeyDescriptor* k = c.key;
  Deferrable deferrable = k != nullptr ? k->deferrable : Deferrable::kNo;
  if (c.type == 'p' || c.type == 'u' || c.type == 'x')
    deferrable = std::ranges::find(c.table->indexes, c.index, &IndexDescriptor::oid)->deferrable;
  const Datum operators = k != nullptr ? equality_operators(*c.table, *k) : null();
  out->add(
      {num(c.oid),
       text(c.name),
       num(c.domain != nullptr ? c.domain->parent : c.table->schema),
       letter(c.type),
       flag(trigger ? trigger->deferrable : deferrable != Deferrable::kNo),
       flag(trigger ? trigger->initially_deferred : deferrable == Deferrable::kInitiallyDeferred),
       flag(c.validated),
       num(c.domain != nullptr ? 0 : c.table->oid),
       num(c.domain != nullptr ? c.domain->oid : 0),
       num(c.index),
       num(c.parent),
       num(k != nullptr ? k->referenced_table : 0),
       letter(k != nullptr ? static_cast<char>(k->on_update) : ' '),
       letter(k != nullptr ? static_cast<char>(k->on_delete) : ' '),
       letter(k != nullptr ? (k->match_full ? 'f' : 's') : ' '),
       flag(c.local),
       num(c.inherited),
       flag(c.no_inherit),
       c.columns.empty() ? null() : number_array(oid::kInt2, c.columns),
       k != nullptr ? number_array(oid::kInt2, k->referenced_columns) : null(),
       operators,
       operators,
       operators,
       k != nullptr && !k->set_on_delete.empty() ? number_array(oid::kInt2, k->set_on_delete)
                                                 : null(),
       c.type == 'x' ? exclusion_operators(c) : null(),
       c.expression.empty() ? null() : text(c.expression)});
}

void note_inheritance(const Source& s, Constraint* c) {
  const TablePtr parent = s.catalog.table(c->table->partition_of);
  if (c->key != nullptr) {
    c->parent = c->key->parent;
    c->no_inherit = !c->table->partition_key;
  } else if (parent && c->index != 0) {
    const Oid above = std::ranges::find(c->table->indexes, c->index, &IndexDescriptor::oid)->parent;
    for (const IndexDescriptor& i : parent->indexes)
      if (i.constraint && i.oid == above) c->parent = above;
  }
  c->inherited =
      c->parent != 0 || (c->type == 'c' && is_inherited_check(s.catalog, *c->table, c->name));
  c->local = c->inherited == 0;
  c->no_inherit &= c->local;
  if (c->type != 'c' || parent) return;
  const CheckDescriptor& check = *check_named(*c->table, c->name);
  c->inherited = parents_with_check(s.catalog, *c->table, c->name);
  c->local = check.local;
  c->no_inherit = check.no_inherit;
}

// Every constraint of the database, by table: checks, keys, foreign keys.
std::vector<Constraint> constraints(const Source& s, const TableDescriptor& t) {
  std::vector<Constraint> out;
  for (const CheckDescriptor& c : t.checks)
    out.push_back({c.oid, c.name, 'c', c.validated, false, &t, 0, nullptr,
                   check_columns(t, c.expression_sql), c.expression_sql});
  for (const IndexDescriptor& i : t.indexes)
    if (i.constraint && i.oid != 0)
      out.push_back({i.oid,
                     i.name,
                     i.primary      ? 'p'
                     : i.excludes() ? 'x'
                                    : 'u',
                     true,
                     true,
                     &t,
                     i.oid,
                     nullptr,
                     columns_of(i),
                     {}});
  for (const ForeignKeyDescriptor& k : t.foreign_keys)
    out.push_back({k.oid, k.name, 'f', k.validated, true, &t, index_oid(s, k), &k, k.columns, {}});
  for (Constraint& c : out) note_inheritance(s, &c);
  return out;
}

void fill_constraint(const Source& s, Rows* out) {
  for (const TablePtr& t : s.catalog.tables(s.database))
    for (const TriggerDescriptor& g : t->triggers)
      if (g.constraint)
        add_constraint({g.oid, g.name, 't', true, true, t.get(), 0, nullptr, {}, {}}, out, &g);
  for (const TablePtr& t : s.catalog.tables(s.database))
    for (const Constraint& c : constraints(s, *t)) add_constraint(c, out);
  for (const TypePtr& t : enums_and_domains(s.catalog, s.database))
    for (const CheckDescriptor& c : t->checks)
      add_constraint({c.oid,
                      c.name,
                      'c',
                      c.validated,
                      false,
                      nullptr,
                      0,
                      nullptr,
                      {},
                      c.expression_sql,
                      t.get()},
                     out);
}

// --- pg_attrdef ---

bool has_default(const ColumnDescriptor& c) {
  if (!c.generated_sql.empty()) return true;
  return !c.dropped && !c.default_sql.empty() && c.identity == Identity::kNone;
}

void fill_attrdef(const Source& s, Rows* out) {
  for (const TablePtr& t : s.catalog.tables(s.database))
    for (const ColumnDescriptor& c : t->columns)
      if (has_default(c))
        out->add({num(default_oid(t->oid, c.id)), num(t->oid), num(c.id),
                  text(c.generated_sql.empty() ? c.default_sql : c.generated_sql)});
}

// --- pg_depend ---

struct Object {
  Oid cls = 0, oid = 0;
  int64_t sub = 0;
};

void add_dependency(Object dependent, Object on, char type, Rows* out) {
  out->add({num(dependent.cls), num(dependent.oid), num(dependent.sub), num(on.cls), num(on.oid),
            num(on.sub), letter(type)});
}

// On the relations that a descriptor's expression holds by OID: nextval('16385'::regclass).
void expression_dependencies(const Source& s, const TableDescriptor& t, Object self,
                             std::string_view sql, Rows* out) {
  for (Oid on : stored_references(sql)) {
    // CREATE TABLE can't name its own table. With this row, pg_dump adds the part afterwards.
    if (on == t.oid && self.cls != kRelationClass)
      add_dependency(self, {kTypeClass, row_type_of(t.oid)}, 'n', out);
    if (s.catalog.table(on) || s.catalog.sequence(on) || s.catalog.table_of_part(on))
      add_dependency(self, {kRelationClass, on}, 'n', out);
  }
}

void constraint_dependencies(const Constraint& c, Rows* out) {
  const Object self{kConstraintClass, c.oid};
  if (c.parent != 0) add_dependency(self, {kConstraintClass, c.parent}, 'P', out);
  for (ColumnId column : c.columns)
    add_dependency(self, {kRelationClass, c.table->oid, column}, 'a', out);
  if (c.type == 'p' || c.type == 'u' || c.type == 'x')
    add_dependency({kRelationClass, c.index}, self, 'i', out);
  if (c.type == 'f') {
    for (ColumnId column : c.key->referenced_columns)
      add_dependency(self, {kRelationClass, c.key->referenced_table, column}, 'n', out);
    if (c.index != 0) add_dependency(self, {kRelationClass, c.index}, 'n', out);
  }
}

// pg_dump orders the copies after what they are copies of.
void partition_dependencies(const TableDescriptor& t, Rows* out) {
  add_dependency({kRelationClass, t.oid}, {kRelationClass, t.partition_of}, 'a', out);
  for (const IndexDescriptor& i : t.indexes)
    if (i.parent != 0)
      add_dependency({kRelationClass, i.oid}, {kRelationClass, i.parent}, 'P', out);
}

void trigger_dependencies(const TableDescriptor& t, const TriggerDescriptor& g, Rows* out) {
  const Object self{kTriggerClass, g.oid};
  add_dependency(self, {kRelationClass, t.oid}, 'a', out);
  if (g.referenced_table != 0) add_dependency(self, {kRelationClass, g.referenced_table}, 'a', out);
  if (g.parent != 0) add_dependency(self, {kTriggerClass, g.parent}, 'P', out);
  for (const auto* columns : {&g.columns, &g.when_columns})
    for (const uint32_t column : *columns)
      add_dependency(self, {kRelationClass, t.oid, column}, 'n', out);
}

void publication_dependencies(const Source& s, Rows* out) {
  for (const TablePtr& t : s.catalog.tables(s.database)) {
    for (const PublicationEntry& e : t->publications) {
      const Object self{kPublishedTableClass, e.oid};
      add_dependency(self, {kPublicationClass, e.publication}, 'a', out);
      add_dependency(self, {kRelationClass, t->oid}, 'a', out);
      for (const auto* columns : {&e.filter_columns, &e.columns})
        for (const ColumnId column : *columns)
          add_dependency(self, {kRelationClass, t->oid, column}, 'n', out);
    }
  }
  for (const PublicationPtr& p : publications_in(s.catalog, s.database)) {
    for (const PublishedSchema& e : p->schemas) {
      add_dependency({kPublishedSchemaClass, e.oid}, {kPublicationClass, p->oid}, 'a', out);
      add_dependency({kPublishedSchemaClass, e.oid}, {kNamespaceClass, e.schema}, 'a', out);
    }
  }
}

void default_acl_dependencies(const Source& s, Rows* out) {
  constexpr Oid kDefaultAclClass = 826;
  for (const RolePtr& r : all_roles(s.catalog))
    for (const DefaultAcl& d : r->default_acls)
      if (d.database == s.database && d.schema != 0 && d.applies(s.catalog))
        add_dependency({kDefaultAclClass, d.oid}, {kNamespaceClass, d.schema}, 'a', out);
}

void fill_depend(const Source& s, Rows* out) {
  add_extension_members(s, out);
  add_type_dependencies(s, out);
  add_class_members(s, out);
  publication_dependencies(s, out);
  default_acl_dependencies(s, out);
  for (const TablePtr& t : s.catalog.tables(s.database)) {
    const Object table{kRelationClass, t->oid};
    add_dependency(table, {kNamespaceClass, t->schema}, 'n', out);
    if (t->partition_of != 0) partition_dependencies(*t, out);
    for (const Oid parent : t->parents)
      add_dependency({kRelationClass, t->oid}, {kRelationClass, parent}, 'n', out);
    if (t->query()) add_view_dependencies(s, *t, out);
    add_policy_dependencies(s, *t, out);
    for (const TriggerDescriptor& g : t->triggers) trigger_dependencies(*t, g, out);
    for (const ColumnDescriptor& c : t->columns) {
      if (!has_default(c)) continue;
      const Object self{kAttrdefClass, default_oid(t->oid, c.id)};
      add_dependency(self, {kRelationClass, t->oid, c.id}, 'a', out);
      expression_dependencies(s, *t, self, c.default_sql, out);
      expression_dependencies(s, *t, {kRelationClass, t->oid, c.id}, c.generated_sql, out);
    }
    for (const CheckDescriptor& c : t->checks)
      expression_dependencies(s, *t, {kConstraintClass, c.oid}, c.expression_sql, out);
    for (const Constraint& c : constraints(s, *t)) constraint_dependencies(c, out);
    for (const IndexDescriptor& i : t->indexes)
      if (i.oid != 0 && !i.constraint)
        for (const IndexColumn& c : i.columns)
          add_dependency({kRelationClass, i.oid}, {kRelationClass, t->oid, c.column}, 'a', out);
  }
  for (const SequencePtr& q : s.catalog.sequences(s.database)) {
    add_dependency({kRelationClass, q->oid}, {kNamespaceClass, q->schema}, 'n', out);
    TablePtr owner = q->owner_table != 0 ? s.catalog.table(q->owner_table) : nullptr;
    if (!owner) continue;
    const ColumnDescriptor* c = owner->column(q->owner_column);
    const bool identity = c != nullptr && c->identity != Identity::kNone;
    add_dependency({kRelationClass, q->oid}, {kRelationClass, owner->oid, q->owner_column},
                   identity ? 'i' : 'a', out);
  }
}

constexpr SystemRelation kConstraintTables[] = {
    {kPgCatalog, 2610, "pg_index", 'r',
     "indexrelid oid!, indrelid oid!, indnatts int2!, indnkeyatts int2!, "
     "indisunique bool!, indnullsnotdistinct bool!, indisprimary bool!, "
     "indisexclusion bool!, indimmediate bool!, indisclustered bool!, indisvalid bool!, "
     "indcheckxmin bool!, indisready bool!, indislive bool!, indisreplident bool!, "
     "indkey int2vector!, indcollation oidvector!, indclass oidvector!, "
     "indoption int2vector!, indexprs pg_node_tree, indpred pg_node_tree",
     fill_index},
    {kPgCatalog, 2606, "pg_constraint", 'r',
     "oid oid!, conname name!, connamespace oid!, contype char!, condeferrable bool!, "
     "condeferred bool!, convalidated bool!, conrelid oid!, contypid oid!, conindid oid!, "
     "conparentid oid!, confrelid oid!, confupdtype char!, confdeltype char!, "
     "confmatchtype char!, conislocal bool!, coninhcount int4!, connoinherit bool!, "
     "conkey _int2, confkey _int2, conpfeqop _oid, conppeqop _oid, conffeqop _oid, "
     "confdelsetcols _int2, conexclop _oid, conbin pg_node_tree",
     fill_constraint},
    {kPgCatalog, 2604, "pg_attrdef", 'r',
     "oid oid!, adrelid oid!, adnum int2!, adbin pg_node_tree!", fill_attrdef},
    {kPgCatalog, 2608, "pg_depend", 'r',
     "classid oid!, objid oid!, objsubid int4!, refclassid oid!, refobjid oid!, "
     "refobjsubid int4!, deptype char!",
     fill_depend},
};

}  // namespace

std::span<const SystemRelation> constraint_tables() { return kConstraintTables; }

}  // namespace quorate::sql::system
