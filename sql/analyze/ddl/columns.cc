// Columns and constraints, as CREATE TABLE and ALTER TABLE define them.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/ddl/ddl_analyzer.h"
#include "sql/analyze/normal/normal_form.h"
#include "values/functions/text/quote.h"
#include "values/types/key_encoding.h"
#include "values/types/text_io.h"

namespace quorate::sql {

Result<std::string> DdlAnalyzer::bound_text(const Node* n, const TablePtr& table, Place place,
                                            std::optional<Type> type, const std::string& column,
                                            std::vector<std::string>* used) {
  Query q;
  ScopeGuard scope(a_, &q);
  RETURN_IF_ERROR(a_.open_table(q, table));
  ASSIGN_OR_RETURN(ExprPtr e, a_.expr_in(n, place));
  if (!type && e->type.oid == oid::kUnknown) {
    ASSIGN_OR_RETURN(e, a_.assign(std::move(e), Type{oid::kBool, -1}, column));
  }
  // A default is kept as it was written: what assignment to the column's type adds is not shown,
  // and is added again where the text is read. (A literal without a type becomes one of the
  // column's.)
  ExprPtr written;
  if (type) {
    written = clone(*e);
    if (e->type.oid == oid::kUnknown || e->kind == ExprKind::kRow) {
      ASSIGN_OR_RETURN(written, default_value(std::move(written), Type{type->oid, -1}, column));
      // deparse() would show '0' as (0)::numeric. ORMs compare this text with what they wrote.
      if (type->oid == oid::kNumeric && is_constant(*written) && !written->value.is_null()) {
        const std::string digits = to_text(written->type, written->value, IoContext());
        if (digits.find('.') == std::string::npos) return quoted_literal(digits) + "::numeric";
      }
    }
  }
  if (type) {
    ASSIGN_OR_RETURN(e, default_value(std::move(e), *type, column));
  } else if (e->type.oid != oid::kBool) {
    return a_.fail(sqlstate::kDatatypeMismatch,
                   "argument of CHECK must be type boolean, not type " + format_type(e->type.oid),
                   e->location);
  }
  RETURN_IF_ERROR(a_.settle_collations(q, e.get()));
  if (used != nullptr)
    walk(*e, [&](const Expr& x) {
      if (x.kind != ExprKind::kColumn) return;
      const std::string& name = table->columns[x.index].name;
      if (std::find(used->begin(), used->end(), name) == used->end()) used->push_back(name);
    });
  std::string text = deparse(written ? *written : *e, [&](uint32_t, uint32_t index) {
    if (table->name.empty()) return std::string("VALUE");  // domain_row()
    return quoted_identifier(table->columns[index].name);
  });
  text = normal::text_to_store(n, a_.context(), {table.get(), type}, std::move(text));
  // A null that needs no cast is the same as no default.
  const bool none = type && !table->name.empty() &&
                    text == fmt::format("NULL::{}", type_text(*type)) &&
                    (type->typmod < 0 || type->oid == oid::kInterval);
  return none ? std::string() : text;
}

Result<ExprPtr> DdlAnalyzer::default_value(ExprPtr e, Type type, const std::string& column) {
  Type given = e->type;
  int32_t location = e->location;
  auto cast = a_.assign(std::move(e), type, column);
  if (cast.ok() || cast.status().sqlstate() != sqlstate::kDatatypeMismatch) return cast;
  return a_
      .fail(sqlstate::kDatatypeMismatch,
            "column \"" + column + "\" is of type " + format_type(type.oid) +
                " but default expression is of type " + format_type(given.oid),
            location)
      .with_hint("You will need to rewrite or cast the expression.");
}

const char* DdlAnalyzer::serial_type(const PgQuery__TypeName& t, Oid* type) {
  if (t.n_names != 1 || t.n_array_bounds > 0) return nullptr;
  std::string name = string_of(t.names[0]);
  if (name == "serial" || name == "serial4") return *type = oid::kInt4, "serial";
  if (name == "bigserial" || name == "serial8") return *type = oid::kInt8, "bigserial";
  if (name == "smallserial" || name == "serial2") return *type = oid::kInt2, "smallserial";
  return nullptr;
}

Result<ColumnDefinition> DdlAnalyzer::column(const PgQuery__ColumnDef& d, size_t index,
                                             const Parts& parts) {
  ColumnDefinition out;
  out.name = text_of(d.colname);
  out.position = position(d.location);
  out.not_null = d.is_not_null != 0;
  Oid serial = 0;
  if (serial_type(*d.type_name, &serial) != nullptr) {
    out.type = Type{serial, -1};
    out.serial = out.not_null = true;
  } else {
    ASSIGN_OR_RETURN(out.type, a_.type_name(*d.type_name));
    if (type_info(out.type.oid).is_pseudo() || out.type.oid == oid::kRecordArray)
      return a_.fail(sqlstate::kInvalidTableDefinition,
                     "column \"" + out.name + "\" has pseudo-type " + format_type(out.type.oid));
  }
  if (d.coll_clause != nullptr) {
    ASSIGN_OR_RETURN(Oid collation, a_.collation_clause(*d.coll_clause, out.type.oid));
    out.collation = a_.collations().stored_for(collation, out.type.oid);
  }
  if (d.raw_default != nullptr) parts.defaults->emplace_back(d.raw_default, index);
  for (size_t i = 0; i < d.n_constraints; ++i) {
    const PgQuery__Constraint& c = *d.constraints[i]->constraint;
    if (c.contype == PG_QUERY__CONSTR_TYPE__CONSTR_GENERATED)
      parts.defaults->emplace_back(d.constraints[i], index);
    else
      RETURN_IF_ERROR(column_constraint(c, index, &out, parts));
    RETURN_IF_ERROR(constraint_attributes(d, &i, parts));
  }
  for (size_t i = 0; i < d.n_constraints && out.identity != Identity::kNone; ++i) {
    const PgQuery__Constraint& c = *d.constraints[i]->constraint;
    if (c.contype == PG_QUERY__CONSTR_TYPE__CONSTR_DEFAULT)
      return a_.fail(sqlstate::kSyntaxError,
                     "both default and identity specified for column \"" + out.name + "\"",
                     c.location);
  }
  return out;
}

Deferrable DdlAnalyzer::deferrable_of(const PgQuery__Constraint& c) {
  if (c.initdeferred) return Deferrable::kInitiallyDeferred;
  return c.deferrable ? Deferrable::kInitiallyImmediate : Deferrable::kNo;
}

Status DdlAnalyzer::constraint_attributes(const PgQuery__ColumnDef& d, size_t* at,
                                          const Parts& parts) {
  const auto kind = d.constraints[*at]->constraint->contype;
  const bool foreign = kind == PG_QUERY__CONSTR_TYPE__CONSTR_FOREIGN;
  if (!foreign && kind != PG_QUERY__CONSTR_TYPE__CONSTR_UNIQUE &&
      kind != PG_QUERY__CONSTR_TYPE__CONSTR_PRIMARY)
    return {};
  std::optional<bool> deferrable, deferred;
  for (; *at + 1 < d.n_constraints; ++*at) {
    const PgQuery__Constraint& c = *d.constraints[*at + 1]->constraint;
    const bool may = c.contype == PG_QUERY__CONSTR_TYPE__CONSTR_ATTR_DEFERRABLE;
    const bool is = c.contype == PG_QUERY__CONSTR_TYPE__CONSTR_ATTR_DEFERRED;
    if (may || c.contype == PG_QUERY__CONSTR_TYPE__CONSTR_ATTR_NOT_DEFERRABLE) {
      if (deferrable)
        return a_.fail(sqlstate::kSyntaxError,
                       "multiple DEFERRABLE/NOT DEFERRABLE clauses not allowed", c.location);
      deferrable = may;
    } else if (is || c.contype == PG_QUERY__CONSTR_TYPE__CONSTR_ATTR_IMMEDIATE) {
      if (deferred)
        return a_.fail(sqlstate::kSyntaxError,
                       "multiple INITIALLY IMMEDIATE/DEFERRED clauses not allowed", c.location);
      deferred = is;
    } else {
      break;
    }
    if (deferred == true && deferrable == false)
      return a_.fail(sqlstate::kSyntaxError,
                     "constraint declared INITIALLY DEFERRED must be DEFERRABLE", c.location);
    if (!may && !is) continue;
    (foreign ? parts.foreign_keys->back().deferrable : parts.keys->back().deferrable) =
        deferred == true ? Deferrable::kInitiallyDeferred : Deferrable::kInitiallyImmediate;
  }
  return {};
}

Status DdlAnalyzer::constraint(const PgQuery__Constraint& c, const std::string& column,
                               const Parts& parts) {
  switch (c.contype) {
    case PG_QUERY__CONSTR_TYPE__CONSTR_CHECK:
    case PG_QUERY__CONSTR_TYPE__CONSTR_EXCLUSION:
      parts.checks->emplace_back(&c, column);
      return {};
    case PG_QUERY__CONSTR_TYPE__CONSTR_PRIMARY:
    case PG_QUERY__CONSTR_TYPE__CONSTR_UNIQUE: {
      KeyDefinition k;
      k.deferrable = deferrable_of(c);
      ASSIGN_OR_RETURN(k.parameters,
                       read_parameters(std::span(c.options, c.n_options), ParametersOf::kIndex));
      k.primary = c.contype == PG_QUERY__CONSTR_TYPE__CONSTR_PRIMARY;
      k.name = text_of(c.conname);
      k.columns = strings(c.keys, c.n_keys);
      if (k.columns.empty() && !column.empty()) k.columns.push_back(column);
      k.using_index = text_of(c.indexname);
      k.tablespace = text_of(c.indexspace);
      k.included = strings(c.including, c.n_including);
      k.nulls_not_distinct = c.nulls_not_distinct != 0;
      k.position = position(c.location);
      parts.keys->push_back(std::move(k));
      return {};
    }
    case PG_QUERY__CONSTR_TYPE__CONSTR_FOREIGN:
      return foreign_key(c, column, parts);
    default:
      return a_.unsupported("this constraint", c.location);
  }
}

void DdlAnalyzer::merge_equal_keys(std::vector<KeyDefinition>* keys) {
  const auto equal = [](const KeyDefinition& a, const KeyDefinition& b) {
    return !(a.primary && b.primary) && !a.exclusion && !b.exclusion && a.using_index.empty() &&
           b.using_index.empty() && a.columns == b.columns && a.included == b.included &&
           a.nulls_not_distinct == b.nulls_not_distinct && a.deferrable == b.deferrable;
  };
  std::ranges::stable_partition(*keys, &KeyDefinition::primary);
  std::vector<KeyDefinition> kept;
  for (KeyDefinition& key : *keys) {
    const auto first = std::ranges::find_if(kept, [&](const auto& k) { return equal(k, key); });
    if (first == kept.end())
      kept.push_back(std::move(key));
    else if (first->name.empty())
      first->name = key.name;
  }
  *keys = std::move(kept);
}

Status DdlAnalyzer::foreign_key(const PgQuery__Constraint& c, const std::string& column,
                                const Parts& parts) {
  ForeignKeyDefinition f;
  f.name = text_of(c.conname);
  f.columns = strings(c.fk_attrs, c.n_fk_attrs);
  if (f.columns.empty()) f.columns.push_back(column);
  f.referenced = name_of(*c.pktable);
  f.referenced_columns = strings(c.pk_attrs, c.n_pk_attrs);
  std::string match = text_of(c.fk_matchtype);
  f.match_full = match == "f";
  if (match == "p") return a_.unsupported("MATCH PARTIAL", c.location);
  f.set_on_delete = strings(c.fk_del_set_cols, c.n_fk_del_set_cols);
  auto action = [](const char* s) {
    return s == nullptr || s[0] == '\0' ? ForeignKeyAction::kNoAction
                                        : static_cast<ForeignKeyAction>(s[0]);
  };
  f.on_update = action(c.fk_upd_action);
  f.on_delete = action(c.fk_del_action);
  f.not_valid = c.skip_validation != 0;
  f.deferrable = deferrable_of(c);
  f.position = position(c.location);
  parts.foreign_keys->push_back(std::move(f));
  return {};
}

Result<CheckDefinition> DdlAnalyzer::check(const PgQuery__Constraint& c, const TablePtr& table) {
  if (c.is_no_inherit && table->partition_key)
    return a_.fail(sqlstate::kInvalidTableDefinition,
                   "cannot add NO INHERIT constraint to partitioned table \"" + table->name + "\"");
  CheckDefinition out;
  out.name = text_of(c.conname);
  out.not_valid = c.skip_validation != 0;
  out.no_inherit = c.is_no_inherit != 0;
  ASSIGN_OR_RETURN(out.expression_sql,
                   bound_text(c.raw_expr, table, Place::kCheck, std::nullopt, "", &out.columns));
  return out;
}

}  // namespace quorate::sql
