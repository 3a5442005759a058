#include "values/functions/eval_context.h"

#include "values/functions/regex/regex_cache.h"
#include "values/types/text/collation.h"

namespace quorate::sql {

EvalContext::EvalContext() = default;
EvalContext::~EvalContext() = default;

Result<const Collation*> EvalContext::letters(std::string_view what) const {
  const Collation* c = find_collation(collation == 0 ? kDefaultCollation : collation);
  if (c != nullptr) return c;
  return invalid_argument("could not determine which collation to use for " + std::string(what),
                          sqlstate::kIndeterminateCollation)
      .with_hint("Use the COLLATE clause to set the collation explicitly.");
}

Alphabet EvalContext::alphabet() const {
  const Collation* c = collation != 0 ? find_collation(collation) : nullptr;
  return c != nullptr ? c->alphabet() : Alphabet::kUnicode;
}

Result<const Collation*> EvalContext::open_order() const {
  ASSIGN_OR_RETURN(const Collation* c, letters("string comparison"));
  return c->order();
}

Result<const Collation*> EvalContext::open_equality() const {
  ASSIGN_OR_RETURN(const Collation* c, letters("string comparison"));
  return c->equality();
}

Status EvalContext::refuse_nondeterministic(std::string_view what) const {
  const Collation* c = equality_of_collation(collation);
  if (c == nullptr || c->text_order().deterministic) return {};
  return invalid_argument("nondeterministic collations are not supported for " + std::string(what),
                          sqlstate::kFeatureNotSupported);
}

RegexCache& EvalContext::regexes() {
  if (regexes_ == nullptr) regexes_ = std::make_unique<RegexCache>();
  return *regexes_;
}

}  // namespace quorate::sql
