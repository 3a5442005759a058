// Names of user-defined types, and casts to and from domains.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/analyze/analyzer.h"
#include "sql/catalog/stored_names.h"
#include "sql/catalog/temporary_schema.h"
#include "values/types/user_oid.h"

namespace quorate::sql {
namespace {

ExprPtr domain_cast_node(ExprPtr e, Type target) {
  auto out = std::make_unique<Expr>();
  out->kind = ExprKind::kCast;
  out->type = target;
  out->location = e->location;
  out->cast = find_domain_cast(e->type.oid, target.oid, CastContext::kImplicit)->cast;
  out->args.push_back(std::move(e));
  return out;
}

}  // namespace

ExprPtr as_base_type(ExprPtr e) {
  if (!is_domain(e->type.oid)) return e;
  const Type base = base_type(e->type);
  return domain_cast_node(std::move(e), base);
}

// Stored texts mean what they meant when they were written.
bool Analyzer::hides_builtin_type(const PgQuery__TypeName& t) {
  if (bound_names() != nullptr)
    return t.location >= 0 && bound_names()->constants.contains(t.location);
  if (stored_ || context_.catalog == nullptr) return false;
  const Oid type = types_.find_before_builtin(string_of(t.names[0]));
  return type != 0 && defining_object(type) != context_.new_table;
}

Result<Oid> Analyzer::user_type(const PgQuery__TypeName& t) {
  const std::string name = string_of(t.names[t.n_names - 1]);
  const std::string schema = t.n_names > 1 ? string_of(t.names[t.n_names - 2]) : "";
  if (stored_ && schema == kStoredTypeSchema) return stored_type_oid(name);
  if (bound_names() != nullptr) {
    const auto& constants = bound_names()->constants;
    if (const auto bound = constants.find(t.location); bound != constants.end())
      return bound->second.type;
  }
  if (context_.catalog == nullptr) return oid::kInvalid;
  if (!schema.empty() && !is_system_schema(schema) && schema != kTemporaryAlias &&
      context_.catalog->schema(context_.database, schema) == nullptr)
    return fail(sqlstate::kInvalidSchemaName, "schema \"" + schema + "\" does not exist",
                t.location);
  RETURN_IF_ERROR(at(require_schema_usage(context_, schema), t.location));
  Oid type = types_.find(schema, name);
  const auto is_new_table = [&] {
    return type != 0 && defining_object(type) == context_.new_table;
  };
  if (schema.empty() && is_new_table()) {
    type = 0;
    for (const std::string& in : context_.search_path) {
      if (type == 0 && !in.empty()) type = types_.find(in, name);
      if (is_new_table()) type = 0;
    }
  }
  if (is_system_row_type(type) && is_defining())
    return unsupported("the row type of a system relation in a stored query or expression",
                       t.location);
  if (type != 0 && new_view_ != nullptr) {
    new_view_->constants[t.location] = {type, ""};
    note_dependency(type, 0);
  }
  return type;
}

Result<ExprPtr> Analyzer::coerce_domain(ExprPtr e, Type target, CastContext how) {
  if (e->type.oid == target.oid) return e;
  ASSIGN_OR_RETURN(e, coerce(as_base_type(std::move(e)), base_type(target), how));
  if (!e) return e;
  if (is_domain(target.oid)) e = domain_cast_node(std::move(e), target);
  if (how == CastContext::kExplicit) e->is_explicit = true;
  return e;
}

}  // namespace quorate::sql
