#include "sql/schema/statistics_objects.h"

#include "sql/catalog/temporary_schema.h"
#include "sql/schema/access/access.h"

namespace quorate::sql {
namespace {

constexpr int32_t kStatisticsTargetMax = 10000;

bool has_statistics(const TableDescriptor& t, const std::string& name) {
  return std::ranges::count(t.hints.statistics, name, &StatisticsHint::name) > 0;
}

TablePtr table_of_statistics(const CatalogData& data, const SchemaDescriptor* schema,
                             const std::string& name) {
  if (schema == nullptr) return nullptr;
  for (const TablePtr& t : data.tables(schema->database))
    if (t->schema == schema->oid && has_statistics(*t, name)) return t;
  return nullptr;
}

Status create_statistics(CatalogWriter& w, DdlContext& c, const ChangeStatistics& s) {
  const CatalogData& data = w.data();
  const ObjectName& name = s.names[0];
  const TablePtr now = data.table(s.table->oid);
  if (now == nullptr || encode(now->columns) != encode(s.table->columns))
    return changed_since_analysis();
  RETURN_IF_ERROR(rights_in(data, c).require_owner(data, now->oid));
  RETURN_IF_ERROR(rights_in(data, c).require(data, now->schema, privilege::kCreate));
  if (!name.schema.empty() &&
      resolve_schema_name(c.search_path, name.schema) != data.schema(now->schema)->name)
    return unimplemented("a statistics object outside the schema of its table");
  if (Status unused = check_statistics_name_free(data, now->schema, name.name); !unused.ok()) {
    if (!s.may_skip) return unused;
    notice(&c, unused.message() + ", skipping", sqlstate::kDuplicateObject);
    return {};
  }
  TableDescriptor t = *now;
  StatisticsHint& made = t.hints.statistics.emplace_back(s.values);
  made.name = name.name;
  ASSIGN_OR_RETURN(made.oid, w.allocate_oid());
  return w.put(std::move(t));
}

Status alter_statistics(CatalogWriter& w, DdlContext& c, const ChangeStatistics& s,
                        const std::string& name, TableDescriptor t) {
  using Kind = ChangeStatistics::Kind;
  if (!rights_in(w.data(), c).acts_as(t.ownership.owner))
    return denied("must be owner of statistics object " + name);
  const auto found = std::ranges::find(t.hints.statistics, name, &StatisticsHint::name);
  if (s.kind == Kind::kDrop) {
    t.hints.statistics.erase(found);
  } else if (s.kind == Kind::kRename) {
    RETURN_IF_ERROR(check_statistics_name_free(w.data(), t.schema, s.values.name));
    found->name = s.values.name;
  } else if (s.kind == Kind::kComment) {
    found->comment = s.values.comment;
  } else if (s.kind == Kind::kTarget) {
    ASSIGN_OR_RETURN(found->target, statistics_target(c, s.values.target));
  } else if (s.owner != t.ownership.owner) {
    return unimplemented("a statistics object with another owner than its table");
  }
  return w.put(std::move(t));
}

}  // namespace

Result<int32_t> statistics_target(DdlContext& c, int32_t wanted) {
  if (wanted < -1)
    return invalid_argument("statistics target " + std::to_string(wanted) + " is too low");
  if (wanted > kStatisticsTargetMax)
    notice(&c, "lowering statistics target to " + std::to_string(kStatisticsTargetMax),
           sqlstate::kInvalidParameterValue);
  return std::min(wanted, kStatisticsTargetMax);
}

Status check_statistics_name_free(const CatalogData& data, Oid schema, const std::string& name) {
  if (table_of_statistics(data, data.schema(schema), name) == nullptr) return {};
  return ddl_error(sqlstate::kDuplicateObject, "statistics object \"" + name + "\" already exists");
}

Status change_statistics(CatalogWriter& w, DdlContext& c, const ChangeStatistics& s) {
  if (s.kind == ChangeStatistics::Kind::kCreate) return create_statistics(w, c, s);
  for (const ObjectName& name : s.names) {
    std::vector<std::string> path = c.search_path;
    if (!name.schema.empty()) path = {std::string(resolve_schema_name(c.search_path, name.schema))};
    TablePtr table;
    for (const std::string& schema : path)
      if (table == nullptr)
        table = table_of_statistics(w.data(), w.data().schema(c.database, schema), name.name);
    if (table != nullptr) {
      RETURN_IF_ERROR(alter_statistics(w, c, s, name.name, *table));
      continue;
    }
    const std::string message = fmt::format("statistics object \"{}{}{}\" does not exist",
                                            name.schema, name.schema.empty() ? "" : ".", name.name);
    if (!s.may_skip) return ddl_error(sqlstate::kUndefinedObject, message);
    notice(&c, message + ", skipping");
  }
  return {};
}

Status copy_statistics(CatalogWriter& w, const LikeSource& like, TableDescriptor* t) {
  for (StatisticsHint copy : like.table->hints.statistics) {
    for (auto* ids : {&copy.columns, &copy.columns_read})
      for (ColumnId& id : *ids) id = t->column(std::string_view(like.table->column(id)->name))->id;
    std::string keys;
    for (const ColumnId id : copy.columns) keys += t->column(id)->name + "_";
    for (size_t i = 0; i < copy.expressions.size(); ++i) keys += "expr_";
    keys.pop_back();
    copy.name = make_object_name(t->name, keys, "stat");
    for (int n = 1; has_statistics(*t, copy.name) ||
                    !check_statistics_name_free(w.data(), t->schema, copy.name).ok();
         ++n)
      copy.name = make_object_name(t->name, keys, "stat" + std::to_string(n));
    if (!like.comments) copy.comment.clear();
    copy.target = -1;
    ASSIGN_OR_RETURN(copy.oid, w.allocate_oid());
    t->hints.statistics.push_back(std::move(copy));
  }
  return {};
}

}  // namespace quorate::sql
