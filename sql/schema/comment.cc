// COMMENT ON: a comment is kept in the descriptor of its object.
#include "sql/catalog/system_table.h"
#include "sql/schema/changes.h"
#include "sql/schema/names.h"

namespace quorate::sql {
namespace {

template <class D>
Status put_with_comment(CatalogWriter& w, D descriptor, const std::string& text) {
  descriptor.comment = text;
  return w.put(std::move(descriptor));
}

Result<std::string*> comment_of_part(TableDescriptor& t, const Comment& s) {
  if (s.kind == Comment::Kind::kColumn) {
    for (auto& c : t.columns)
      if (!c.dropped && c.name == s.part) return &c.comment;
    return ddl_error(sqlstate::kUndefinedColumn, "column \"" + s.part + "\" of relation \"" +
                                                     display_name(s.name) + "\" does not exist");
  }
  for (auto& i : t.indexes)
    if (i.constraint && i.name == s.part) return &i.constraint_comment;
  for (auto& c : t.checks)
    if (c.name == s.part) return &c.comment;
  for (auto& k : t.foreign_keys)
    if (k.name == s.part) return &k.comment;
  return ddl_error(sqlstate::kUndefinedObject,
                   "constraint \"" + s.part + "\" for table \"" + t.name + "\" does not exist");
}

}  // namespace

Status set_comment(CatalogWriter& w, DdlContext& c, const Comment& s) {
  using Kind = Comment::Kind;
  const std::string& name = s.name.name;
  if (is_system_schema(s.kind == Kind::kSchema ? name : s.name.schema))
    return unimplemented("COMMENT on a system object");
  if (s.kind == Kind::kSchema) {
    if (const auto* d = w.data().schema(c.database, name)) return put_with_comment(w, *d, s.text);
    return ddl_error(sqlstate::kInvalidSchemaName, "schema \"" + name + "\" does not exist");
  }
  if (s.kind == Kind::kDatabase) {
    if (const auto* d = w.data().database(name)) return put_with_comment(w, *d, s.text);
    return ddl_error(sqlstate::kInvalidCatalogName, "database \"" + name + "\" does not exist");
  }
  size_t position = 0;
  const TablePtr table = lookup_table(w.data(), c, s.name);
  const SequencePtr sequence = lookup_sequence(w.data(), c, s.name);
  const TablePtr of_index = lookup_index(w.data(), c, s.name, &position);
  if (!table && !sequence && !of_index) return no_relation(&c, s.name, false);
  const auto is_not = [&](const char* what) {
    return ddl_error(sqlstate::kWrongObjectType, "\"" + name + "\" is not " + what);
  };
  if (s.kind == Kind::kSequence)
    return sequence ? put_with_comment(w, *sequence, s.text) : is_not("a sequence");
  if (s.kind == Kind::kView)
    return table && table->view ? put_with_comment(w, *table, s.text) : is_not("a view");
  if (s.kind == Kind::kMaterializedView)
    return table && table->materialized ? put_with_comment(w, *table, s.text)
                                        : is_not("a materialized view");
  if (s.kind == Kind::kTable)
    return table && !table->query() && !table->composite ? put_with_comment(w, *table, s.text)
                                                         : is_not("a table");
  if (s.kind == Kind::kIndex) {
    if (!of_index) return is_not("an index");
    TableDescriptor t = *of_index;
    t.indexes[position].comment = s.text;
    return w.put(std::move(t));
  }
  if (!table) return is_not("a table");
  TableDescriptor t = *table;
  ASSIGN_OR_RETURN(std::string * comment, comment_of_part(t, s));
  *comment = s.text;
  return w.put(std::move(t));
}

}  // namespace quorate::sql
