// The functions and operators of citext. Most call those of text, and tell them to ignore case.
#include "values/extensions/available.h"
#include "values/extensions/citext/citext.h"
#include "values/extensions/type_functions.h"
#include "values/functions/aggregate_ops.h"
#include "values/functions/index/terms.h"
#include "values/functions/type_aggregates.h"
#include "values/types/array.h"
#include "values/types/text/collation.h"

namespace quorate::sql {
namespace citext {
namespace {

using extended::Args, extended::converted, extended::pure;
using oid::kBool, oid::kInt4, oid::kInt8, oid::kText, oid::kTextArray;
using type_functions::holds;

// Functions of text.
constexpr Oid kLower = 870, kUpper = 871, kStrpos = 868, kTranslate = 878, kILike = 1633,
              kNotILike = 1634, kMatches = 1238, kNotMatches = 1239, kRegexpMatch = 3397,
              kRegexpMatches = 2764, kRegexpReplace = 2285, kSplitToArray = 2768,
              kSplitToTable = 2766;

template <Oid kFunction>
Result<Datum> of_text(EvalContext& ctx, Args a) {
  return find_function(kFunction)->fn(ctx, a);
}

// --- order ---

// The order of the folded bytes, unless the collation changes what is equal.
Result<Datum> by_equality(EvalContext& ctx, Args a) {
  return Datum::of_int(compare(kType, equality_of_collation(ctx.collation), a[0], a[1]));
}

Result<Datum> by_collation(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(const Collation* order, ctx.order());
  return Datum::of_int(compare(kType, order, a[0], a[1]));
}

template <template <class> class Relation>
Result<Datum> first_if(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(const Datum first, (holds<by_collation, Relation>(ctx, a)));
  return a[first.as_bool() ? 0 : 1];
}

Result<Datum> hash_without_case(EvalContext& ctx, Args a) {
  std::vector<Datum> args(a.begin(), a.end());
  args[0] =
      Datum::of_bytes(type().collated_text(a[0], folding_of(order_of_collation(ctx.collation))));
  return type_functions::hash_as_text(ctx, args);
}

// --- searches ---

// The arguments of a function whose last parameter takes flags. The flag c keeps the case.
std::vector<Datum> with_flag_i(const FunctionInfo& function, Args a) {
  std::vector<Datum> args(a.begin(), a.end());
  args.resize(function.args.size(), Datum::of_bytes(""));
  const Bytes flags(args.back().as_bytes());
  if (flags.find('c') == Bytes::npos) args.back() = Datum::of_bytes(flags + "i");
  return args;
}

template <Oid kFunction>
Result<Datum> regexp(EvalContext& ctx, Args a) {
  const FunctionInfo& function = *find_function(kFunction);
  const std::vector<Datum> args = with_flag_i(function, a);
  ASSIGN_OR_RETURN(const Datum result, function.fn(ctx, args));
  return result.own();
}

template <Oid kFunction>
Result<std::unique_ptr<RowGenerator>> regexp_rows(EvalContext& ctx, Args a) {
  const FunctionInfo& function = *find_function(kFunction);
  return function.set_fn(ctx, with_flag_i(function, a));
}

// The regular expression that matches just this text.
Datum literal_pattern(const Datum& text) {
  return Datum::of_bytes(Bytes("***=").append(text.as_bytes()));
}

Result<Datum> position_of(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(const Datum text, of_text<kLower>(ctx, a.first(1)));
  ASSIGN_OR_RETURN(const Datum wanted, of_text<kLower>(ctx, a.last(1)));
  return of_text<kStrpos>(ctx, std::array{text, wanted});
}

Result<Datum> replace_all(EvalContext& ctx, Args a) {
  return regexp<kRegexpReplace>(
      ctx, std::array{a[0], literal_pattern(a[1]), a[2], Datum::of_bytes("g")});
}

Result<Datum> split_part(EvalContext& ctx, Args a) {
  const std::array args = {a[0], literal_pattern(a[1])};
  ASSIGN_OR_RETURN(const Datum split, regexp<kSplitToArray>(ctx, args));
  const std::vector<Datum> parts = Array::open(split).values;
  const auto at = static_cast<size_t>(a[2].as_int() - 1);
  return at < parts.size() ? parts[at].own() : Datum::null();
}

Result<Datum> translate(EvalContext& ctx, Args a) {
  std::array args = {a[0], a[1], a[2]};
  for (const ScalarFn in_case : {of_text<kLower>, of_text<kUpper>}) {
    ASSIGN_OR_RETURN(args[1], in_case(ctx, a.subspan(1, 1)));
    ASSIGN_OR_RETURN(const Datum text, of_text<kTranslate>(ctx, args));
    args[0] = text.own();
  }
  return args[0];
}

constexpr Oid kSmaller = 14023, kLarger = 14024;

// clang-format off
constexpr FunctionInfo kFunctions[] = {
    pure(14000, "citextin", kType, {oid::kCstring}, type_functions::in<kType>),
    pure(14001, "citextout", oid::kCstring, {kType}, type_functions::out<kType>),
    {14002, "citextrecv", kType, {oid::kInternal}, Volatility::kStable, true, type_functions::recv<kType>},
    {14003, "citextsend", oid::kBytea, {kType}, Volatility::kStable, true, type_functions::send<kType>},
    pure(14004, "citext", kType, {oid::kBpchar}, converted<oid::kBpchar, kType>),
    pure(14005, "citext", kType, {kBool}, converted<kBool, kType>),
    pure(14006, "citext", kType, {oid::kInet}, converted<oid::kInet, kType>),
    pure(14010, "citext_eq", kBool, {kType, kType}, holds<by_equality, std::equal_to>),
    pure(14011, "citext_ne", kBool, {kType, kType}, holds<by_equality, std::not_equal_to>),
    pure(14012, "citext_lt", kBool, {kType, kType}, holds<by_collation, std::less>),
    pure(14013, "citext_le", kBool, {kType, kType}, holds<by_collation, std::less_equal>),
    pure(14014, "citext_gt", kBool, {kType, kType}, holds<by_collation, std::greater>),
    pure(14015, "citext_ge", kBool, {kType, kType}, holds<by_collation, std::greater_equal>),
    pure(14016, "citext_pattern_lt", kBool, {kType, kType}, holds<by_equality, std::less>),
    pure(14017, "citext_pattern_le", kBool, {kType, kType}, holds<by_equality, std::less_equal>),
    pure(14018, "citext_pattern_gt", kBool, {kType, kType}, holds<by_equality, std::greater>),
    pure(14019, "citext_pattern_ge", kBool, {kType, kType}, holds<by_equality, std::greater_equal>),
    pure(14021, "citext_cmp", kInt4, {kType, kType}, by_collation),
    pure(14022, "citext_pattern_cmp", kInt4, {kType, kType}, by_equality),
    pure(kSmaller, "citext_smaller", kType, {kType, kType}, first_if<std::less>),
    pure(kLarger, "citext_larger", kType, {kType, kType}, first_if<std::greater>),
    pure(14025, "citext_hash", kInt4, {kType}, hash_without_case),
    pure(14026, "citext_hash_extended", kInt8, {kType, kInt8}, hash_without_case),
    pure(14030, "texticlike", kBool, {kType, kType}, of_text<kILike>),
    pure(14031, "texticnlike", kBool, {kType, kType}, of_text<kNotILike>),
    pure(14032, "texticregexeq", kBool, {kType, kType}, of_text<kMatches>),
    pure(14033, "texticregexne", kBool, {kType, kType}, of_text<kNotMatches>),
    pure(14034, "texticlike", kBool, {kType, kText}, of_text<kILike>),
    pure(14035, "texticnlike", kBool, {kType, kText}, of_text<kNotILike>),
    pure(14036, "texticregexeq", kBool, {kType, kText}, of_text<kMatches>),
    pure(14037, "texticregexne", kBool, {kType, kText}, of_text<kNotMatches>),
    pure(14040, "regexp_match", kTextArray, {kType, kType}, regexp<kRegexpMatch>),
    pure(14041, "regexp_match", kTextArray, {kType, kType, kText}, regexp<kRegexpMatch>),
    pure(14042, "regexp_replace", kText, {kType, kType, kText}, regexp<kRegexpReplace>),
    pure(14043, "regexp_replace", kText, {kType, kType, kText, kText}, regexp<kRegexpReplace>),
    pure(14044, "regexp_split_to_array", kTextArray, {kType, kType}, regexp<kSplitToArray>),
    pure(14045, "regexp_split_to_array", kTextArray, {kType, kType, kText}, regexp<kSplitToArray>),
    {14046, "regexp_matches", kTextArray, {kType, kType}, Volatility::kImmutable, true, nullptr, regexp_rows<kRegexpMatches>},
    {14047, "regexp_matches", kTextArray, {kType, kType, kText}, Volatility::kImmutable, true, nullptr, regexp_rows<kRegexpMatches>},
    {14048, "regexp_split_to_table", kText, {kType, kType}, Volatility::kImmutable, true, nullptr, regexp_rows<kSplitToTable>},
    {14049, "regexp_split_to_table", kText, {kType, kType, kText}, Volatility::kImmutable, true, nullptr, regexp_rows<kSplitToTable>},
    pure(14050, "strpos", kInt4, {kType, kType}, position_of),
    pure(14051, "replace", kText, {kType, kType, kType}, replace_all),
    pure(14052, "split_part", kText, {kType, kType, kInt4}, split_part),
    pure(14053, "translate", kText, {kType, kType, kText}, translate),
};

constexpr AggregateInfo kAggregates[] = {
    {.oid = 14060, .name = "min", .result = kType, .args = {kType}, .ops = ops<FoldState<kSmaller>>()},
    {.oid = 14061, .name = "max", .result = kType, .args = {kType}, .ops = ops<FoldState<kLarger>>()},
};

constexpr OperatorInfo kOperators[] = {
    {14100, "=", kType, kType, kBool, 14010, 14100, 14101, ComparisonKind::kEqual},
    {14101, "<>", kType, kType, kBool, 14011, 14101, 14100, ComparisonKind::kNotEqual},
    {14102, "<", kType, kType, kBool, 14012, 14104, 14105, ComparisonKind::kLess},
    {14103, "<=", kType, kType, kBool, 14013, 14105, 14104, ComparisonKind::kLessEqual},
    {14104, ">", kType, kType, kBool, 14014, 14102, 14103, ComparisonKind::kGreater},
    {14105, ">=", kType, kType, kBool, 14015, 14103, 14102, ComparisonKind::kGreaterEqual},
    {14106, "~<~", kType, kType, kBool, 14016, 14108, 14109},
    {14107, "~<=~", kType, kType, kBool, 14017, 14109, 14108},
    {14108, "~>~", kType, kType, kBool, 14018, 14106, 14107},
    {14109, "~>=~", kType, kType, kBool, 14019, 14107, 14106},
    {14110, "~~", kType, kType, kBool, 14030, 0, 14111},
    {14111, "!~~", kType, kType, kBool, 14031, 0, 14110},
    {14112, "~~*", kType, kType, kBool, 14030, 0, 14113},
    {14113, "!~~*", kType, kType, kBool, 14031, 0, 14112},
    {14114, "~", kType, kType, kBool, 14032, 0, 14115},
    {14115, "!~", kType, kType, kBool, 14033, 0, 14114},
    {14116, "~*", kType, kType, kBool, 14032, 0, 14117},
    {14117, "!~*", kType, kType, kBool, 14033, 0, 14116},
    {14118, "~~", kType, kText, kBool, 14034, 0, 14119},
    {14119, "!~~", kType, kText, kBool, 14035, 0, 14118},
    {14120, "~~*", kType, kText, kBool, 14034, 0, 14121},
    {14121, "!~~*", kType, kText, kBool, 14035, 0, 14120},
    {14122, "~", kType, kText, kBool, 14036, 0, 14123},
    {14123, "!~", kType, kText, kBool, 14037, 0, 14122},
    {14124, "~*", kType, kText, kBool, 14036, 0, 14125},
    {14125, "!~*", kType, kText, kBool, 14037, 0, 14124},
};
// clang-format on

constexpr IndexClass kHashClasses[] = {
    {14190, IndexMethod::kHash, "citext_ops", 14191, kType, 0, true, &kEqualTerms}};

}  // namespace
}  // namespace citext

ExtensionInfo citext_extension() {
  return {.name = "citext",
          .version = "1.6",
          .comment = "data type for case-insensitive character strings",
          .first_oid = 14000,
          .last_oid = 14199,
          .types = {&citext::type(), 1},
          .functions = citext::kFunctions,
          .operators = citext::kOperators,
          .aggregates = citext::kAggregates,
          .classes = citext::kHashClasses};
}

}  // namespace quorate::sql
