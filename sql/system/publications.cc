#include "sql/system/publications.h"

#include "sql/catalog/publication.h"
#include "values/functions/row_list.h"

namespace quorate::sql::system {
namespace {

Datum published_filter(const PublicationEntry* entry) {
  return entry == nullptr || entry->filter_sql.empty() ? null() : text(entry->filter_sql);
}

Datum published_numbers(const PublicationEntry* entry) {
  return entry == nullptr || entry->columns.empty() ? null() : int2vector(entry->columns);
}

Datum published_names(const TableDescriptor& table, const PublicationEntry* entry) {
  std::vector<Datum> names;
  for (const ColumnDescriptor& c : table.columns)
    if (!c.dropped && (entry == nullptr || entry->has_column(c.id))) names.push_back(text(c.name));
  return names.empty() ? null() : Array::of(oid::kName, std::move(names)).to_datum();
}

// Those whose names a subscriber sees.
std::vector<TablePtr> tables_sent_by(const CatalogSnapshot& catalog,
                                     const PublicationDescriptor& p) {
  std::vector<TablePtr> out = catalog.tables(p.parent);
  count_work(kItemWork * out.size());
  std::erase_if(out, [&](const TablePtr& t) { return published_as(catalog, p, t) != t; });
  return out;
}

void fill_publication(const Source& s, Rows* out) {
  for (const PublicationPtr& p : publications_in(s.catalog, s.database)) {
    const auto sends = [&](uint8_t action) { return flag((p->actions & action) != 0); };
    out->add({num(p->oid), text(p->name), num(p->ownership.owner), flag(p->all_tables),
              sends(publishes::kInsert), sends(publishes::kUpdate), sends(publishes::kDelete),
              sends(publishes::kTruncate), flag(p->via_root)});
  }
}

void fill_publication_rel(const Source& s, Rows* out) {
  for (const TablePtr& t : s.catalog.tables(s.database))
    for (const PublicationEntry& e : t->publications)
      out->add({num(e.oid), num(e.publication), num(t->oid), published_filter(&e),
                published_numbers(&e)});
}

void fill_publication_namespace(const Source& s, Rows* out) {
  for (const PublicationPtr& p : publications_in(s.catalog, s.database))
    for (const PublishedSchema& e : p->schemas) out->add({num(e.oid), num(p->oid), num(e.schema)});
}

void fill_publication_tables(const Source& s, Rows* out) {
  const CatalogView view(s.catalog, s.database, s.path(), s.eval);
  for (const PublicationPtr& p : publications_in(s.catalog, s.database)) {
    for (const TablePtr& t : tables_sent_by(s.catalog, *p)) {
      const PublicationEntry* entry = limits_in(*p, *t);
      const Datum filter = published_filter(entry);
      out->add(
          {text(p->name), text(view.schema_name(t->schema)), text(t->name),
           published_names(*t, entry),
           filter.is_null() ? filter : text(view.shown_expression(filter.as_bytes(), {t.get()}))});
    }
  }
}

constexpr SystemRelation kPublicationTables[] = {
    {kPgCatalog, kPublicationClass, "pg_publication", 'r',
     "oid oid!, pubname name!, pubowner oid!, puballtables bool!, pubinsert bool!, "
     "pubupdate bool!, pubdelete bool!, pubtruncate bool!, pubviaroot bool!",
     fill_publication},
    {kPgCatalog, kPublishedTableClass, "pg_publication_rel", 'r',
     "oid oid!, prpubid oid!, prrelid oid!, prqual pg_node_tree, prattrs int2vector",
     fill_publication_rel},
    {kPgCatalog, kPublishedSchemaClass, "pg_publication_namespace", 'r',
     "oid oid!, pnpubid oid!, pnnspid oid!", fill_publication_namespace},
    {kPgCatalog, 12013, "pg_publication_tables", 'v',
     "pubname name, schemaname name, tablename name, attnames _name, rowfilter text",
     fill_publication_tables},
};

constexpr OutColumn kPublishedColumns[] = {
    {"relid", oid::kOid}, {"attrs", oid::kInt2Vector}, {"qual", oid::kPgNodeTree}};

Result<std::unique_ptr<RowGenerator>> get_publication_tables(const CatalogReader& r, Args args) {
  const CatalogSnapshot& catalog = r.view().catalog();
  const PublicationPtr p = find_publication(catalog, r.view().database(), args[0].as_bytes());
  if (p == nullptr) return no_such_publication(args[0].as_bytes());
  Row values;
  for (const TablePtr& t : tables_sent_by(catalog, *p)) {
    const PublicationEntry* entry = limits_in(*p, *t);
    values.insert(values.end(), {num(t->oid), published_numbers(entry), published_filter(entry)});
  }
  return std::unique_ptr<RowGenerator>(
      std::make_unique<RowList>(std::move(values), std::size(kPublishedColumns)));
}

Result<Datum> get_identity_index(const CatalogReader& r, Args args) {
  const TablePtr table = r.view().catalog().table(oid_of(args[0]));
  const IndexDescriptor* index = table != nullptr ? replica_identity_index(*table) : nullptr;
  return index != nullptr ? num(index->oid) : null();
}

Result<Datum> is_publishable(const CatalogReader& r, Args args) {
  if (!r.view().relation(oid_of(args[0]))) return null();
  const TablePtr table = r.view().catalog().table(oid_of(args[0]));
  return flag(table != nullptr && unpublishable_kind(r.view().catalog(), *table).empty());
}

constexpr FunctionInfo kPublicationFunctions[] = {
    // clang-format off
    {.oid = 6119, .name = "pg_get_publication_tables", .result = oid::kRecord, .args = {oid::kText},
     .volatility = Volatility::kStable, .set_fn = call_with_catalog<get_publication_tables>, .columns = kPublishedColumns},
    catalog_function<get_identity_index>(6120, "pg_get_replica_identity_index", oid::kRegclass, {oid::kRegclass}),
    catalog_function<is_publishable>(6121, "pg_relation_is_publishable", oid::kBool, {oid::kRegclass}),
    // clang-format on
};

}  // namespace

std::span<const SystemRelation> publication_tables() { return kPublicationTables; }
std::span<const FunctionInfo> publication_functions() { return kPublicationFunctions; }

std::string publication_in_words(const CatalogReader& r, Oid object) {
  const CatalogView& view = r.view();
  for (const PublicationPtr& p : publications_in(view.catalog(), view.database())) {
    std::string whole = "publication " + p->name;
    if (p->oid == object) return whole;
    for (const PublishedSchema& s : p->schemas)
      if (s.oid == object)
        return fmt::format("publication of schema {} in {}", view.schema_name(s.schema), whole);
    for (const TablePtr& t : view.catalog().tables(view.database()))
      if (const PublicationEntry* entry = entry_in(*p, *t); entry && entry->oid == object)
        return fmt::format("publication of table {} in {}", r.name_of(oid::kRegclass, t->oid),
                           whole);
  }
  return "";
}

}  // namespace quorate::sql::system
