// The user types that a session sees, and its compiled domain constraints.
#pragma once

#include <map>

#include "sql/catalog/types.h"
#include "sql/eval/expr_eval.h"

namespace quorate::sql {

class SessionContext;

class SessionTypes final : public CatalogTypes {
 public:
  explicit SessionTypes(SessionContext& session) : s_(session) {}

  EnumLabels newest_labels(Oid type) const override;
  Status check(Oid domain, const Datum& v) const override;

 private:
  struct Constraints {
    bool not_null = false;
    std::vector<std::pair<std::string, CompiledExpr>> checks;
  };
  Result<std::shared_ptr<const Constraints>> constraints(Oid domain) const;
  CatalogPtr catalog() const override;
  Oid database() const override;
  std::vector<std::string> path() const override;
  const SystemTables* system_relations() const override;

  SessionContext& s_;
  mutable std::weak_ptr<const CatalogSnapshot> compiled_for_;
  mutable std::map<Oid, std::shared_ptr<const Constraints>> compiled_;
  // A constraint may cast to a domain: one context for each level.
  mutable std::map<size_t, EvalContext> contexts_;
  mutable size_t depth_ = 0;
};

}  // namespace quorate::sql
