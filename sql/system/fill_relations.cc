// pg_class, pg_attribute and the other tables and views that list relations.
#include <cmath>

#include "sql/catalog/index_method.h"
#include "sql/catalog/inheritance.h"
#include "sql/catalog/pages.h"
#include "sql/catalog/tablespace.h"
#include "sql/catalog/temporary_schema.h"
#include "sql/system/access/access.h"
#include "sql/system/catalog_view.h"
#include "sql/system/collations.h"
#include "sql/system/column_statistics.h"
#include "sql/system/comments.h"
#include "sql/system/definitions.h"
#include "sql/system/hints.h"
#include "sql/system/partitions.h"
#include "sql/system/rows.h"
#include "sql/system/session_lists.h"
#include "sql/system/views.h"
#include "values/functions/text/quote.h"
#include "values/types/text/text_encoding.h"

namespace quorate::sql::system {
namespace {

CatalogView view_of(const Source& s) { return CatalogView(s.catalog, s.database); }

void fill_namespace(const Source& s, Rows* out) {
  out->add({num(99), text("pg_toast"), num(kSuperuser), null()});
  for (const SchemaName& n : view_of(s).schemas()) {
    const Ownership o = ownership_of(s.catalog, n.oid);
    out->add({num(n.oid), text(n.name), num(o.owner), acl_datum(s.catalog, o.acl)});
  }
}

void fill_database(const Source& s, Rows* out) {
  for (const DatabaseDescriptor* d : s.catalog.databases()) {
    const bool icu = !d->locale.icu_locale.empty();
    out->add({num(d->oid), text(d->name), num(d->ownership.owner),
              num(d->sql_ascii ? kSqlAsciiNumber : kUtf8Number), letter(icu ? 'i' : 'c'),
              flag(d->is_template()), flag(d->allow_connections), num(d->connection_limit), num(0),
              num(0), num(tablespace_of_database(s.catalog, d->oid)), text(d->collate()),
              text(d->ctype()), icu ? text(d->locale.icu_locale) : null(),
              d->locale.version.empty() ? null() : text(d->locale.version),
              acl_datum(s.catalog, d->ownership.acl)});
  }
}

// --- pg_class ---

struct ClassFacts {
  Oid am = 0;
  double tuples = 0;
  bool has_index = false, triggers = false, row_security = false, forces_row_security = false;
  size_t columns = 0, checks = 0;
  char replica_identity = 'n';
};

ClassFacts class_facts(const Relation& r) {
  ClassFacts f;
  if (r.index != nullptr) {
    f.am = method_oid(index_method(*r.index));
    f.columns = r.index->columns.size() + r.index->included.size();
  } else if (r.table && (r.table->view || r.table->composite)) {
    f.tuples = -1;
    f.columns = r.table->columns.size();
  } else if (r.table) {
    f.am = r.table->partition_key ? 0 : kHeapAm;
    f.tuples = -1;  // never counted
    f.columns = r.table->columns.size();
    f.checks = r.table->checks.size();
    f.has_index = std::any_of(r.table->indexes.begin(), r.table->indexes.end(),
                              [](const IndexDescriptor& i) { return i.oid != 0; });
    f.row_security = r.table->row_security.enabled;
    f.forces_row_security = r.table->row_security.forced;
    f.triggers = !r.table->triggers.empty() || !r.table->foreign_keys.empty() ||
                 !r.table->referenced_by.empty();
    f.replica_identity = static_cast<char>(r.table->hints.replica_identity);
  } else if (r.sequence) {
    f.columns = 3;
    f.tuples = 1;
  } else {
    f.columns = r.system->columns().size();
    if (r.kind == 'r') {
      f.am = kHeapAm;
      f.tuples = -1;
    }
  }
  return f;
}

Oid own_tablespace(const Relation& r) {
  return r.index != nullptr ? r.index->tablespace : r.table ? r.table->tablespace : 0;
}

Datum own_tablespace_name(const Source& s, const Relation& r) {
  const TablespacePtr t = find_tablespace(s.catalog, own_tablespace(r));
  return t ? text(t->name) : null();
}

// A table has at least one page even without statistics, because it may have rows.
int64_t estimated_pages(const Relation& r, const TableStatistics* known) {
  if (!r.table || r.index != nullptr || r.table->view || r.table->composite ||
      r.table->partition_key)
    return 0;
  double bytes = 0;
  for (size_t i = 0; known != nullptr && i < known->columns.size(); ++i)
    bytes += known->rows * known->columns[i].width;
  return static_cast<int64_t>(std::clamp<double>(std::ceil(bytes / kPageBytes), 1, INT32_MAX));
}

// Of a system relation. None for Quorate's own, which pg_dump would take for changed.
std::optional<Acl> catalog_acl(const Relation& r) {
  if (r.schema == kQuorateSchema) return std::nullopt;
  Acl acl = default_acl(AclKind::kTable, kPostgresRole);
  for (const Grant& grant : system_securable("pg_catalog", r.name).acl()) add_grant(&acl, grant);
  return acl;
}

// pg_dump saves the privileges of catalogs where they differ from these.
void fill_init_privs(const Source& s, Rows* out) {
  for (const Relation& r : view_of(s).relations())
    if (r.system != nullptr && r.schema == kPgCatalog)
      out->add({num(r.oid), num(kRelationClass), num(0), letter('i'),
                acl_datum(s.catalog, catalog_acl(r))});
}

void fill_class(const Source& s, Rows* out) {
  for (const Relation& r : view_of(s).relations()) {
    ClassFacts f = class_facts(r);
    const bool has_all_rows = r.table && (r.index == nullptr || !r.index->partial());
    const StatisticsPtr known = has_all_rows ? statistics_of(s, *r.table) : nullptr;
    if (known != nullptr) f.tuples = static_cast<float>(known->rows);
    out->add({num(r.oid),
              text(r.name),
              num(r.schema),
              num(r.system || (r.table && r.index == nullptr) ? row_type_of(r.oid) : 0),
              num(r.table && r.index == nullptr ? r.table->of_type : 0),
              num(ownership_of(r).owner),
              num(f.am),
              num(r.kind == 'v' || r.system != nullptr || relkind(r) != r.kind ? 0 : r.oid),
              num(own_tablespace(r)),
              num(estimated_pages(r, known.get())),
              real(f.tuples),
              num(0),
              num(0),
              flag(f.has_index),
              flag(false),
              letter(persistence_of(s.catalog, r)),
              letter(relkind(r)),
              num(static_cast<int64_t>(f.columns)),
              num(static_cast<int64_t>(f.checks)),
              flag(r.kind == 'v' || r.kind == 'm'),  // a view is a rule
              flag(f.triggers),
              flag(r.table && (!r.table->partitions.empty() ||
                               (r.index == nullptr && !r.table->children.empty()))),
              flag(f.row_security),
              flag(f.forces_row_security),
              flag(r.kind != 'm' || r.table->populated),
              letter(f.replica_identity),
              flag(partition_parent(r) != 0),
              num(0),
              num(0),
              num(0),
              acl_datum(s.catalog, r.system != nullptr ? catalog_acl(r) : ownership_of(r).acl),
              relation_options(r),
              partition_bound(s, r)});
  }
}

// --- pg_attribute ---

struct Attribute {
  Oid relation = 0;
  std::string_view name;
  Type type;
  int64_t number = 0;
  bool not_null = false, has_default = false, dropped = false, has_missing = false;
  Identity identity = Identity::kNone;
  std::string_view collation = {};
  bool generated = false;
  Datum acl = null();
  ColumnHints hints = {};
  int inherited = 0;  // from how many parents
  bool local = true;
};

void add_attribute(const Source& s, const Attribute& a, Rows* out) {
  const TypeInfo* t = find_type(a.type.oid);
  const bool is_array = t != nullptr && t->is_array();
  out->add({num(a.relation),
            text(a.name),
            num(a.dropped ? 0 : a.type.oid),
            num(a.dropped ? 0 : a.hints.statistics),
            num(t != nullptr ? t->len : -1),
            num(a.number),
            num(is_array ? 1 : 0),
            num(-1),
            num(a.type.typmod),
            flag(t != nullptr && t->by_value),
            letter(t != nullptr ? t->align : 'i'),
            letter(a.hints.storage != 0 ? static_cast<char>(a.hints.storage)
                   : t != nullptr       ? t->storage
                                        : 'x'),
            no_letter(),
            flag(a.not_null),
            flag(a.has_default || a.generated),
            flag(a.has_missing),
            a.identity == Identity::kNone ? no_letter() : letter(static_cast<char>(a.identity)),
            a.generated ? letter('s') : no_letter(),
            flag(a.dropped),
            flag(a.local),
            num(a.inherited),
            num(collation_of(s.catalog, a.type.oid, a.collation)),
            a.acl,
            parameter_array(a.hints.parameters),
            null(),
            null()});
}

std::string dropped_name(ColumnId id) {
  return "........pg.dropped." + std::to_string(id) + "........";
}

void table_attributes(const Source& s, const Relation& r, Rows* out) {
  for (const ColumnDescriptor& c : r.table->columns) {
    const std::string name = c.dropped ? dropped_name(c.id) : c.name;
    add_attribute(s,
                  {r.oid, name, c.type, c.id, c.not_null && !c.dropped,
                   !c.default_sql.empty() && !c.dropped && c.identity == Identity::kNone, c.dropped,
                   !c.missing_sql.empty(), c.identity, c.collation, !c.generated_sql.empty(),
                   c.acl.empty() || c.dropped ? null() : acl_datum(s.catalog, c.acl), c.hints,
                   c.dropped                    ? 0
                   : r.table->partition_of != 0 ? 1
                                                : parents_with_column(s.catalog, *r.table, c.name),
                   c.dropped || (c.local && r.table->partition_of == 0)},
                  out);
  }
}

// Has the type that PostgreSQL stores for the operator class.
Attribute class_attribute(const Relation& r, const IndexColumn& key, int64_t number) {
  const ColumnDescriptor* c = r.table->column(key.column);
  const Oid type = stored_as(c != nullptr ? c->type.oid : key.type.oid);
  const IndexClass& own = *class_of(*r.table, key);
  Oid stored = own.method == IndexMethod::kHash ? oid::kInt4 : own.key_type;
  if (stored == oid::kAnyElement) stored = element_type(type);
  Attribute out{r.oid, c != nullptr && key.name.empty() ? c->name : key.name, Type{stored, -1},
                number};
  if (stored == 0) out.type = c != nullptr ? c->type : key.type;
  out.hints.parameters = key.class_options;
  return out;
}

void index_attributes(const Source& s, const Relation& r, Rows* out) {
  int64_t number = 0;
  const auto of_column = [&](ColumnId id, const std::string& former_name) {
    const ColumnDescriptor& c = *r.table->column(id);
    Attribute a{r.oid, former_name.empty() ? c.name : former_name, c.type, ++number};
    a.collation = c.collation;
    return a;
  };
  for (const IndexColumn& key : r.index->columns) {
    if (key.column == kRowidColumn) continue;
    Attribute a = index_method(*r.index) != IndexMethod::kBtree ? class_attribute(r, key, ++number)
                  : key.column == 0 ? Attribute{r.oid, key.name, key.type, ++number}
                                    : of_column(key.column, key.name);
    if (!key.collation.empty() && type_info(a.type.oid).collation != 0) a.collation = key.collation;
    const auto& targets = r.index->hints.statistics;
    if (const auto set = targets.find(static_cast<uint32_t>(number)); set != targets.end())
      a.hints.statistics = set->second;
    add_attribute(s, a, out);
  }
  for (ColumnId id : r.index->included) add_attribute(s, of_column(id, ""), out);
}

void fill_attribute(const Source& s, Rows* out) {
  for (const Relation& r : view_of(s).relations()) {
    if (r.index != nullptr) {
      index_attributes(s, r, out);
    } else if (r.table) {
      table_attributes(s, r, out);
    } else if (r.sequence) {
      add_attribute(s, {r.oid, "last_value", {oid::kInt8, -1}, 1, true}, out);
      add_attribute(s, {r.oid, "log_cnt", {oid::kInt8, -1}, 2, true}, out);
      add_attribute(s, {r.oid, "is_called", {oid::kBool, -1}, 3, true}, out);
    } else {
      const auto columns = r.system->columns();
      for (size_t i = 0; i < columns.size(); ++i)
        add_attribute(s,
                      {r.oid, columns[i].name, columns[i].type, static_cast<int64_t>(i) + 1,
                       r.system->not_null(i)},
                      out);
    }
  }
}

// --- views over them ---

void fill_pg_tables(const Source& s, Rows* out) {
  const CatalogView view = view_of(s);
  for (const Relation& r : view.relations()) {
    if (r.kind != 'r') continue;
    const ClassFacts f = class_facts(r);
    out->add({text(view.schema_name(r.schema)), text(r.name),
              text(role_name(s.catalog, ownership_of(r).owner)), own_tablespace_name(s, r),
              flag(f.has_index), flag(false), flag(f.triggers), flag(f.row_security)});
  }
}

void fill_pg_views(const Source& s, Rows* out) {
  const CatalogView view(s.catalog, s.database, s.path(), s.eval);
  for (const Relation& r : view.relations())
    if (r.kind == 'v')
      out->add({text(view.schema_name(r.schema)), text(r.name),
                text(role_name(s.catalog, ownership_of(r).owner)), view_definition(view, r)});
}

void fill_pg_matviews(const Source& s, Rows* out) {
  const CatalogView view(s.catalog, s.database, s.path(), s.eval);
  for (const Relation& r : view.own_relations())
    if (r.kind == 'm')
      out->add({text(view.schema_name(r.schema)), text(r.name),
                text(role_name(s.catalog, ownership_of(r).owner)), own_tablespace_name(s, r),
                flag(r.table->indexes.size() > 1), flag(r.table->populated),
                view_definition(view, r)});
}

void fill_indexes(const Source& s, Rows* out) {
  const CatalogView view(s.catalog, s.database, s.path(), s.eval);
  for (const Relation& r : view.own_relations()) {
    if (r.index == nullptr) continue;
    const std::string_view schema = view.schema_name(r.schema);
    const std::string table = quoted_identifier(schema) + "." + quoted_identifier(r.table->name);
    out->add({text(schema), text(r.table->name), text(r.name), own_tablespace_name(s, r),
              text(index_definition(view, *r.table, *r.index, table))});
  }
}

void fill_sequence(const Source& s, Rows* out) {
  for (const SequencePtr& q : s.catalog.sequences(s.database))
    out->add({num(q->oid), num(q->type), num(q->start), num(q->increment), num(q->max), num(q->min),
              num(q->cache), flag(q->cycle)});
}

runtime::Task<Status> fill_pg_sequences(SystemTableContext context, Rows* out) {
  const CatalogSnapshot& catalog = *context.catalog;
  const std::vector<SequencePtr> sequences = catalog.sequences(context.database);
  for (const SequencePtr& q : sequences) {
    Datum last;
    if (context.session != nullptr) {
      CO_ASSIGN_OR_RETURN(last, co_await context.session->last_value(q));
    }
    out->add({text(catalog.schema(q->schema)->name), text(q->name),
              text(role_name(catalog, q->ownership.owner)), num(q->type), num(q->start),
              num(q->min), num(q->max), num(q->increment), flag(q->cycle), num(q->cache), last});
  }
  co_return Status();
}

constexpr SystemRelation kRelationTables[] = {
    {kPgCatalog, 2615, "pg_namespace", 'r',
     "oid oid!, nspname name!, nspowner oid!, nspacl _aclitem", fill_namespace},
    {kPgCatalog, 1262, "pg_database", 'r',
     "oid oid!, datname name!, datdba oid!, encoding int4!, datlocprovider char!, "
     "datistemplate bool!, datallowconn bool!, datconnlimit int4!, datfrozenxid xid!, "
     "datminmxid xid!, dattablespace oid!, datcollate text!, datctype text!, "
     "daticulocale text, datcollversion text, datacl _aclitem",
     fill_database},
    {kPgCatalog, 1259, "pg_class", 'r',
     "oid oid!, relname name!, relnamespace oid!, reltype oid!, reloftype oid!, "
     "relowner oid!, relam oid!, relfilenode oid!, reltablespace oid!, relpages int4!, "
     "reltuples float4!, relallvisible int4!, reltoastrelid oid!, relhasindex bool!, "
     "relisshared bool!, relpersistence char!, relkind char!, relnatts int2!, "
     "relchecks int2!, relhasrules bool!, relhastriggers bool!, relhassubclass bool!, "
     "relrowsecurity bool!, relforcerowsecurity bool!, relispopulated bool!, "
     "relreplident char!, relispartition bool!, relrewrite oid!, relfrozenxid xid!, "
     "relminmxid xid!, relacl _aclitem, reloptions _text, relpartbound pg_node_tree",
     fill_class},
    {kPgCatalog, 1249, "pg_attribute", 'r',
     "attrelid oid!, attname name!, atttypid oid!, attstattarget int4!, attlen int2!, "
     "attnum int2!, attndims int4!, attcacheoff int4!, atttypmod int4!, attbyval bool!, "
     "attalign char!, attstorage char!, attcompression char!, attnotnull bool!, "
     "atthasdef bool!, atthasmissing bool!, attidentity char!, attgenerated char!, "
     "attisdropped bool!, attislocal bool!, attinhcount int4!, attcollation oid!, "
     "attacl _aclitem, attoptions _text, attfdwoptions _text, attmissingval text",
     fill_attribute},
    {kPgCatalog, 12007, "pg_tables", 'v',
     "schemaname name, tablename name, tableowner name, tablespace name, hasindexes bool, "
     "hasrules bool, hastriggers bool, rowsecurity bool",
     fill_pg_tables},
    {kPgCatalog, 12006, "pg_views", 'v',
     "schemaname name, viewname name, viewowner name, definition text", fill_pg_views},
    {kPgCatalog, 12008, "pg_matviews", 'v',
     "schemaname name, matviewname name, matviewowner name, tablespace name, "
     "hasindexes bool, ispopulated bool, definition text",
     fill_pg_matviews},
    {kPgCatalog, 12011, "pg_stats", 'v',
     "schemaname name, tablename name, attname name, inherited bool, null_frac float4, "
     "avg_width int4, n_distinct float4, most_common_vals text, most_common_freqs _float4, "
     "histogram_bounds text, correlation float4, most_common_elems text, "
     "most_common_elem_freqs _float4, elem_count_histogram _float4",
     fill_pg_stats},
    {kPgCatalog, 2618, "pg_rewrite", 'r',
     "oid oid!, rulename name!, ev_class oid!, ev_type char!, ev_enabled char!, "
     "is_instead bool!, ev_qual pg_node_tree!, ev_action pg_node_tree!",
     fill_rewrite},
    {kPgCatalog, 3394, "pg_init_privs", 'r',
     "objoid oid!, classoid oid!, objsubid int4!, privtype char!, initprivs _aclitem!",
     fill_init_privs},
    {kPgCatalog, 2609, "pg_description", 'r',
     "objoid oid!, classoid oid!, objsubid int4!, description text!", fill_description,
     add_large_object_comments},
    {kPgCatalog, 2396, "pg_shdescription", 'r', "objoid oid!, classoid oid!, description text!",
     fill_shared_description},
    {kPgCatalog, 12009, "pg_indexes", 'v',
     "schemaname name, tablename name, indexname name, tablespace name, indexdef text",
     fill_indexes},
    {kPgCatalog, 2611, "pg_inherits", 'r',
     "inhrelid oid!, inhparent oid!, inhseqno int4!, inhdetachpending bool!", fill_inherits},
    {kPgCatalog, 3350, "pg_partitioned_table", 'r',
     "partrelid oid!, partstrat char!, partnatts int2!, partdefid oid!, "
     "partattrs int2vector!, partclass oidvector!, partcollation oidvector!, "
     "partexprs pg_node_tree",
     fill_partitioned_table},
    {kPgCatalog, 2224, "pg_sequence", 'r',
     "seqrelid oid!, seqtypid oid!, seqstart int8!, seqincrement int8!, seqmax int8!, "
     "seqmin int8!, seqcache int8!, seqcycle bool!",
     fill_sequence},
    {kPgCatalog, 12010, "pg_sequences", 'v',
     "schemaname name, sequencename name, sequenceowner name, data_type regtype, "
     "start_value int8, min_value int8, max_value int8, increment_by int8, cycle bool, "
     "cache_size int8, last_value int8",
     nullptr, fill_pg_sequences},
};

}  // namespace

std::span<const SystemRelation> relation_tables() { return kRelationTables; }

}  // namespace quorate::sql::system
