// unaccent: text without accents, as a function and as a dictionary of text search.
#include "values/extensions/available.h"
#include "values/extensions/unaccent/rules.h"

namespace quorate::sql {
namespace unaccent {
namespace {

constexpr Oid kRegdictionary = 3769;

Result<Datum> strip_accents(EvalContext&, std::span<const Datum> a) {
  if (a.size() > 1 && a[0].as_int() != kDictionary)
    return unimplemented("unaccent() with another dictionary");
  return Datum::of_bytes(without_accents(a.back().as_bytes()));
}

constexpr FunctionInfo kFunctions[] = {
    // clang-format off
    {14400, "unaccent", oid::kText, {oid::kText}, Volatility::kStable, true, strip_accents},
    {14401, "unaccent", oid::kText, {kRegdictionary, oid::kText}, Volatility::kStable, true, strip_accents},
    // clang-format on
};

constexpr OtherMember kOthers[] = {{3600, kDictionary, "text search dictionary", "unaccent"},
                                   {3764, kTemplate, "text search template", "unaccent"}};

}  // namespace
}  // namespace unaccent

ExtensionInfo unaccent_extension() {
  return {.name = "unaccent",
          .version = "1.1",
          .comment = "text search dictionary that removes accents",
          .first_oid = 14400,
          .last_oid = 14449,
          .functions = unaccent::kFunctions,
          .others = unaccent::kOthers};
}

}  // namespace quorate::sql
