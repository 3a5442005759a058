// References to columns, rows and parameters, and to their fields and elements.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/normal/printer.h"
#include "sql/parse/spans.h"
#include "values/functions/text/quote.h"

namespace quorate::sql::normal {
namespace {

std::span<const Visible> visible_in(const Level& level) {
  return std::span(level.visible).subspan(level.first_visible);
}

// `name`: with or without its schema.
const Visible* find_source(const Printer& p, NodeSpan name) {
  const std::string table = string_of(name.back()),
                    schema = name.size() > 1 ? string_of(name[name.size() - 2]) : "";
  for (const Level* level = p.level; level != nullptr; level = level->parent)
    for (const Visible& v : visible_in(*level))
      if (v.name == table && (schema.empty() || schema == v.source->schema)) return &v;
  return nullptr;
}

std::string qualifier(const Printer& p, const Source& source) {
  ++source.level->references;
  return source.is_unnamed_join() || !p.level->qualifies ? "" : source.mark + ".";
}

std::optional<Term> system_column(Printer& p, const Source& source, const std::string& name) {
  constexpr std::pair<std::string_view, Oid> kColumns[] = {
      {"ctid", oid::kTid}, {"tableoid", oid::kOid}, {"xmin", oid::kXid},
      {"xmax", oid::kXid}, {"cmin", oid::kCid},     {"cmax", oid::kCid}};
  for (const auto& [known, type] : kColumns)
    if (known == name && source.kind == Source::Kind::kTable)
      return Term{.shape = Shape::kColumn,
                  .type = Type{type},
                  .text = qualifier(p, source) + name,
                  .name = name};
  return std::nullopt;
}

Term column_of(Printer& p, Source& source, const std::string& name) {
  if (Column* c = source.find(name)) return column_reference(p, c);
  if (std::optional<Term> t = system_column(p, source, name)) return std::move(*t);
  throw Unprintable();
}

Outputs all_columns(Printer& p, const Visible& v) {
  Outputs out;
  for (Column& c : v.source->columns)
    if (!c.written.empty() && (c.merged() || !v.only_merged))
      out.push_back({column_reference(p, &c), c.written});
  return out;
}

Term whole_row(Printer& p, const Visible& v) {
  // The stored text of a table's own expression does not follow the table's name.
  insist(!v.only_merged && (p.level->qualifies || !p.route.to_stored));
  Source& source = *v.source;
  if (!is_row_type(source.row.oid)) return column_reference(p, source.columns.data());
  ++source.level->references;
  RowFields fields;
  for (const Column& c : source.columns) fields.push_back({c.own, c.type});
  p.charge(fields.size() * sizeof(RowField));
  return {.shape = Shape::kWholeRow,
          .type = source.row,
          .text = source.mark + ".*",
          .fields = std::make_shared<const RowFields>(std::move(fields)),
          .source = &source};
}

}  // namespace

Term field(Printer& p, const Term& row, const std::string& name) {
  if (row.shape == Shape::kWholeRow) return column_of(p, *row.source, name);
  const auto fields = row_fields(row);
  insist(fields && std::ranges::count(*fields, name, &RowField::name) == 1);
  p.charge(row.text.size());
  const bool chained =
      !p.route.to_stored && (row.shape == Shape::kField || row.shape == Shape::kSubscript);
  return {Shape::kField, std::ranges::find(*fields, name, &RowField::name)->type,
          (chained ? row.text : in_parentheses(row.text)) + "." + quoted_identifier(name)};
}

namespace {

Term subscripted(Printer& p, const Term& whole, NodeSpan steps) {
  Type type = base_type(whole.type);
  const bool keyed = type_info(type.oid).element == 0;
  const bool slice =
      std::ranges::any_of(steps, [](const Node* n) { return n->a_indices->is_slice; });
  const auto index = [&](const Node* n) -> std::string {
    if (n == nullptr) return "";
    Term t = expression(p, n);
    return (keyed ? p.make.typed(std::move(t)) : p.make.coerced(std::move(t), oid::kInt4)).quiet();
  };
  const bool bare = whole.shape == Shape::kColumn || whole.shape == Shape::kField;
  std::string text = bare ? whole.text : in_parentheses(whole.text);
  for (const Node* n : steps) {
    const PgQuery__AIndices& step = *n->a_indices;
    text += "[";
    if (slice) text += step.is_slice ? index(step.lidx) + ":" : "1:";
    text += index(step.uidx) + "]";
  }
  if (keyed && type.oid != oid::kJsonb) type = Type{oid::kText};
  if (!keyed && !slice)
    type.oid = is_user_array(type.oid) ? element_type(type.oid) : type_info(type.oid).element;
  return {Shape::kSubscript, type, std::move(text)};
}

bool names_parameter(const Printer& p, const PgQuery__ColumnRef& ref) {
  return p.routine != nullptr && p.routine->bound &&
         p.routine->bound->parameters.contains(ref.location);
}

std::vector<RoutineParameter> inputs_of(const RoutineDescriptor& routine) {
  std::vector<RoutineParameter> inputs = routine.parameters;
  std::erase_if(inputs, [](const RoutineParameter& one) { return !one.is_input(); });
  return inputs;
}

// [routine.]parameter[.field]
Term named_parameter(Printer& p, NodeSpan name) {
  const std::vector<RoutineParameter> inputs = inputs_of(*p.routine);
  const auto position = [&](const Node* n) -> size_t {
    return std::ranges::find(inputs, string_of(n), &RoutineParameter::name) - inputs.begin();
  };
  if (name.size() > 1 && string_of(name[0]) == p.routine->bound->routine &&
      position(name[1]) < inputs.size())
    name = name.subspan(1);
  Term t = parameter(p, position(name[0]) + 1);
  for (const Node* step : name.subspan(1)) t = field(p, t, string_of(step));
  return t;
}

Outputs all_fields(Printer& p, const Term& row, int32_t location) {
  if (row.shape == Shape::kWholeRow) return all_columns(p, {row.source, ""});
  const auto fields = row_fields(row);
  insist(fields != nullptr);
  Outputs out;
  for (const RowField& f : std::span(*fields).first(fields_then(p, location, fields->size())))
    out.push_back({field(p, row, f.name), f.name});
  return out;
}

// A name without a table must not meet another column on its way out of sub-queries.
std::string uncaptured_name(const Level* from, const Column& column) {
  for (; from != column.source->level; from = from->parent)
    for (const Source& s : from->sources)
      insist(std::ranges::count(s.columns, column.shown, &Column::shown) == 0);
  return quoted_identifier(column.shown);
}

}  // namespace

Column* find_column(const Level& level, const std::string& name) {
  for (const Visible& v : visible_in(level))
    if (Column* c = v.columns ? v.source->find(name) : nullptr) return c;
  return nullptr;
}

Term column_reference(Printer& p, Column* column) {
  p.charge(sizeof(Term));
  while (column->source->is_unnamed_join() && column->same != nullptr) column = column->same;
  if (column->mark.empty())
    column->mark = p.layout.later([column] { return quoted_identifier(column->shown); });
  std::string text = qualifier(p, *column->source) + column->mark;
  if (column->source->is_unnamed_join() && column->source->level != p.level)
    text = p.layout.later([from = p.level, column] { return uncaptured_name(from, *column); });
  return {.shape = Shape::kColumn,
          .type = column->type,
          .text = std::move(text),
          .fields = column->fields,
          .column = column};
}

Term reference(Printer& p, const PgQuery__ColumnRef& ref) {
  const NodeSpan parts(ref.fields, ref.n_fields);
  const std::string last = string_of(parts.back());  // empty: *
  if (names_parameter(p, ref)) return named_parameter(p, parts.first(parts.size() - last.empty()));
  const bool alone = parts.size() == 1;
  for (const Level* level = p.level; alone && level != nullptr; level = level->parent) {
    if (Column* c = find_column(*level, last)) return column_reference(p, c);
    for (const Visible& v : visible_in(*level))
      if (std::optional<Term> t = system_column(p, *v.source, last)) return std::move(*t);
  }
  const Visible* v = find_source(p, alone ? parts : parts.first(parts.size() - 1));
  insist(v != nullptr);
  return alone || last.empty() ? whole_row(p, *v) : column_of(p, *v->source, last);
}

Term parameter(Printer& p, size_t number) {
  insist(p.routine != nullptr);
  const std::vector<RoutineParameter> inputs = inputs_of(*p.routine);
  insist(number >= 1 && number <= inputs.size());
  const RoutineParameter& input = inputs[number - 1];
  if (input.name.empty()) return {Shape::kClosed, Type{input.type}, fmt::format("${}", number)};
  const auto text = [from = p.level, routine = p.routine, name = quoted_identifier(input.name)] {
    bool beside_columns = false;
    for (const Level* level = from; level != nullptr; level = level->parent) {
      insist(!level->shown_names.contains(routine->name));
      beside_columns |= level->combines || !level->sources.empty();
    }
    return beside_columns ? quoted_identifier(routine->name) + "." + name : name;
  };
  return {Shape::kClosed, Type{input.type}, p.layout.later(text)};
}

Term selection(Printer& p, const PgQuery__AIndirection& x) {
  Term t = expression(p, x.arg);
  for (NodeSpan steps(x.indirection, x.n_indirection); !steps.empty();) {
    size_t n = 0;
    while (n < steps.size() && steps[n]->node_case == PG_QUERY__NODE__NODE_A_INDICES) ++n;
    t = n > 0 ? subscripted(p, t, steps.first(n)) : field(p, t, string_of(steps[0]));
    steps = steps.subspan(std::max<size_t>(n, 1));
  }
  return t;
}

size_t fields_then(const Printer& p, int32_t location, size_t now) {
  return p.route.names != nullptr ? bound_field_count(*p.route.names, location, now) : now;
}

Outputs spread(Printer& p, const Node* n) {
  if (!is_star(*n)) return {{expression(p, n), figure_column_name(n)}};
  if (n->node_case == PG_QUERY__NODE__NODE_A_INDIRECTION) {
    PgQuery__AIndirection row = *n->a_indirection;
    --row.n_indirection;
    return all_fields(p, selection(p, row), first_location(row.arg));
  }
  const PgQuery__ColumnRef& ref = *n->column_ref;
  if (names_parameter(p, ref)) return all_fields(p, reference(p, ref), ref.location);
  if (ref.n_fields > 1) {
    const Visible* v = find_source(p, {ref.fields, ref.n_fields - 1});
    insist(v != nullptr);
    return all_columns(p, *v);
  }
  Outputs out;
  for (const Visible& v : visible_in(*p.level))
    if (v.columns) std::ranges::move(all_columns(p, v), std::back_inserter(out));
  return out;
}

Terms spread_all(Printer& p, NodeSpan nodes) {
  Terms out;
  for (const Node* n : nodes)
    for (Output& o : spread(p, n)) out.push_back(std::move(o.term));
  return out;
}

}  // namespace quorate::sql::normal
