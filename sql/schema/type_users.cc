// The columns and types that hold values of a type.
#include <absl/strings/ascii.h>
#include <absl/strings/match.h>

#include "fmt/format.h"
#include "sql/analyze/query_walk.h"
#include "sql/analyze/stored_expr.h"
#include "sql/catalog/dependency_graph.h"
#include "sql/catalog/routine.h"
#include "sql/catalog/selected_fields.h"
#include "sql/schema/types.h"
#include "values/functions/text/quote.h"

namespace quorate::sql {
namespace {

// Input, output and comparison recurse over nested types.
constexpr size_t kTypeNestingMax = 32;

// These give the objects that define the types one level away.
std::set<Oid> types_inside(const CatalogData& data, Oid object) {
  std::set<Oid> out;
  const auto add = [&out](Oid member) {
    if (is_user_type(member)) out.insert(defining_object(member));
  };
  if (const TablePtr t = data.table(object))
    for (const ColumnDescriptor& c : t->columns)
      if (!c.dropped) add(c.type.oid);
  if (const TypePtr t = object_as<TypeDescriptor>(data.object(object))) add(t->base.oid);
  return out;
}

std::set<Oid> types_around(const CatalogData& data, Oid object) {
  std::set<Oid> out;
  for (const Oid outer : data.referrers(object))
    if (types_inside(data, outer).contains(object)) out.insert(outer);
  return out;
}

// The objects that define a type and the types around it, or inside it.
struct NestedTypes {
  enum Direction { kAround, kInside };
  std::set<Oid> objects;
  size_t levels = 0;

