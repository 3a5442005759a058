// unaccent: text without accents, as a function and as a dictionary of text search.
#include "values/extensions/available.h"
#include "values/extensions/unaccent/rules.h"
#include "values/search/dictionary.h"
#include "values/types/search/ts_vector.h"

namespace quorate::sql {
namespace unaccent {
namespace {

Result<Datum> strip_accents(EvalContext&, std::span<const Datum> a) {
  return Datum::of_bytes(without_accents(a[0].as_bytes()));
}

// The text stays where the dictionary gives no lexeme.
Result<Datum> by_dictionary(EvalContext& ctx, std::span<const Datum> a) {
  const auto oid = static_cast<Oid>(a[0].as_int());
  if (oid == kDictionary) return strip_accents(ctx, a.last(1));
  ASSIGN_OR_RETURN(const search::Dictionary dictionary, search::Dictionary::open(oid, ctx.io));
  const std::optional<std::string> lexeme = dictionary.lexize(a[1].as_bytes(), ctx.alphabet());
  return lexeme && (dictionary.is_filter() || !lexeme->empty()) ? Datum::of_bytes(*lexeme) : a[1];
}

constexpr FunctionInfo kFunctions[] = {
    // clang-format off
    {14400, "unaccent", oid::kText, {oid::kText}, Volatility::kStable, true, strip_accents},
    {14401, "unaccent", oid::kText, {oid::kRegdictionary, oid::kText}, Volatility::kStable, true, by_dictionary},
    // clang-format on
};

constexpr LibrarySymbol kSymbols[] = {{"unaccent_dict", 14400}, {"unaccent_dict", 14401}};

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
          .others = unaccent::kOthers,
          .symbols = unaccent::kSymbols,
          .absent_functions = "unaccent_"};
}

}  // namespace quorate::sql
