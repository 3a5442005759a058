// The functions, operators and operator classes of pg_trgm.
#include <algorithm>

#include "base/work_meter.h"
#include "values/extensions/available.h"
#include "values/extensions/pg_trgm/trigram_terms.h"
#include "values/extensions/pg_trgm/trigrams.h"
#include "values/types/array.h"
#include "values/types/text/letters.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace pg_trgm {
namespace {

using Args = std::span<const Datum>;

Result<Datum> show_trgm(EvalContext& context, Args a) {
  const auto readable = [](char c) {
    return c == ' ' || is_in_class(LetterClass::kAlnum, static_cast<uint8_t>(c), Alphabet::kAscii);
  };
  std::vector<Datum> shown;
  for (const Trigram trigram : trigrams_of(a[0].as_bytes(), context.alphabet())) {
    count_work(kCallWork);
    const Bytes bytes = bytes_of(trigram);
    shown.push_back(
        Datum::of_bytes(std::ranges::all_of(bytes, readable) ? bytes : "0x" + to_hex(bytes)));
  }
  return Array::of(oid::kText, std::move(shown)).to_datum();
}

Result<Datum> show_limit(EvalContext& context, Args) {
  ASSIGN_OR_RETURN(const double least, threshold(Extent::kWhole, context));
  return Datum::of_double(static_cast<float>(least));
}

Result<Datum> set_limit(EvalContext& context, Args a) {
  if (context.session == nullptr) return unimplemented("set_limit() in this place");
  const std::string value = to_text(Type{oid::kFloat4}, a[0], IoContext());
  RETURN_IF_ERROR(
      context.session->set_setting(threshold_name(Extent::kWhole), value, false).status());
  return show_limit(context, a);
}

// The argument at `kSought` is looked for in the other.
template <Extent kExtent, size_t kSought = 0>
Result<Datum> likeness(EvalContext& context, Args a) {
  ASSIGN_OR_RETURN(const float value, similarity(kExtent, a[kSought].as_bytes(),
                                                 a[1 - kSought].as_bytes(), context.alphabet()));
  return Datum::of_double(value);
}

template <Extent kExtent, size_t kSought = 0>
Result<Datum> distance(EvalContext& context, Args a) {
  ASSIGN_OR_RETURN(const Datum value, (likeness<kExtent, kSought>(context, a)));
  return Datum::of_double(static_cast<float>(1 - value.as_double()));
}

template <Extent kExtent, size_t kSought = 0>
Result<Datum> is_alike(EvalContext& context, Args a) {
  ASSIGN_OR_RETURN(const double least, threshold(kExtent, context));
  ASSIGN_OR_RETURN(const Datum value, (likeness<kExtent, kSought>(context, a)));
  return Datum::of_bool(value.as_double() >= least);
}

constexpr FunctionInfo measure(Oid number, std::string_view name, ScalarFn fn) {
  return {number, name, oid::kFloat4, {oid::kText, oid::kText}, Volatility::kImmutable, true, fn};
}
constexpr FunctionInfo predicate(Oid number, std::string_view name, ScalarFn fn) {
  return {number, name, oid::kBool, {oid::kText, oid::kText}, Volatility::kStable, true, fn};
}

constexpr FunctionInfo kFunctions[] = {
    {14450, "set_limit", oid::kFloat4, {oid::kFloat4}, Volatility::kVolatile, true, set_limit},
    {14451, "show_limit", oid::kFloat4, {}, Volatility::kStable, true, show_limit},
    {14452, "show_trgm", oid::kTextArray, {oid::kText}, Volatility::kImmutable, true, show_trgm},
    measure(14453, "similarity", likeness<Extent::kWhole>),
    measure(14454, "word_similarity", likeness<Extent::kStretch>),
    measure(14455, "strict_word_similarity", likeness<Extent::kWords>),
    predicate(14460, "similarity_op", is_alike<Extent::kWhole>),
    predicate(14461, "word_similarity_op", is_alike<Extent::kStretch>),
    predicate(14462, "word_similarity_commutator_op", is_alike<Extent::kStretch, 1>),
    predicate(14463, "strict_word_similarity_op", is_alike<Extent::kWords>),
    predicate(14464, "strict_word_similarity_commutator_op", is_alike<Extent::kWords, 1>),
    measure(14465, "similarity_dist", distance<Extent::kWhole>),
    measure(14466, "word_similarity_dist_op", distance<Extent::kStretch>),
    measure(14467, "word_similarity_dist_commutator_op", distance<Extent::kStretch, 1>),
    measure(14468, "strict_word_similarity_dist_op", distance<Extent::kWords>),
    measure(14469, "strict_word_similarity_dist_commutator_op", distance<Extent::kWords, 1>),
};

constexpr OperatorInfo kOperators[] = {
    {14500, "%", oid::kText, oid::kText, oid::kBool, 14460, 14500},
    {14501, "<%", oid::kText, oid::kText, oid::kBool, 14461, 14502},
    {14502, "%>", oid::kText, oid::kText, oid::kBool, 14462, 14501},
    {14503, "<<%", oid::kText, oid::kText, oid::kBool, 14463, 14504},
    {14504, "%>>", oid::kText, oid::kText, oid::kBool, 14464, 14503},
    {14505, "<->", oid::kText, oid::kText, oid::kFloat4, 14465, 14505},
    {14506, "<<->", oid::kText, oid::kText, oid::kFloat4, 14466, 14507},
    {14507, "<->>", oid::kText, oid::kText, oid::kFloat4, 14467, 14506},
    {14508, "<<<->", oid::kText, oid::kText, oid::kFloat4, 14468, 14509},
    {14509, "<->>>", oid::kText, oid::kText, oid::kFloat4, 14469, 14508},
};

constexpr IndexClass kClasses[] = {
    {14550, IndexMethod::kGin, "gin_trgm_ops", 14551, oid::kText, oid::kInt4, false,
     &kTrigramTerms},
    {14552, IndexMethod::kGist, "gist_trgm_ops", 14553, oid::kText, 0, false, &kTrigramTerms, false,
     ClassOptions::kSignature},
};

}  // namespace
}  // namespace pg_trgm

ExtensionInfo pg_trgm_extension() {
  return {.name = "pg_trgm",
          .version = "1.6",
          .comment = "text similarity measurement and index searching based on trigrams",
          .first_oid = 14450,
          .last_oid = 14599,
          .functions = pg_trgm::kFunctions,
          .operators = pg_trgm::kOperators,
          .classes = pg_trgm::kClasses,
          .absent_functions = "gin_ gtrgm_"};
}

}  // namespace quorate::sql
