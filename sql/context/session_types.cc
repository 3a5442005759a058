#include "sql/context/session_types.h"

#include "absl/cleanup/cleanup.h"
#include "base/stack.h"
#include "sql/analyze/stored_expr.h"
#include "sql/context/context.h"
#include "sql/plan/table_expressions.h"

namespace quorate::sql {

// Parameters are read before a transaction has a catalog, and rows may be sent after it.
CatalogPtr SessionTypes::catalog() const {
  if (s_.transaction.visible != nullptr) return s_.transaction.visible;
  if (s_.transaction.writer != nullptr) return s_.transaction.writer->snapshot();
  return s_.node.catalog.last_known();
}

Oid SessionTypes::database() const { return s_.state.database; }
std::vector<std::string> SessionTypes::path() const { return s_.search_path(); }
const SystemTables* SessionTypes::system_relations() const { return s_.node.system_tables; }

EnumLabels SessionTypes::newest_labels(Oid type) const {
  return labels_in(*s_.node.catalog.last_known(), type);
}

Result<std::shared_ptr<const SessionTypes::Constraints>> SessionTypes::constraints(
    Oid domain) const {
  check_stack();
  const CatalogPtr now = catalog();
  if (compiled_for_.lock() != now) {
    compiled_.clear();
    compiled_for_ = now;
  }
  if (const auto it = compiled_.find(domain); it != compiled_.end()) return it->second;
  const TypePtr type = type_descriptor(*now, domain);
  if (!type)
    return not_found("type with OID " + std::to_string(domain) + " does not exist",
                     sqlstate::kUndefinedObject);
  auto out = std::make_shared<Constraints>();
  if (is_domain(type->base.oid)) {
    ASSIGN_OR_RETURN(const auto below, constraints(type->base.oid));
    *out = *below;
  }
  out->not_null |= type->not_null;
  for (const CheckDescriptor& c : type->checks) {
    ASSIGN_OR_RETURN(const ExprPtr e,
                     bind_stored(c.expression_sql, domain_row(type->base, type->parent), now));
    ASSIGN_OR_RETURN(CompiledExpr compiled, compile_over_row(*e));
    out->checks.emplace_back(c.name, std::move(compiled));
  }
  return compiled_[domain] = std::move(out);
}

Status SessionTypes::check(Oid domain, const Datum& v) const {
  constexpr size_t kDepthMax = 8;
  ASSIGN_OR_RETURN(const auto rules, constraints(domain));
  const auto violation = [&](const std::string& message, SqlState state) -> Status {
    const CatalogPtr now = catalog();
    const TypeName type = name_of_type(*now, domain);
    return invalid_argument(message, state)
        .with_table(now->schema(type.schema)->name, "")
        .with_type(type.name);
  };
  if (rules->not_null && v.is_null())
    return violation("domain " + name(domain) + " does not allow null values",
                     sqlstate::kNotNullViolation);
  if (depth_ == kDepthMax)
    return resource_exhausted("stack depth limit exceeded", sqlstate::kStatementTooComplex);
  const TypeScope none(nullptr);  // a constraint may call a function that waits
  Frame frame;
  frame.row = {&v, 1};
  frame.context = &contexts_[depth_++];
  const absl::Cleanup leave = [this] { --depth_; };
  frame.context->io = s_.eval.io;
  frame.context->statement_micros = s_.eval.io.transaction_micros;
  frame.context->session = s_.eval.session;
  for (const auto& [constraint, condition] : rules->checks) {
    Datum holds;
    if (!condition.eval(frame, &holds)) return frame.error;
    if (holds.is_null() || holds.as_bool()) continue;
    return violation("value for domain " + name(domain) + " violates check constraint \"" +
                         constraint + "\"",
                     sqlstate::kCheckViolation)
        .with_constraint(constraint);
  }
  return {};
}

}  // namespace quorate::sql
