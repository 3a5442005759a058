#include "sql/catalog/inheritance.h"

#include <algorithm>
#include <set>

namespace quorate::sql {
namespace {

size_t count_live_columns(const TableDescriptor& table) {
  return static_cast<size_t>(std::ranges::count(table.columns, false, &ColumnDescriptor::dropped));
}

}  // namespace

std::vector<TablePtr> with_descendants(const CatalogSnapshot& catalog, TablePtr table) {
  if (table == nullptr) return {};
  std::map<Oid, size_t> parents_left;  // of each descendant, among those that are not listed yet
  for (std::vector<TablePtr> open{table}; !open.empty();) {
    const TablePtr next = std::move(open.back());
    open.pop_back();
    for (const Oid child : next->children)
      if (parents_left[child]++ == 0) open.push_back(catalog.table(child));
  }
  std::vector<TablePtr> out{std::move(table)};
  for (size_t i = 0; i < out.size(); ++i)
    for (const Oid child : out[i]->children)
      if (--parents_left[child] == 0) out.push_back(catalog.table(child));
  return out;
}

const CheckDescriptor* check_named(const TableDescriptor& table, std::string_view name) {
  const auto found = std::ranges::find(table.checks, name, &CheckDescriptor::name);
  return found != table.checks.end() ? &*found : nullptr;
}

int parents_with_column(const CatalogSnapshot& catalog, const TableDescriptor& table,
                        std::string_view name) {
  return static_cast<int>(std::ranges::count_if(
      table.parents, [&](Oid parent) { return catalog.table(parent)->column(name) != nullptr; }));
}

int parents_with_check(const CatalogSnapshot& catalog, const TableDescriptor& table,
                       std::string_view name) {
  return static_cast<int>(std::ranges::count_if(table.parents, [&](Oid parent) {
    const CheckDescriptor* check = check_named(*catalog.table(parent), name);
    return check != nullptr && !check->no_inherit;
  }));
}

TablePtr family_of(const CatalogSnapshot& catalog, TablePtr table) {
  if (table == nullptr || table->children.empty() || is_family(*table)) return table;
  auto family = std::make_shared<TableDescriptor>(*table);
  family->partition_key = PartitionKey{PartitionStrategy::kInheritance, {}};
  family->checks.clear();
  family->foreign_keys.clear();
  family->referenced_by.clear();
  family->hidden_rowid = true;
  family->former_key = {};
  family->indexes.clear();
  IndexDescriptor& address = family->indexes.emplace_back();
  address.id = IndexId(1);
  address.unique = true;
  address.columns = {{kRowidColumn, false, false}};
  if (const IndexDescriptor* own = grouping_key(*table)) {  // for grouping_key() alone
    IndexDescriptor& key = family->indexes.emplace_back(*own);
    key.primary = key.unique = false;
    key.state = SchemaState::kDropping;
  }
  size_t widest = 0;
  for (const TablePtr& member : with_descendants(catalog, table)) {
    widest = std::max(widest, count_live_columns(*member));
    // A child may drop a NOT NULL that it has inherited.
    for (ColumnDescriptor& column : family->columns)
      if (const ColumnDescriptor* own = member->column(std::string_view(column.name)))
        column.not_null &= own->not_null;
  }
  for (size_t i = count_live_columns(*table); i < widest; ++i) {
    ColumnDescriptor& place = family->columns.emplace_back();
    place.id = static_cast<ColumnId>(family->columns.size());
    place.type = Type{oid::kBytea, -1};
    place.dropped = true;
  }
  return family;
}

uint32_t first_extra_column(const TableDescriptor& family) { return family.next_column - 1; }

const IndexDescriptor* grouping_key(const TableDescriptor& table) {
  if (is_family(table)) return table.indexes.size() > 1 ? &table.indexes[1] : nullptr;
  const IndexDescriptor* key = table.primary_key();
  return key != nullptr && key->unique ? key : nullptr;
}

}  // namespace quorate::sql