  NestedTypes(const CatalogData& data, Oid type, Direction direction) {
    for (std::set<Oid> level{defining_object(type)}; !level.empty() && levels <= kTypeNestingMax;
         ++levels) {
      objects.insert(level.begin(), level.end());
      for (Oid object : std::exchange(level, {}))
        level.merge(direction == kAround ? types_around(data, object) : types_inside(data, object));
    }
  }
  bool contains(Oid type) const {
    return is_user_type(type) && objects.contains(defining_object(type));
  }
};

struct StoredColumn {
  TablePtr table;
  uint32_t at = 0;
  std::string name() const { return table->name + "." + table->columns[at].name; }
};

std::vector<StoredColumn> columns_holding(const CatalogData& data, Oid type) {
  const NestedTypes around(data, type, NestedTypes::kAround);
  std::vector<StoredColumn> out;
  for (const Oid object : around.objects) {
    const TablePtr t = data.table(object);
    for (uint32_t i = 0; t && !t->view && !t->composite && i < t->columns.size(); ++i)
      if (!t->columns[i].dropped && around.contains(t->columns[i].type.oid)) out.push_back({t, i});
  }
  return out;
}

Status type_is_stored(const std::string& name, const StoredColumn& column) {
  return ddl_error(
      sqlstate::kFeatureNotSupported,
      fmt::format("cannot alter type \"{}\" because column \"{}\" uses it", name, column.name()));
}

bool returns_any_of(const RoutineDescriptor& routine, const NestedTypes& types) {
  return types.contains(routine.result) ||
         std::ranges::any_of(routine.parameters, [&](const RoutineParameter& p) {
           return p.is_output() && types.contains(p.type);
         });
}

// Whether the text gets a value that holds one of the types from a column, a call or a cast.
bool takes_any_of(const CatalogData& data, const ViewDefinition& names, const NestedTypes& types) {
  const auto gives = [&](const std::pair<Oid, ColumnId>& used) {
    if (const RoutinePtr routine = find_routine(data, used.first))
      return returns_any_of(*routine, types);
    const TablePtr table = data.table(used.first);
    const ColumnDescriptor* const column = table ? table->column(used.second) : nullptr;
    return column != nullptr && types.contains(column->type.oid);
  };
  return std::ranges::any_of(names.dependencies, gives) ||
         std::ranges::any_of(names.constants,
                             [&](const auto& c) { return types.contains(c.second.type); });
}

// Whether a stored text may select the field by its name.
bool field_is_named(const CatalogData& data, const TableDescriptor& row,
                    const ColumnDescriptor& field) {
  const NestedTypes around(data, row_type_of(row.oid), NestedTypes::kAround);
  // A text follows the columns of a table that it reads, but no field of a row that is a value.
  const auto selects = [&](const ViewDefinition& names,
                           const RoutineDescriptor* routine = nullptr) {
    if (!std::ranges::binary_search(names.dependencies, std::pair(row.oid, field.id))) return false;
    const auto is_row = [&](const auto& source) { return source.second.oid == row.oid; };
    const auto brings_row = [&](const RoutineParameter& p) {
      return p.is_input() && around.contains(p.type);
    };
    return std::ranges::none_of(names.sources, is_row) || takes_any_of(data, names, around) ||
           (routine != nullptr && std::ranges::any_of(routine->parameters, brings_row)) ||
           absl::StrContains(absl::AsciiStrToLower(routine != nullptr ? routine->body : names.sql),
                             absl::AsciiStrToLower(")." + quoted_identifier(field.name)));
  };
  // A text reaches the field through the type, those around it, and objects that use any of them.
  std::vector<Oid> reached{row.oid};
  std::set<Oid> seen{row.oid};
  for (size_t i = 0; i < reached.size(); ++i) {
    for (const Oid oid : data.referrers(reached[i])) {
      const TablePtr t = data.table(oid);
      const ObjectPtr object = data.object(oid);
      if (t && t->query() && selects(*t->query())) return true;
      if (const RoutinePtr r = find_routine(data, oid);
          r && r->bound && selects(r->bound->names, r.get()))
        return true;
      for (size_t n = 0; t && n < t->row_security.policies.size(); ++n)
        for (const ViewDefinition* names : t->row_security.policies[n].conditions())
          if (selects(*names)) return true;
      if ((t && selected_fields(data, *t).contains({row.oid, field.id})) ||
          (object && selected_fields(data, object).contains({row.oid, field.id})))
        return true;
      if ((object || types_inside(data, oid).contains(reached[i])) && seen.insert(oid).second)
        reached.push_back(oid);
    }
  }
  return false;
}

// Whether a stored text may hold a constant of the type.
bool type_is_in_expression(const CatalogData& data, Oid database, Oid type) {
  const NestedTypes around(data, type, NestedTypes::kAround);
  const auto holds_constant = [&](const Dependency& d) {
    if (!around.contains(d.on) || d.dependent.kind == ObjectPart::Kind::kColumn) return false;
    if (d.dependent.kind != ObjectPart::Kind::kWhole || data.table(d.dependent.object)) return true;
    if (const RoutinePtr r = find_routine(data, d.dependent.object); r && r->bound)
      return std::ranges::any_of(r->bound->names.constants, [&](const auto& c) {
        return around.contains(c.second.type) && !c.second.text.empty();
      });
    const TypePtr domain = type_descriptor(data, d.dependent.object);
    return domain && !domain->default_sql.empty();
  };
  return std::ranges::any_of(around.objects, [&](Oid object) {
    return std::ranges::any_of(dependencies_on(data, database, object), holds_constant);
  });
}

}  // namespace

std::vector<Oid> tables_to_prove(const CatalogData& data, const AlterType& s) {
  using Action = AlterType::Action;
  std::vector<Oid> out;
  if (is_composite(s.type) && data.table(defining_object(s.type)))
    out.push_back(defining_object(s.type));
  if (s.action == Action::kSetNotNull || s.action == Action::kValidateCheck ||
      (s.action == Action::kAddCheck && !s.lenient))
    for (const StoredColumn& column : columns_holding(data, s.type))
      out.push_back(column.table->oid);
  return out;
}

Result<Change> prove_domain(CatalogWriter& w, DdlContext& c, const TypeDescriptor& domain,
                            const CheckDescriptor* check) {
  Change out;
  for (const StoredColumn& column : columns_holding(w.data(), domain.oid)) {
    const ColumnDescriptor& d = column.table->columns[column.at];
    for (Oid type = d.type.oid; type != domain.oid;
         type = type_descriptor(w.data(), type)->base.oid)
      if (!is_domain(type)) return type_is_stored(domain.name, column);
    ASSIGN_OR_RETURN(
        const ExprPtr e,
        bind_stored(check != nullptr ? check->expression_sql : "value IS DISTINCT FROM NULL",
                    domain_row(domain.base, domain.parent), w.snapshot()));
    visit_expr(*e, [&](Expr& x, uint32_t) {
      if (x.kind == ExprKind::kColumn) x.index = column.at;
    });
    auto job = std::make_shared<BackfillJob>();
    job->from = job->to = column.table;
    job->schema = w.data().schema(column.table->schema)->name;
    job->eval = c.eval;
    ASSIGN_OR_RETURN(job->checks.emplace_back().second, compile_over_row(*e));
    job->violation =
        ddl_error(check != nullptr ? sqlstate::kCheckViolation : sqlstate::kNotNullViolation,
                  fmt::format(
                      "column \"{}\" of table \"{}\" contains {}", d.name, column.table->name,
                      check != nullptr ? "values that violate the new constraint" : "null values"))
            .with_table(job->schema, column.table->name)
            .with_column(d.name);
    out.jobs.push_back(std::move(job));
  }
  return out;
}

Status check_member_type(const CatalogData& data, Oid container, Oid member) {
  if (!is_user_type(member)) return {};
  if (is_system_row_type(member))
    return unimplemented("a column or domain with the row type of a system relation");
  if (name_of_type(data, member).schema == 0)
    return ddl_error(sqlstate::kUndefinedObject, "the type was dropped concurrently");
  const NestedTypes inside(data, member, NestedTypes::kInside);
  if (inside.contains(container))
    return ddl_error(sqlstate::kInvalidTableDefinition, "composite type " + format_type(container) +
                                                            " cannot be made a member of itself");
  if (inside.levels + NestedTypes(data, container, NestedTypes::kAround).levels <= kTypeNestingMax)
    return {};
  return ddl_error(sqlstate::kProgramLimitExceeded,
                   fmt::format("types can be nested at most {} deep", kTypeNestingMax));
}

Status check_row_type_change(const CatalogData& data, Oid database,
                             const TableDescriptor& changed) {
  const TableDescriptor& old = *data.table(changed.oid);
  const Oid type = row_type_of(old.oid);
  for (const ColumnDescriptor& now : changed.columns) {
    const ColumnDescriptor* before = old.column(now.id);
    const bool reshaped = before != nullptr
                              ? before->type != now.type || before->dropped != now.dropped
                              : !now.default_sql.empty();
    if (!now.dropped && reshaped) RETURN_IF_ERROR(check_member_type(data, type, now.type.oid));
    if (const auto stored = reshaped ? columns_holding(data, type) : std::vector<StoredColumn>();
        !stored.empty())
      return old.composite
                 ? type_is_stored(old.name, stored[0])
                 : ddl_error(
                       sqlstate::kFeatureNotSupported,
                       fmt::format(
                           "cannot alter table \"{}\" because column \"{}\" uses its row type",
                           old.name, stored[0].name()));
    if (before == nullptr || (!reshaped && before->name == now.name)) continue;
    if (field_is_named(data, old, *before) ||
        (reshaped && type_is_in_expression(data, database, type)))
      return unimplemented(
          "changing a field of a row type that a view or a stored expression uses");
  }
  return {};
}

}  // namespace quorate::sql
