#include "sql/system/system_tables.h"

#include <algorithm>
#include <map>

#include "sql/catalog/database_catalog.h"
#include "sql/catalog/types.h"
#include "sql/system/access/access.h"
#include "sql/system/publications.h"
#include "sql/system/routines.h"
#include "sql/system/rows.h"
#include "sql/system/statistics_objects.h"
#include "sql/system/text_search.h"
#include "sql/system/usage_tables.h"

namespace quorate::sql {
namespace system {
namespace {

using TableRows = Result<std::vector<Row>>;

class DataTable final : public ShapedTable {
 public:
  DataTable(std::string_view schema, const SystemRelation& relation)
      : fill_(relation.fill),
        ask_(relation.ask),
        shows_catalog_(fill_ != nullptr && relation.fill_reads_catalog) {
    schema_ = schema;
    name_ = relation.name;
    oid_ = relation.oid;
    kind_ = relation.kind;
    read_columns(relation.columns);
  }

  bool shows_catalog() const override { return shows_catalog_; }
  bool shows_only_catalog() const override { return shows_catalog_ && ask_ == nullptr; }

  runtime::Task<TableRows> rows(SystemTableContext context) const override {
    Rows out(columns_.size());
    if (fill_ != nullptr) {
      const DatabaseCatalog shown(*context.catalog, DatabaseCatalog::kEveryDatabase);
      fill(source(context, shown), &out);
    }
    if (ask_ != nullptr && (context.cluster != nullptr || fill_ != nullptr)) {
      Status s = co_await ask_(context, &out);
      if (!s.ok()) co_return s;
    }
    co_return TableRows(out.take());
  }

 private:
  void fill(const Source& s, Rows* out) const {
    const std::vector<std::string> path = s.path();
    const CatalogTypeScope types(&s.catalog, s.database, path, &system_tables());
    fill_(s, out);
  }

  static Source source(const SystemTableContext& context, const CatalogSnapshot& catalog) {
    Source s{catalog, context.database, nullptr, context.eval, context.session};
    for (const DatabaseDescriptor* d : context.catalog->databases())
      if (d->oid == context.database) s.database_row = d;
    return s;
  }

  void read_columns(std::string_view text) {
    while (!text.empty()) {
      size_t comma = std::min(text.find(", "), text.size());
      std::string_view column = text.substr(0, comma);
      text.remove_prefix(std::min(comma + 2, text.size()));
      size_t space = column.find(' ');
      std::string_view type = column.substr(space + 1);
      bool required = type.ends_with('!');
      if (required) type.remove_suffix(1);
      Type resolved{oid::kVarchar, 7};
      if (type != "yesno") {
        const TypeInfo* info = find_type_by_name(type);
        CHECK_MSG(info != nullptr, type);
        resolved = Type{info->oid, -1};
      }
      columns_.push_back({column.substr(0, space), resolved});
      not_null_.push_back(required);
    }
  }

  Fill fill_;
  Ask ask_;
  bool shows_catalog_;
};

struct SchemaOid {
  std::string_view name;
  Oid oid;
};
constexpr SchemaOid kSchemas[] = {{"pg_catalog", kPgCatalog},
                                  {"information_schema", kInformationSchema},
                                  {"quorate", kQuorateSchema}};

class AllTables final : public SystemTables {
 public:
  AllTables() {
    std::vector<SystemRelation> relations;
    for (auto list : {relation_tables(),
                      constraint_tables(),
                      type_tables(),
                      routine_tables(),
                      server_tables(),
                      access_tables(),
                      policy_tables(),
                      information_schema_tables(),
                      access_information_tables(),
                      routine_information_tables(),
                      activity_tables(),
                      cluster_tables(),
                      slot_tables(),
                      job_tables(),
                      origin_tables(),
                      subscription_tables(),
                      tablespace_tables(),
                      class_member_tables(),
                      publication_tables(),
                      statistics_object_tables(),
                      usage_tables(),
                      information_usage_tables(),
                      search_tables(),
                      empty_tables()})
      relations.insert(relations.end(), list.begin(), list.end());
    std::ranges::sort(relations, {},
                      [](const SystemRelation& r) { return std::pair(r.schema, r.oid); });
    for (const SystemRelation& r : relations)
      tables_.push_back(std::make_unique<DataTable>(
          std::ranges::find(kSchemas, r.schema, &SchemaOid::oid)->name, r));
    for (const auto& t : tables_) {
      all_.push_back(t.get());
      shaped_.push_back(t.get());
      CHECK_MSG(by_name_.emplace(std::pair(t->schema(), t->name()), t.get()).second, t->name());
      CHECK_MSG(by_oid_.emplace(t->oid(), t.get()).second, t->name());
    }
  }
  const SystemTable* find(std::string_view schema, std::string_view name) const override {
    auto it = by_name_.find(std::pair(schema, name));
    return it == by_name_.end() ? nullptr : it->second;
  }
  std::span<const SystemTable* const> all() const override { return all_; }
  std::span<const ShapedTable* const> shaped() const { return shaped_; }
  const ShapedTable* find(Oid oid) const {
    auto it = by_oid_.find(oid);
    return it == by_oid_.end() ? nullptr : it->second;
  }

 private:
  std::vector<std::unique_ptr<DataTable>> tables_;
  std::vector<const SystemTable*> all_;
  std::vector<const ShapedTable*> shaped_;
  std::map<std::pair<std::string_view, std::string_view>, const ShapedTable*> by_name_;
  std::map<Oid, const ShapedTable*> by_oid_;
};

const AllTables& all_tables() {
  static const AllTables tables;
  return tables;
}

}  // namespace

std::span<const ShapedTable* const> shaped_tables() { return all_tables().shaped(); }
const ShapedTable* find_system_table(Oid oid) { return all_tables().find(oid); }

Oid system_schema_oid(std::string_view name) {
  for (const SchemaOid& s : kSchemas)
    if (s.name == name) return s.oid;
  return 0;
}

}  // namespace system

const SystemTables& system_tables() { return system::all_tables(); }

}  // namespace quorate::sql
