// LIKE in CREATE TABLE: indexes and comments.
#include <algorithm>

#include "sql/schema/changes.h"
#include "sql/schema/names.h"
#include "sql/schema/statistics_objects.h"
#include "sql/schema/text_rules.h"

namespace quorate::sql {

Status copy_index(CatalogWriter& w, const LikeSource& like, IndexDescriptor index,
                  TableDescriptor* t) {
  if (index.primary && t->primary_key() != nullptr)
    return ddl_error(sqlstate::kInvalidTableDefinition,
                     "multiple primary keys for table \"" + t->name + "\" are not allowed");
  std::string columns;
  std::vector<std::string> names;
  const auto add_name = [&](const std::string& name) {
    add_distinct_name(name, &names);
    if (!index.primary) columns += (columns.empty() ? "" : "_") + names.back();
  };
  const auto renumber = [&](ColumnId& id) {
    const std::string& name = like.table->column(id)->name;
    id = t->column(std::string_view(name))->id;
    return name;
  };
  for (IndexColumn& k : index.columns) {
    const std::string column = k.column != 0 ? renumber(k.column) : "";
    add_name(k.name.empty() ? column : k.name);
  }
  for (ColumnId& id : index.included) add_name(renumber(id));
  const std::string label = index.primary      ? "pkey"
                            : index.excludes() ? "excl"
                            : index.constraint ? "key"
                                               : "idx";
  index.name = choose_index_name(*t, w.data(), columns, label, label != "idx");
  ASSIGN_OR_RETURN(index.oid, w.allocate_oid());
  RETURN_IF_ERROR(record_text_rules(w, *t, &index));
  index.parent = 0;
  index.constraint_comment.clear();
  index.hints = {.parameters = std::move(index.hints.parameters)};
  if (!like.comments) index.comment.clear();
  if (index.primary && index.unique) {
    index.id = t->indexes[0].id;
    t->indexes[0] = std::move(index);
    t->hidden_rowid = false;
    return {};
  }
  index.id = t->next_index;
  t->next_index = t->next_index.next();
  t->indexes.push_back(std::move(index));
  return {};
}

Status copy_like(CatalogWriter& w, const LikeSource& like, TableDescriptor* t) {
  for (const IndexDescriptor& i : like.table->indexes)
    if (like.indexes && i.oid != 0 && i.state == SchemaState::kPublic)
      RETURN_IF_ERROR(copy_index(w, like, i, t));
  if (like.statistics) RETURN_IF_ERROR(copy_statistics(w, like, t));
  if (!like.comments) return {};
  for (ColumnDescriptor& c : t->columns)
    if (const ColumnDescriptor* from = like.table->column(std::string_view(c.name)))
      c.comment = from->comment;
  for (CheckDescriptor& c : t->checks)
    for (const CheckDescriptor& from : like.table->checks)
      if (from.name == c.name) c.comment = from.comment;
  return {};
}

}  // namespace quorate::sql
