// Views in FROM, and the record of what a new view's names mean.
//
// A view is analyzed from its text at each use. Its relations are found by oid and show the columns
// that they had when the view was created, so the text always means the same.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include <algorithm>

#include "sql/analyze/analyzer.h"
#include "sql/analyze/depth.h"
#include "sql/analyze/large_object_catalogs.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/released_values.h"
#include "sql/catalog/stored_names.h"
#include "values/functions/text/quote.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

// The text of all views of one statement, counted at each reference, with a charge for each.
constexpr size_t kViewBytesMax = 4 << 20, kViewReferenceBytes = 1024;

}  // namespace

Result<std::unique_ptr<Query>> Analyzer::view_text_query(const std::string& sql) {
  view_bytes_ += sql.size() + kViewReferenceBytes;
  if (view_bytes_ > kViewBytesMax)
    return resource_exhausted("statement too complex", sqlstate::kStatementTooComplex)
        .with_hint("Its views are nested too deeply or refer to each other too often.");
  ASSIGN_OR_RETURN(ParsedStatement parsed, parse_one(sql, nullptr));
  std::swap(statement_, parsed);
  Scope* const outer = std::exchange(scope_, nullptr);
  auto q = subquery(statement_.node());
  scope_ = outer;
  std::swap(statement_, parsed);
  if (!q.ok()) return Status(q.status()).with_position(0);
  return q;
}

void forget_ambiguous_stars(ViewDefinition* names) {
  std::erase_if(names->stars, [](const auto& star) {
    std::vector<std::string> columns = star.second;
    std::sort(columns.begin(), columns.end());
    return std::adjacent_find(columns.begin(), columns.end()) != columns.end();
  });
}

Result<std::unique_ptr<Query>> Analyzer::bind_view(ViewDefinition* view) {
  new_view_ = view;
  view_bytes_ = 0;
  auto q = view_text_query(view->sql);
  new_view_ = nullptr;
  if (q.ok()) RETURN_IF_ERROR(check_depth(**q, 1));  // a reader adds a level
  forget_ambiguous_stars(view);
  return q;
}

Result<std::unique_ptr<Query>> Analyzer::view_query(const TablePtr& view) {
  for (const TablePtr& open : open_views_)
    if (open->oid == view->oid)
      return fail(sqlstate::kInvalidObjectDefinition,
                  "infinite recursion detected in rules for relation \"" + view->name + "\"");
  ViewDefinition* const binding = std::exchange(new_view_, nullptr);
  open_views_.push_back(view);
  auto q = view_text_query(view->view->sql);
  open_views_.pop_back();
  new_view_ = binding;
  if (!q.ok()) return q;
  // In a view of release 0.2, ctid is a text.
  const auto declared = [&](size_t column, ExprPtr e) {
    return explicit_cast(std::move(e), view->columns[column].type, -1);
  };
  const auto was_text = [&](size_t column, const Expr& e) {
    return (e.type.oid == oid::kTid || e.type.oid == array_type(oid::kTid)) &&
           column < view->columns.size() && view->columns[column].type.oid != e.type.oid;
  };
  return coerce_columns(std::move(*q), declared, was_text);
}

Result<std::unique_ptr<Query>> analyze_view_query(const TablePtr& view, AnalyzeContext& context) {
  Analyzer a(ParsedStatement(), context);
  if (view->view) return a.view_query(view);
  auto as_view = std::make_shared<TableDescriptor>(*view);
  as_view->view = std::exchange(as_view->materialized, std::nullopt);
  return a.view_query(as_view);
}

Result<std::unique_ptr<FromNode>> Analyzer::view_source(const PgQuery__RangeVar& v,
                                                        std::vector<ScopeItem>* items) {
  const auto& sources = bound_names()->sources;
  const auto source = sources.find(v.location);
  if (source == sources.end()) return unsupported("a view that reads a sequence as a table");
  if (const SequencePtr sequence = context_.catalog->sequence(source->second.oid))
    return sequence_source(v, *sequence, source->second.schema, items);
  CHECK(context_.system_tables != nullptr);
  const SystemTable* system = context_.system_tables->find(source->second.schema, v.relname);
  CHECK(system != nullptr);
  return stored_relation(v, nullptr, system, items);
}

