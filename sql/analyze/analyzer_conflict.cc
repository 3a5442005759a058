// The unique indexes that the target of ON CONFLICT stands for.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/analyzer.h"
#include "sql/analyze/function_body.h"
#include "sql/analyze/stored_expr.h"
#include "values/types/btree_classes.h"

namespace quorate::sql {
namespace {

// Whether the index has these keys and no others, in any order.
Result<bool> has_keys(const TablePtr& table, const IndexDescriptor& index,
                      const std::vector<ExprPtr>& wanted,
                      const std::vector<const BtreeClass*>& classes,
                      const std::vector<Oid>& collated, const ExprMatcher& matcher,
                      const CatalogPtr& catalog) {
  const Collations collations(catalog.get(), *table);
  std::set<size_t> found;
  for (const IndexColumn& key : index.columns) {
    ExprPtr stored;
    if (key.column == 0) {
      ASSIGN_OR_RETURN(stored, bind_stored(key.expression_sql, table, catalog));
    }
    const auto collation = [&] {
      return !key.collation.empty() ? collations.of_name(key.collation)
             : stored               ? without_ascii_letters(stored->collation)
                                    : collations.of_column(*table->column(key.column));
    };
    bool named = false;
    for (size_t i = 0; i < wanted.size(); ++i) {
      const Expr& e = *wanted[i];
      const bool same = stored ? matcher.same(e, *stored)
                               : e.kind == ExprKind::kColumn && e.index < table->columns.size() &&
                                     table->columns[e.index].id == key.column;
      const BtreeClass* own = key.operator_class != 0 ? find_btree_class(key.operator_class)
                                                      : btree_class_of(e.type.oid);
      const bool fits =
          classes[i] == nullptr ||
          (own != nullptr && own->family == classes[i]->family && own->type == classes[i]->type);
      if (same && fits && (collated[i] == 0 || collations.of_oid(collated[i]) == collation()))
        found.insert(i);
      named |= same;
    }
    if (!named) return false;
  }
  return found.size() == wanted.size();
}

}  // namespace

Result<std::vector<uint32_t>> Analyzer::arbiters(const PgQuery__OnConflictClause& c) {
  Query& q = *scope_->query;
  const TablePtr table = q.relations[q.target].table;
  const PgQuery__InferClause& infer = *c.infer;
  if (const std::string name = text_of(infer.conname); !name.empty()) {
    for (uint32_t i = 0; i < table->indexes.size(); ++i) {
      const IndexDescriptor& index = table->indexes[i];
      const std::string number = std::to_string(index.oid);
      const bool bound = body_ != nullptr && body_->constants.at(infer.location).text == number;
      if (!index.constraint || (!bound && index.name != name)) continue;
      if (new_view_ != nullptr) new_view_->constants[infer.location] = {oid::kOid, number};
      return std::vector<uint32_t>{i};
    }
    return fail(sqlstate::kUndefinedObject,
                "constraint \"" + name + "\" for table \"" + table->name + "\" does not exist");
  }
  std::vector<ExprPtr> keys(infer.n_index_elems);
  std::vector<const BtreeClass*> classes(keys.size());
  std::vector<Oid> collated(keys.size());  // OIDs
  for (size_t i = 0; i < keys.size(); ++i) {
    const PgQuery__IndexElem& e = *infer.index_elems[i]->index_elem;
    if (e.ordering != PG_QUERY__SORT_BY_DIR__SORTBY_DEFAULT)
      return fail(sqlstate::kInvalidColumnReference,
                  "ASC/DESC is not allowed in ON CONFLICT clause", infer.location);
    if (e.nulls_ordering != PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_DEFAULT)
      return fail(sqlstate::kInvalidColumnReference,
                  "NULLS FIRST/LAST is not allowed in ON CONFLICT clause", infer.location);
    if (e.n_collation > 0) {
      // A bound body finds the names that it has recorded by their locations, and this has none.
      if (new_view_ != nullptr)
        return unsupported("a collation in ON CONFLICT of a body in BEGIN ATOMIC", infer.location);
      std::vector<std::string> name;
      for (const Node* part : std::span(e.collation, e.n_collation))
        name.push_back(string_of(part));
      ASSIGN_OR_RETURN(collated[i], collation_named(name, -1));
    }
    if (e.n_opclass > 0) {
      const std::string name = string_of(e.opclass[e.n_opclass - 1]);
      for (const BtreeClass& known : btree_classes())
        if (known.name == name) classes[i] = &known;
      if (classes[i] == nullptr)
        return fail(sqlstate::kUndefinedObject,
                    "operator class \"" + name + "\" does not exist for access method \"btree\"");
    }
    if (e.expr != nullptr) {
      ASSIGN_OR_RETURN(keys[i], expr_in(e.expr, Place::kIndexExpression));
      RETURN_IF_ERROR(settle_collations(q, keys[i].get()));
      mark_immutable_calls(*keys[i], context_.catalog);
      continue;
    }
    const Result<uint32_t> column = target_column(e.name, infer.location);
    if (!column.ok())
      return fail(sqlstate::kUndefinedColumn,
                  "column \"" + std::string(e.name) + "\" does not exist", infer.location);
    keys[i] = make_column(q.target, *column, table->columns[*column].type);
  }
  ExprPtr where;
  if (infer.where_clause != nullptr) {
    ASSIGN_OR_RETURN(where, expr_in(infer.where_clause, Place::kIndexPredicate));
    RETURN_IF_ERROR(settle_collations(q, where.get()));
    mark_immutable_calls(*where, context_.catalog);
  }
  const ExprMatcher matcher(q.target);
  std::vector<uint32_t> out;
  for (uint32_t i = 0; i < table->indexes.size(); ++i) {
    const IndexDescriptor& index = table->indexes[i];
    if (!index.declared_unique() || index.state != SchemaState::kPublic) continue;
    if (index.partial()) {
      ASSIGN_OR_RETURN(ExprPtr predicate,
                       bind_stored(index.predicate_sql, table, context_.catalog));
      if (!where || !matcher.implies({where.get()}, *predicate)) continue;
    }
    ASSIGN_OR_RETURN(const bool fits,
                     has_keys(table, index, keys, classes, collated, matcher, context_.catalog));
    if (fits) out.push_back(i);
  }
  // A dump makes a routine before the indexes that it needs.
  if (!out.empty() || new_body_ != nullptr) return out;
  return fail(sqlstate::kInvalidColumnReference,
              "there is no unique or exclusion constraint matching the ON CONFLICT specification");
}

}  // namespace quorate::sql
