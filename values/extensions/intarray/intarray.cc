// intarray: arrays of integers as lists and as sets. All functions ignore an array's dimensions.
#include "values/extensions/available.h"
#include "values/extensions/intarray/query_int.h"
#include "values/extensions/type_functions.h"
#include "values/types/array.h"
#include "values/types/scan.h"

namespace quorate::sql {
namespace intarray {
namespace {

using extended::Args, extended::pure, extended::swapped;
using oid::kBool, oid::kInt4;
constexpr Oid kList = oid::kInt4Array;

// The elements of an array, or a single integer.
Result<Numbers> numbers_of(const Datum& value) {
  if (value.holds_int()) return Numbers{static_cast<int32_t>(value.as_int())};
  const Array array = Array::open(value);
  Numbers out;
  out.reserve(array.values.size());
  for (const Datum& element : array.values) {
    count_work(kByteWork);
    if (element.is_null())
      return invalid_argument("array must not contain nulls", sqlstate::kNullValueNotAllowed);
    out.push_back(static_cast<int32_t>(element.as_int()));
  }
  return out;
}

Result<Numbers> sorted_numbers(const Datum& value) {
  ASSIGN_OR_RETURN(Numbers out, numbers_of(value));
  std::sort(out.begin(), out.end(), CountedLess());
  return out;
}

void drop_repetitions(Numbers* numbers) {
  numbers->erase(std::unique(numbers->begin(), numbers->end()), numbers->end());
}

// With `original`, the result keeps that array's lower bounds, and its shape if it has its size.
Datum array_of(std::span<const int32_t> numbers, const Datum* original = nullptr) {
  std::vector<Datum> values;
  values.reserve(numbers.size());
  for (const int32_t n : numbers) {
    count_work(kByteWork);
    values.push_back(Datum::of_int(n));
  }
  Array out = Array::of(kInt4, std::move(values));
  if (original == nullptr || numbers.empty()) return out.to_datum();
  const ArrayDimensions dimensions = EncodedArray::open(*original).dimensions;
  out.dimensions.assign(dimensions.begin(), dimensions.end());
  if (array_cardinality(*original) != std::ssize(numbers)) {
    for (ArrayDimension& dimension : out.dimensions) dimension.length = 1;
    out.dimensions[0].length = static_cast<int32_t>(numbers.size());
  }
  return out.to_datum();
}

// --- as sets ---

enum SetPart : uint8_t { kLeftOnly = 1, kInBoth = 2, kRightOnly = 4 };

// The distinct numbers in some parts of the two arguments, sorted.
Result<Numbers> set_parts(Args a, int parts) {
  ASSIGN_OR_RETURN(Numbers left, sorted_numbers(a[0]));
  ASSIGN_OR_RETURN(Numbers right, sorted_numbers(a[1]));
  drop_repetitions(&left);
  drop_repetitions(&right);
  Numbers out;
  for (size_t i = 0, k = 0; i < left.size() || k < right.size();) {
    const SetPart part = k == right.size() || (i < left.size() && left[i] < right[k]) ? kLeftOnly
                         : i == left.size() || right[k] < left[i]                     ? kRightOnly
                                                                                      : kInBoth;
    if ((parts & part) != 0) out.push_back(part == kRightOnly ? right[k] : left[i]);
    i += part != kRightOnly;
    k += part != kLeftOnly;
  }
  return out;
}

template <int kParts>
Result<Datum> set_of(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(const Numbers numbers, set_parts(a, kParts));
  return array_of(numbers);
}

template <int kParts, bool kEmpty>
Result<Datum> set_is_empty(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(const Numbers numbers, set_parts(a, kParts));
  return Datum::of_bool(numbers.empty() == kEmpty);
}

template <bool kSame>
Result<Datum> same_elements(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(const Numbers left, sorted_numbers(a[0]));
  ASSIGN_OR_RETURN(const Numbers right, sorted_numbers(a[1]));
  return Datum::of_bool((left == right) == kSame);
}

Result<Datum> fits_query(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(const Numbers numbers, sorted_numbers(a[0]));
  ASSIGN_OR_RETURN(const bool fits, satisfies(numbers, a[1].as_bytes()));
  return Datum::of_bool(fits);
}

// --- as lists ---

Result<Datum> count_elements(EvalContext&, Args a) {
  return Datum::of_int(array_cardinality(a[0]));
}

Result<Datum> concatenate(EvalContext&, Args a) {
  Numbers out;
  for (const Datum& part : a) {
    ASSIGN_OR_RETURN(const Numbers numbers, numbers_of(part));
    out.insert(out.end(), numbers.begin(), numbers.end());
  }
  return array_of(out);
}

template <bool kDescending>
Result<Datum> sort_elements(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(Numbers numbers, sorted_numbers(a[0]));
  bool descending = kDescending;
  if (a.size() > 1 && numbers.size() > 1) {
    descending = equals_ignoring_case(a[1].as_bytes(), "desc");
    if (!descending && !equals_ignoring_case(a[1].as_bytes(), "asc"))
      return invalid_argument(R"(second parameter must be "ASC" or "DESC")");
  }
  if (descending) std::reverse(numbers.begin(), numbers.end());
  return array_of(numbers, a.data());
}

Result<Datum> without_repetitions(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(Numbers numbers, numbers_of(a[0]));
  drop_repetitions(&numbers);
  return array_of(numbers, a.data());
}

Result<Datum> without_element(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(Numbers numbers, numbers_of(a[0]));
  std::erase(numbers, a[1].as_int());
  return array_of(numbers, a.data());
}

Result<Datum> position(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(const Numbers numbers, numbers_of(a[0]));
  const auto found = std::find(numbers.begin(), numbers.end(), a[1].as_int());
  return Datum::of_int(found == numbers.end() ? 0 : found - numbers.begin() + 1);
}

// A negative start counts from the end. A length that is not positive leaves so many out at the end.
Result<Datum> subarray(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(const Numbers numbers, numbers_of(a[0]));
  const int64_t size = std::ssize(numbers), given = a[1].as_int();
  const int64_t start = given < 0 ? size + given : std::max<int64_t>(given - 1, 0);
  const int64_t length = a.size() > 2 ? a[2].as_int() : 0;
  const int64_t first = std::clamp<int64_t>(start, 0, size),
                end = std::clamp((length > 0 ? start : size) + length, first, size);
  return array_of({numbers.data() + first, numbers.data() + end});
}

// --- query_int has no binary form ---

Status no_binary_form(std::string_view direction) {
  return invalid_argument(
      "no binary " + std::string(direction) + " function available for type query_int",
      sqlstate::kUndefinedFunction);
}
Result<Datum> refuse_receive(Type, WireReader&, const IoContext&) {
  return no_binary_form("input");
}
Status refuse_send(Oid, const Datum&, const IoContext&, Bytes&) { return no_binary_form("output"); }

constexpr int kInEither = kLeftOnly | kInBoth | kRightOnly;

// clang-format off
constexpr FunctionInfo kFunctions[] = {
    pure(15500, "bqarr_in", kQuery, {oid::kCstring}, type_functions::in<kQuery>),
    pure(15501, "bqarr_out", oid::kCstring, {kQuery}, type_functions::out<kQuery>),
    pure(15502, "boolop", kBool, {kList, kQuery}, fits_query),
    pure(15503, "rboolop", kBool, {kQuery, kList}, swapped<fits_query>),
    pure(15504, "_int_contains", kBool, {kList, kList}, set_is_empty<kRightOnly, true>),
    pure(15505, "_int_contained", kBool, {kList, kList}, set_is_empty<kLeftOnly, true>),
    pure(15506, "_int_overlap", kBool, {kList, kList}, set_is_empty<kInBoth, false>),
    pure(15507, "_int_same", kBool, {kList, kList}, same_elements<true>),
    pure(15508, "_int_different", kBool, {kList, kList}, same_elements<false>),
    pure(15509, "_int_union", kList, {kList, kList}, set_of<kInEither>),
    pure(15510, "_int_inter", kList, {kList, kList}, set_of<kInBoth>),
    pure(15511, "intset_subtract", kList, {kList, kList}, set_of<kLeftOnly>),
    pure(15512, "intset_union_elem", kList, {kList, kInt4}, set_of<kInEither>),
    pure(15513, "intset", kList, {kInt4}, concatenate),
    pure(15514, "icount", kInt4, {kList}, count_elements),
    pure(15515, "sort", kList, {kList, oid::kText}, sort_elements<false>),
    pure(15516, "sort", kList, {kList}, sort_elements<false>),
    pure(15517, "sort_asc", kList, {kList}, sort_elements<false>),
    pure(15518, "sort_desc", kList, {kList}, sort_elements<true>),
    pure(15519, "uniq", kList, {kList}, without_repetitions),
    pure(15520, "idx", kInt4, {kList, kInt4}, position),
    pure(15521, "subarray", kList, {kList, kInt4, kInt4}, subarray),
    pure(15522, "subarray", kList, {kList, kInt4}, subarray),
    pure(15523, "intarray_push_elem", kList, {kList, kInt4}, concatenate),
    pure(15524, "intarray_push_array", kList, {kList, kList}, concatenate),
    pure(15525, "intarray_del_elem", kList, {kList, kInt4}, without_element),
};

constexpr OperatorInfo kOperators[] = {
    {15580, "@@", kList, kQuery, kBool, 15502, 15581},
    {15581, "~~", kQuery, kList, kBool, 15503, 15580},
    {15582, "@>", kList, kList, kBool, 15504, 15583},
    {15583, "<@", kList, kList, kBool, 15505, 15582},
    {15584, "&&", kList, kList, kBool, 15506, 15584},
    {15585, "#", 0, kList, kInt4, 15514},
    {15586, "#", kList, kInt4, kInt4, 15520},
    {15587, "+", kList, kInt4, kList, 15523},
    {15588, "+", kList, kList, kList, 15524},
    {15589, "-", kList, kInt4, kList, 15525},
    {15590, "-", kList, kList, kList, 15511},
    {15591, "|", kList, kInt4, kList, 15512},
    {15592, "|", kList, kList, kList, 15509, 15592},
    {15593, "&", kList, kList, kList, 15510, 15593},
};

constexpr IndexClass kClasses[] = {
    {15630, IndexMethod::kGist, "gist__int_ops", 15631, kList, 0, true, &kNumberTerms, false, ClassOptions::kRangeCount, {}, {"=", "&&"}},
    {15632, IndexMethod::kGist, "gist__intbig_ops", 15633, kList, 0, false, &kNumberTerms, false, ClassOptions::kSignature, {}, {"=", "&&"}},
    {15634, IndexMethod::kGin, "gin__int_ops", 15635, kList, kInt4, false, &kNumberTerms},
};
// clang-format on

constexpr TypeInfo kInfo = {.oid = kQuery,
                            .name = "query_int",
                            .sql_name = "query_int",
                            .array = kQuery + 1,
                            .io_stem = "bqarr_"};

constexpr ExtensionType kTypes[] = {{.info = kInfo,
                                     .array = array_row(kInfo, "_query_int"),
                                     .ops = {.input = read_query_int,
                                             .output = type_functions::put_as_held,
                                             .receive = refuse_receive,
                                             .send = refuse_send,
                                             .ordered = false},
                                     .is_valid = type_functions::is_valid_text<kQuery>}};

}  // namespace
}  // namespace intarray

ExtensionInfo intarray_extension() {
  return {.name = "intarray",
          .version = "1.5",
          .comment = "functions, operators, and index support for 1-D arrays of integers",
          .first_oid = 15500,
          .last_oid = 15649,
          .types = intarray::kTypes,
          .functions = intarray::kFunctions,
          .operators = intarray::kOperators,
          .classes = intarray::kClasses,
          .absent_functions = "_int g_int ginint4_ querytree"};
}

}  // namespace quorate::sql
