#include "sql/routine/row_variables.h"

#include "sql/catalog/types.h"

namespace quorate::sql::routine {
namespace {

// The tables and composite types whose rows a value of the type may contain.
std::map<Oid, TablePtr> tables_within(const CatalogSnapshot& catalog, Oid type) {
  std::map<Oid, TablePtr> tables;
  for (std::vector<Oid> open{type}; !open.empty();) {
    const Oid next = open.back(), oid = defining_object(next);
    open.pop_back();
    if (!is_user_type(next) || tables.contains(oid)) continue;
    if (const TablePtr t = catalog.table(oid)) {
      tables[oid] = t;
      for (const ColumnDescriptor& c : t->columns)
        if (!c.dropped) open.push_back(c.type.oid);
    } else if (const TypePtr domain = type_descriptor(catalog, oid)) {
      open.push_back(domain->base.oid);
    }
  }
  return tables;
}

bool fields_have_moved(const TableDescriptor& old, const TableDescriptor& now) {
  return std::ranges::any_of(old.columns, [&](const ColumnDescriptor& c) {
    const ColumnDescriptor* later = now.column(c.id);
    return !c.dropped && (later == nullptr || later->dropped || later->type.oid != c.type.oid);
  });
}

// False: a field with a value has another type now.
bool move_fields(const TableDescriptor& old, const TableDescriptor& now, Value* value,
                 std::map<ColumnId, Datum>* former) {
  std::vector<Datum> row(now.columns.size(), Datum::null());
  size_t at = 0;
  for (const ColumnDescriptor& c : old.columns) {
    if (c.dropped || at == value->fields.size()) continue;
    const Datum& field = value->fields[at++];
    const ColumnDescriptor* later = now.column(c.id);
    if (later != nullptr && later->dropped) (*former)[c.id] = field.own();
    if (later == nullptr || later->dropped || field.is_null()) continue;
    if (later->type.oid != c.type.oid) return false;
    row[static_cast<size_t>(later - now.columns.data())] = field.own();
  }
  for (size_t i = 0; i < row.size(); ++i) {
    if (now.columns[i].dropped) continue;
    auto kept = former->extract(now.columns[i].id);
    const ColumnDescriptor* before = old.column(now.columns[i].id);
    if (kept && before != nullptr && before->dropped) row[i] = std::move(kept.mapped());
  }
  *value = Value::table_row(now, shape_of_table(now), row, !value->null_row);
  return true;
}

}  // namespace

void RowVariables::add(const CatalogSnapshot& catalog, Oid type) {
  if (is_user_type(type)) tables_.merge(tables_within(catalog, type));
}

void RowVariables::follow(const CatalogPtr& present, std::vector<Value>* values) {
  if (!followed_.owner_before(present) && !present.owner_before(followed_)) return;
  followed_ = present;
  const CatalogSnapshot& catalog = *present;
  for (auto& [oid, old] : tables_) {
    const TablePtr now = catalog.table(oid);
    if (now == old || now == nullptr) continue;
    for (size_t i = 0; i < values->size(); ++i) {
      Value& value = (*values)[i];
      if (!check(i, value).ok()) continue;
      if (value.type.oid == row_type_of(oid) && move_fields(*old, *now, &value, &former_[i]))
        continue;
      if (!value.is_null() && fields_have_moved(*old, *now) &&
          tables_within(catalog, value.type.oid).contains(oid))
        stale_[i] = value.datum().own();
    }
    old = now;
  }
}

Status RowVariables::check(size_t variable, const Value& value) const {
  const auto stale = stale_.find(variable);
  if (stale == stale_.end() || value.is_null()) return {};
  if (const Datum now = value.datum(); stale->second.as_bytes() != now.as_bytes()) return {};
  return invalid_argument("a variable's row type has changed since it was assigned",
                          sqlstate::kDatatypeMismatch);
}

}  // namespace quorate::sql::routine
