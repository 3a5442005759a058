// Statements of a RETURN or BEGIN ATOMIC body. Their names are recorded and read back as those of a
// view are (analyzer_view.cc). What a view has no need of is here: tables that are written.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include <algorithm>

#include "sql/analyze/analyzer.h"
#include "sql/analyze/unbound_body.h"
#include "sql/catalog/catalog_store.h"

namespace quorate::sql {

void Analyzer::enter_body() {
  const Variables* v = context_.variables;
  if (v == nullptr || v->standard_body == nullptr) return;
  if (v->new_body != nullptr) {
    new_body_ = v->new_body;
    new_view_ = &new_body_->names;
  } else if (v->standard_body->bound) {
    body_ = &v->standard_body->bound->names;
  } else {
    unbound_body_ = v->standard_body;
    narrow_search_path(*unbound_body_, &context_);
  }
}

const ViewDefinition* Analyzer::bound_names() const {
  return open_views_.empty() ? body_ : &*open_views_.back()->view;
}

// The owner of a type could else have a function called by all who use an older definition.
bool Analyzer::is_later_cast(Oid function) const {
  if (function < kFirstUserOid) return false;
  if (const ViewDefinition* names = bound_names())
    return !std::ranges::binary_search(names->dependencies, std::pair(function, ColumnId{0}));
  if (unbound_body_ != nullptr && unbound_body_->security_definer)
    return std::ranges::count(unbound_body_->depends_on, function) == 0;
  return stored_ && !stored_needs_casts_;
}

TablePtr Analyzer::bound_table(const PgQuery__RangeVar& v) const {
  if (const ViewDefinition* names = bound_names()) {
    const auto source = names->sources.find(v.location);
    return source != names->sources.end() ? context_.catalog->table(source->second.oid) : nullptr;
  }
  if (unbound_body_ == nullptr || !text_of(v.schemaname).empty()) return nullptr;
  return table_depended_on(*unbound_body_, context_, v.relname);
}

void Analyzer::bind_target(const PgQuery__RangeVar& v, const TableDescriptor& table) {
  if (body_ != nullptr) scope_->target_source = &body_->sources.at(v.location);
  if (new_body_ == nullptr) return;
  ViewSource source{table.oid, context_.catalog->schema(table.schema)->name, {}};
  for (size_t i = 0; i < table.columns.size(); ++i)
    source.columns.push_back(target_column_name(table, i));
  new_view_->sources[v.location] = std::move(source);
  note_dependency(table.oid, 0);
}

const std::string& Analyzer::target_column_name(const TableDescriptor& table, size_t at) const {
  static const std::string kNone;
  if (const ViewSource* source = scope_->target_source)
    return at < source->columns.size() ? source->columns[at] : kNone;
  return table.columns[at].dropped ? kNone : table.columns[at].name;
}

void Analyzer::note_target_column(const TableDescriptor& table, size_t at, int32_t location) {
  if (new_body_ == nullptr || location < 0) return;
  const ColumnDescriptor& c = table.columns[at];
  note_dependency(table.oid, c.id);
  new_body_->target_columns.push_back({location, table.oid, c.id, "", c.name});
}

void Analyzer::note_target_reference(const ScopeColumn& c, int32_t location) {
  if (new_body_ == nullptr || new_view_ == nullptr || c.access == 0) return;
  const auto is_it = [&](const ScopeColumn& other) { return &other == &c; };
  for (const Scope* s = scope_; s != nullptr; s = s->parent)
    for (const ScopeItem& item : s->items)
      if (c.access == s->target_access && item.relation && std::ranges::any_of(item.columns, is_it))
        new_body_->target_columns.push_back(
            {location, c.table_oid, static_cast<ColumnId>(c.number), item.name, c.name});
}

}  // namespace quorate::sql