Result<std::unique_ptr<FromNode>> Analyzer::stored_relation(const PgQuery__RangeVar& v,
                                                            TablePtr table,
                                                            const SystemTable* system,
                                                            std::vector<ScopeItem>* items) {
  Relation r;
  std::string_view schema;
  table = v.inh ? use_family(std::move(table), TableMode::kAccessShare)
                : without_partitions(std::move(table));
  const Oid id = system != nullptr ? system->oid() : table->oid;
  const AccessList::Entry entry = access.add(table, system, open_views_, privilege::kSelect);
  if (system != nullptr) {
    r.kind = Relation::Kind::kSystemTable;
    r.system_table = system;
    for (const auto& c : system->columns())
      r.columns.push_back({std::string(c.name), c.type, c.collation});
    schema = system->schema();
    if ((r.subquery = large_object_catalog_query(context_, id))) {
      r.kind = Relation::Kind::kSubquery;
      r.system_table = nullptr;
      use_table(r.subquery->relations[0].table->oid);
    }
  } else {
    for (const auto& c : table->columns) r.columns.push_back({c.dropped ? "" : c.name, c.type});
    if (const SchemaDescriptor* s = context_.catalog->schema(table->schema)) schema = s->name;
    if (table->materialized && id == context_.new_table && open_views_.empty()) {
      auto as_view = std::make_shared<TableDescriptor>(*table);
      as_view->view = std::exchange(as_view->materialized, std::nullopt);
      table = std::move(as_view);
    }
    if (table->view) {
      r.kind = Relation::Kind::kSubquery;
      ASSIGN_OR_RETURN(r.subquery, view_query(table));
      access.expanded(entry, *r.subquery);
      // OFFSET 0 keeps the outer query's conditions away from the rows that the view hides.
      r.subquery->barrier = table->view->security_barrier && !r.subquery->offset;
      if (r.subquery->barrier)
        r.subquery->offset = make_const(Type{oid::kInt8, -1}, Datum::of_int(0));
      r.view = std::move(table);
    } else {
      r.table = std::move(table);
    }
  }
  if (new_view_ != nullptr) {
    ViewSource source{id, std::string(schema), {}};
    for (const RelationColumn& c : r.columns) source.columns.push_back(c.name);
    new_view_->sources[v.location] = std::move(source);
    note_dependency(id, 0);
  } else if (bound_names() != nullptr && system == nullptr) {
    const ViewSource& source = bound_names()->sources.at(v.location);
    schema = source.schema;
    for (size_t i = 0; i < r.columns.size(); ++i)
      r.columns[i].name = i < source.columns.size() ? source.columns[i] : "";
  }
  r.access = entry;
  ASSIGN_OR_RETURN(auto leaf, add_relation(std::move(r), v.alias, v.relname, schema, items));
  for (ScopeColumn& c : items->back().columns) c.access = entry;
  return leaf;
}

void Analyzer::note_dependency(Oid relation, ColumnId column) {
  if (new_view_ == nullptr || (relation < kFirstUserOid && relation != kPublicSchema)) return;
  auto& list = new_view_->dependencies;
  const std::pair<Oid, ColumnId> entry(relation, column);
  const auto at = std::lower_bound(list.begin(), list.end(), entry);
  if (at == list.end() || *at != entry) list.insert(at, entry);
}

void Analyzer::note_star(const ScopeItem& item, int32_t location) {
  if (new_view_ == nullptr || location < 0) return;
  std::vector<std::string> names;
  for (const ScopeColumn& c : item.columns) {
    std::string table = item.name;
    // A join with USING has no name: its columns are those of its sides, or merged ones.
    for (const ScopeItem& side : scope_->items)
      if (table.empty() && c.expr->kind == ExprKind::kColumn && side.relation == c.expr->relation)
        table = side.name;
    names.push_back((table.empty() ? "" : quoted_identifier(table) + ".") +
                    quoted_identifier(c.name));
  }
  std::vector<std::string>& all = new_view_->stars[location];
  all.insert(all.end(), names.begin(), names.end());
}

Result<Datum> Analyzer::read_literal(Type type, const std::string& text, int32_t location) {
  const bool user = is_user_type(type.oid);
  if (user && stored_) return read_stored_constant(type.oid, text);
  // A definition was checked when it was made, and does not depend on its reader's xmloption.
  if ((stored_ || bound_names() != nullptr) &&
      (type.oid == oid::kXml || type.oid == array_type(oid::kXml)))
    return input_text(type, text, IoContext());
  if (bound_names() != nullptr) {
    const auto& constants = bound_names()->constants;
    const auto bound = constants.find(location);
    if (bound != constants.end() && bound->second.type == type.oid)
      return user ? read_stored_constant(type.oid, bound->second.text)
                  : input_text(type, bound->second.text, io());
  }
  const bool is_stored = stored_ || bound_names() != nullptr || unbound_body_ != nullptr;
  ASSIGN_OR_RETURN(Datum value, is_stored
                                    ? input_text(type, respelled_literal(type.oid, text), io())
                                    : input_text(type, text, io()));
  // A role stays a name, since nothing can depend on one.
  if (new_view_ == nullptr || location < 0 || !depends_on_session(type.oid) ||
      type.oid == oid::kRegrole)
    return value;
  new_view_->constants[location] = {
      type.oid, user ? stored_constant(type.oid, value) : stored_literal(type, value)};
  if (user || !value.holds_int()) return value;
  const Oid named = object_named_by(type.oid, static_cast<Oid>(value.as_int()));
  if (has_object(*context_.catalog, named)) note_dependency(named, 0);
  return value;
}

}  // namespace quorate::sql
