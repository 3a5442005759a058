// CREATE INDEX.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/ddl/ddl_analyzer.h"
#include "values/types/btree_classes.h"
#include "values/types/collation.h"

namespace quorate::sql {

bool DdlAnalyzer::is_btree_class(std::string_view name) {
  if (name.ends_with("_pattern_ops"))
    name.remove_suffix(std::string_view("_pattern_ops").size());
  else if (name.ends_with("_ops"))
    name.remove_suffix(std::string_view("_ops").size());
  const std::span<const BtreeClass> classes = btree_classes();
  return std::any_of(classes.begin(), classes.end(), [name](const BtreeClass& c) {
    return c.name == std::string(name) + "_ops" || name == "varchar";
  });
}

Result<CreateIndex> DdlAnalyzer::create_index(const PgQuery__IndexStmt& s) {
  CreateIndex out;
  out.name = text_of(s.idxname);
  out.table = name_of(*s.relation);
  out.unique = s.unique != 0;
  out.concurrently = s.concurrent != 0;
  out.if_not_exists = s.if_not_exists != 0;
  std::string method = text_of(s.access_method);
  if (!method.empty() && method != "btree") return a_.unsupported("an index of method " + method);
  if (s.where_clause != nullptr) return a_.unsupported("a partial index");
  if (s.n_index_including_params > 0) return a_.unsupported("INCLUDE");
  if (s.nulls_not_distinct) return a_.unsupported("NULLS NOT DISTINCT");
  if (!text_of(s.table_space).empty() && text_of(s.table_space) != "pg_default")
    return a_.unsupported("TABLESPACE");
  RETURN_IF_ERROR(storage_options(s.options, s.n_options));
  for (size_t i = 0; i < s.n_index_params; ++i) {
    const PgQuery__IndexElem& e = *s.index_params[i]->index_elem;
    if (e.expr != nullptr) return a_.unsupported("an index on an expression");
    // Entries stand in the order of bytes, whatever collation the column has.
    for (size_t k = 0; k < e.n_collation; ++k) {
      const Collation* wanted = find_collation(string_of(e.collation[k]));
      if (k + 1 == e.n_collation && (wanted == nullptr || !wanted->by_bytes()))
        return a_.unsupported("an index in the order of a collation other than \"C\"");
    }
    CreateIndex::Column c;
    c.name = text_of(e.name);
    c.descending = e.ordering == PG_QUERY__SORT_BY_DIR__SORTBY_DESC;
    c.nulls_first =
        e.nulls_ordering == PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_FIRST ||
        (c.descending && e.nulls_ordering != PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_LAST);
    for (size_t k = 0; k < e.n_opclass; ++k) {
      std::string op = string_of(e.opclass[k]);
      if (op != "pg_catalog" && !is_btree_class(op))
        return Status(StatusCode::kNotFound, sqlstate::kUndefinedObject,
                      "operator class \"" + op + "\" does not exist for access method \"btree\"");
    }
    out.columns.push_back(std::move(c));
  }
  return out;
}

}  // namespace quorate::sql
