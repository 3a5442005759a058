// ltree: paths in a tree of labels, and the queries that find them.
#include "fmt/format.h"
#include "values/extensions/available.h"
#include "values/extensions/ltree/path_terms.h"
#include "values/extensions/ltree/queries.h"
#include "values/extensions/type_functions.h"
#include "values/types/array.h"

namespace quorate::sql {
namespace ltree {
namespace {

using extended::Args, extended::pure, extended::swapped;
using oid::kBool, oid::kInt4, oid::kText;
using type_functions::holds;

// --- binary forms: the version 1, and the text ---

Result<Datum> receive_versioned(Type type, WireReader& in, const IoContext& io) {
  if (const uint64_t version = in.number(1); version != 1)
    return invalid_argument(
        fmt::format("unsupported {} version number {}", type_info(type.oid).name, version),
        sqlstate::kInternalError);
  ASSIGN_OR_RETURN(const Datum text, receive_binary(Type{kText}, in.bytes(in.rest.size()), io));
  return input_text(type, text.as_bytes(), io);
}

Status send_versioned(Oid, const Datum& v, const IoContext& io, Bytes& out) {
  out += '\1';
  return send_binary(Type{kText}, v, io, out);
}

// --- parts of paths ---

Result<Datum> count_levels(EvalContext&, Args a) {
  return Datum::of_int(std::ssize(split(a[0].as_bytes())));
}

Result<Datum> labels_between(const Labels& labels, int64_t start, int64_t end) {
  if (start < 0 || start >= std::ssize(labels) || start > end)
    return invalid_argument("invalid positions");
  return Datum::of_bytes(
      joined({labels.data() + start, labels.data() + std::min(end, std::ssize(labels))}));
}

Result<Datum> subtree(EvalContext&, Args a) {
  return labels_between(split(a[0].as_bytes()), a[1].as_int(), a[2].as_int());
}

// Negative numbers count from the end. PostgreSQL goes round a second time for the start.
Result<Datum> subpath(EvalContext&, Args a) {
  const Labels labels = split(a[0].as_bytes());
  const int64_t size = std::ssize(labels), length = a.size() > 2 ? a[2].as_int() : size;
  int64_t start = a[1].as_int();
  for (int round = 0; round < 2 && start < 0; ++round) start += size;
  return labels_between(labels, start, (length < 0 ? size : start) + length);
}

Result<Datum> find_subpath(EvalContext&, Args a) {
  const Labels labels = split(a[0].as_bytes());
  const BytesView wanted = a[1].as_bytes();
  const int64_t size = std::ssize(labels), start = a.size() > 2 ? a[2].as_int() : 0;
  for (int64_t i = start < 0 ? std::max<int64_t>(0, size + start) : start; i < size; ++i) {
    count_work(kItemWork + wanted.size());
    if (!wanted.empty() && is_ancestor(wanted, joined({labels.data() + i, labels.data() + size})))
      return Datum::of_int(i);
  }
  return Datum::of_int(-1);
}

Result<Datum> as_held(EvalContext&, Args a) { return a[0]; }

Result<Datum> concatenate(EvalContext&, Args a) {
  const BytesView left = a[0].as_bytes(), right = a[1].as_bytes();
  if (left.empty() || right.empty()) return a[left.empty() ? 1 : 0];
  RETURN_IF_ERROR(check_levels("ltree levels", split(left).size() + split(right).size()));
  return Datum::of_bytes(Bytes(left).append(".").append(right));
}

template <size_t kTextAt>
Result<Datum> concatenate_text(EvalContext& ctx, Args a) {
  RETURN_IF_ERROR(read_path({}, a[kTextAt].as_bytes(), ctx.io));
  return concatenate(ctx, a);
}

// --- arrays ---

Result<Array> open_list(const Datum& value) {
  Array array = Array::open(value);
  if (array.dimensions.size() > 1)
    return invalid_argument("array must be one-dimensional", sqlstate::kArraySubscriptError);
  if (std::ranges::any_of(array.values, &Datum::is_null))
    return invalid_argument("array must not contain nulls", sqlstate::kNullValueNotAllowed);
  return array;
}

// The longest path that is a proper ancestor of each.
Result<Datum> common_ancestor(EvalContext&, Args paths) {
  Labels common;
  for (const Datum& path : paths) {
    Labels labels = split(path.as_bytes());
    if (labels.empty()) return Datum::null();
    labels.pop_back();
    if (&path == paths.data()) common = labels;
    common.erase(std::ranges::mismatch(common, labels).in1, common.end());
  }
  return paths.empty() ? Datum::null() : Datum::of_bytes(joined(common));
}

Result<Datum> common_ancestor_of_array(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(const Array array, open_list(a[0]));
  return common_ancestor(ctx, array.values);
}

// The last argument is the array of a VARIADIC parameter.
Result<Datum> common_ancestor_of_many(EvalContext& ctx, Args a) {
  std::vector<Datum> paths = Array::open(a.back()).values;
  paths.insert(paths.end(), a.begin(), a.end() - 1);
  if (std::ranges::any_of(paths, &Datum::is_null)) return Datum::null();
  return common_ancestor(ctx, paths);
}

// The first element of the argument `at` for which the test holds in the array's place, or null.
Result<Datum> first_passing(EvalContext& ctx, Args a, size_t at, ScalarFn test) {
  ASSIGN_OR_RETURN(const Array array, open_list(a[at]));
  std::array args = {a[0], a[1]};
  for (const Datum& element : array.values) {
    count_work(kCallWork);
    args[at] = element;
    ASSIGN_OR_RETURN(const Datum passes, test(ctx, args));
    if (passes.as_bool()) return element.own();
  }
  return Datum::null();
}

template <ScalarFn kTest>
Result<Datum> first_of(EvalContext& ctx, Args a) {
  return first_passing(ctx, a, 0, kTest);
}

template <size_t kAt, ScalarFn kTest>
Result<Datum> any_of(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(const Datum found, first_passing(ctx, a, kAt, kTest));
  return Datum::of_bool(!found.is_null());
}

// --- tests of one path ---

Result<Datum> is_above(EvalContext&, Args a) {
  return Datum::of_bool(is_ancestor(a[0].as_bytes(), a[1].as_bytes()));
}

Result<Datum> fits_pattern(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(const Pattern pattern, parse_pattern(a[1].as_bytes()));
  return Datum::of_bool(matches(pattern, a[0].as_bytes()));
}

Result<Datum> fits_text_query(EvalContext&, Args a) {
  ASSIGN_OR_RETURN(const BooleanQuery query, parse_text_query(a[1].as_bytes()));
  return Datum::of_bool(matches(query, a[0].as_bytes()));
}

constexpr ScalarFn kOrder = type_functions::cmp<kPath>;

// clang-format off
constexpr FunctionInfo kFunctions[] = {
    pure(15000, "ltree_in", kPath, {oid::kCstring}, type_functions::in<kPath>),
    pure(15001, "ltree_out", oid::kCstring, {kPath}, type_functions::out<kPath>),
    pure(15002, "ltree_recv", kPath, {oid::kInternal}, type_functions::recv<kPath>),
    pure(15003, "ltree_send", oid::kBytea, {kPath}, type_functions::send<kPath>),
    pure(15004, "lquery_in", kPattern, {oid::kCstring}, type_functions::in<kPattern>),
    pure(15005, "lquery_out", oid::kCstring, {kPattern}, type_functions::out<kPattern>),
    pure(15006, "lquery_recv", kPattern, {oid::kInternal}, type_functions::recv<kPattern>),
    pure(15007, "lquery_send", oid::kBytea, {kPattern}, type_functions::send<kPattern>),
    pure(15008, "ltxtq_in", kTextQuery, {oid::kCstring}, type_functions::in<kTextQuery>),
    pure(15009, "ltxtq_out", oid::kCstring, {kTextQuery}, type_functions::out<kTextQuery>),
    pure(15010, "ltxtq_recv", kTextQuery, {oid::kInternal}, type_functions::recv<kTextQuery>),
    pure(15011, "ltxtq_send", oid::kBytea, {kTextQuery}, type_functions::send<kTextQuery>),
    pure(15012, "ltree_eq", kBool, {kPath, kPath}, holds<kOrder, std::equal_to>),
    pure(15013, "ltree_ne", kBool, {kPath, kPath}, holds<kOrder, std::not_equal_to>),
    pure(15014, "ltree_lt", kBool, {kPath, kPath}, holds<kOrder, std::less>),
    pure(15015, "ltree_le", kBool, {kPath, kPath}, holds<kOrder, std::less_equal>),
    pure(15016, "ltree_gt", kBool, {kPath, kPath}, holds<kOrder, std::greater>),
    pure(15017, "ltree_ge", kBool, {kPath, kPath}, holds<kOrder, std::greater_equal>),
    pure(15018, "ltree_cmp", kInt4, {kPath, kPath}, kOrder),
    pure(15019, "subltree", kPath, {kPath, kInt4, kInt4}, subtree),
    pure(15020, "subpath", kPath, {kPath, kInt4, kInt4}, subpath),
    pure(15021, "subpath", kPath, {kPath, kInt4}, subpath),
    pure(15022, "index", kInt4, {kPath, kPath}, find_subpath),
    pure(15023, "index", kInt4, {kPath, kPath, kInt4}, find_subpath),
    pure(15024, "nlevel", kInt4, {kPath}, count_levels),
    pure(15025, "ltree2text", kText, {kPath}, as_held),
    pure(15026, "text2ltree", kPath, {kText}, type_functions::in<kPath>),
    pure(15027, "ltree_addltree", kPath, {kPath, kPath}, concatenate),
    pure(15028, "ltree_addtext", kPath, {kPath, kText}, concatenate_text<1>),
    pure(15029, "ltree_textadd", kPath, {kText, kPath}, concatenate_text<0>),
    pure(15030, "lca", kPath, {kPaths}, common_ancestor_of_array),
    pure(15031, "lca", kPath, {kPath, kPath}, common_ancestor),
    pure(15032, "lca", kPath, {kPath, kPath, kPath}, common_ancestor),
    pure(15033, "lca", kPath, {kPath, kPath, kPath, kPath}, common_ancestor),
    pure(15034, "lca", kPath, {kPath, kPath, kPath, kPath, kPath}, common_ancestor),
    pure(15035, "lca", kPath, {kPath, kPath, kPath, kPath, kPath, kPath}, common_ancestor),
    {15036, "lca", kPath, {kPath, kPath, kPath, kPath, kPath, kPath, kPaths}, Volatility::kImmutable, true, common_ancestor_of_many, nullptr, kPath},
    pure(15040, "ltree_isparent", kBool, {kPath, kPath}, is_above),
    pure(15041, "ltree_risparent", kBool, {kPath, kPath}, swapped<is_above>),
    pure(15042, "ltq_regex", kBool, {kPath, kPattern}, fits_pattern),
    pure(15043, "ltq_rregex", kBool, {kPattern, kPath}, swapped<fits_pattern>),
    pure(15044, "lt_q_regex", kBool, {kPath, kPatterns}, any_of<1, fits_pattern>),
    pure(15045, "lt_q_rregex", kBool, {kPatterns, kPath}, swapped<any_of<1, fits_pattern>>),
    pure(15046, "ltxtq_exec", kBool, {kPath, kTextQuery}, fits_text_query),
    pure(15047, "ltxtq_rexec", kBool, {kTextQuery, kPath}, swapped<fits_text_query>),
    pure(15048, "_ltree_isparent", kBool, {kPaths, kPath}, any_of<0, is_above>),
    pure(15049, "_ltree_r_isparent", kBool, {kPath, kPaths}, swapped<any_of<0, is_above>>),
    pure(15050, "_ltree_risparent", kBool, {kPaths, kPath}, any_of<0, swapped<is_above>>),
    pure(15051, "_ltree_r_risparent", kBool, {kPath, kPaths}, swapped<any_of<0, swapped<is_above>>>),
    pure(15052, "_ltq_regex", kBool, {kPaths, kPattern}, any_of<0, fits_pattern>),
    pure(15053, "_ltq_rregex", kBool, {kPattern, kPaths}, swapped<any_of<0, fits_pattern>>),
    pure(15054, "_lt_q_regex", kBool, {kPaths, kPatterns}, any_of<1, any_of<0, fits_pattern>>),
    pure(15055, "_lt_q_rregex", kBool, {kPatterns, kPaths}, swapped<any_of<1, any_of<0, fits_pattern>>>),
    pure(15056, "_ltxtq_exec", kBool, {kPaths, kTextQuery}, any_of<0, fits_text_query>),
    pure(15057, "_ltxtq_rexec", kBool, {kTextQuery, kPaths}, swapped<any_of<0, fits_text_query>>),
    pure(15060, "_ltree_extract_isparent", kPath, {kPaths, kPath}, first_of<is_above>),
    pure(15061, "_ltree_extract_risparent", kPath, {kPaths, kPath}, first_of<swapped<is_above>>),
    pure(15062, "_ltq_extract_regex", kPath, {kPaths, kPattern}, first_of<fits_pattern>),
    pure(15063, "_ltxtq_extract_exec", kPath, {kPaths, kTextQuery}, first_of<fits_text_query>),
};

// Those with ^ are the same as those without, but use no index.
constexpr OperatorInfo kOperators[] = {
    {15130, "=", kPath, kPath, kBool, 15012, 15130, 15131, ComparisonKind::kEqual},
    {15131, "<>", kPath, kPath, kBool, 15013, 15131, 15130, ComparisonKind::kNotEqual},
    {15132, "<", kPath, kPath, kBool, 15014, 15134, 15135, ComparisonKind::kLess},
    {15133, "<=", kPath, kPath, kBool, 15015, 15135, 15134, ComparisonKind::kLessEqual},
    {15134, ">", kPath, kPath, kBool, 15016, 15132, 15133, ComparisonKind::kGreater},
    {15135, ">=", kPath, kPath, kBool, 15017, 15133, 15132, ComparisonKind::kGreaterEqual},
    {15136, "||", kPath, kPath, kPath, 15027},
    {15137, "||", kPath, kText, kPath, 15028},
    {15138, "||", kText, kPath, kPath, 15029},
    {15139, "?@>", kPaths, kPath, kPath, 15060},
    {15140, "?<@", kPaths, kPath, kPath, 15061},
    {15141, "?~", kPaths, kPattern, kPath, 15062},
    {15142, "?@", kPaths, kTextQuery, kPath, 15063},
    {15150, "@>", kPath, kPath, kBool, 15040, 15151},
    {15151, "<@", kPath, kPath, kBool, 15041, 15150},
    {15152, "^@>", kPath, kPath, kBool, 15040, 15153},
    {15153, "^<@", kPath, kPath, kBool, 15041, 15152},
    {15154, "~", kPath, kPattern, kBool, 15042, 15155},
    {15155, "~", kPattern, kPath, kBool, 15043, 15154},
    {15156, "^~", kPath, kPattern, kBool, 15042, 15157},
    {15157, "^~", kPattern, kPath, kBool, 15043, 15156},
    {15158, "?", kPath, kPatterns, kBool, 15044, 15159},
    {15159, "?", kPatterns, kPath, kBool, 15045, 15158},
    {15160, "^?", kPath, kPatterns, kBool, 15044, 15161},
    {15161, "^?", kPatterns, kPath, kBool, 15045, 15160},
    {15162, "@", kPath, kTextQuery, kBool, 15046, 15163},
    {15163, "@", kTextQuery, kPath, kBool, 15047, 15162},
    {15164, "^@", kPath, kTextQuery, kBool, 15046, 15165},
    {15165, "^@", kTextQuery, kPath, kBool, 15047, 15164},
    {15166, "@>", kPaths, kPath, kBool, 15048, 15167},
    {15167, "<@", kPath, kPaths, kBool, 15049, 15166},
    {15168, "^@>", kPaths, kPath, kBool, 15048, 15169},
    {15169, "^<@", kPath, kPaths, kBool, 15049, 15168},
    {15170, "<@", kPaths, kPath, kBool, 15050, 15171},
    {15171, "@>", kPath, kPaths, kBool, 15051, 15170},
    {15172, "^<@", kPaths, kPath, kBool, 15050, 15173},
    {15173, "^@>", kPath, kPaths, kBool, 15051, 15172},
    {15174, "~", kPaths, kPattern, kBool, 15052, 15175},
    {15175, "~", kPattern, kPaths, kBool, 15053, 15174},
    {15176, "^~", kPaths, kPattern, kBool, 15052, 15177},
    {15177, "^~", kPattern, kPaths, kBool, 15053, 15176},
    {15178, "?", kPaths, kPatterns, kBool, 15054, 15179},
    {15179, "?", kPatterns, kPaths, kBool, 15055, 15178},
    {15180, "^?", kPaths, kPatterns, kBool, 15054, 15181},
    {15181, "^?", kPatterns, kPaths, kBool, 15055, 15180},
    {15182, "@", kPaths, kTextQuery, kBool, 15056, 15183},
    {15183, "@", kTextQuery, kPaths, kBool, 15057, 15182},
    {15184, "^@", kPaths, kTextQuery, kBool, 15056, 15185},
    {15185, "^@", kTextQuery, kPaths, kBool, 15057, 15184},
};

constexpr BtreeClass kBtreeClasses[] = {{15250, "ltree_ops", 15251, kPath, 15130, "ltree_ops"}};

// PostgreSQL has the class for hash indexes since version 17.
constexpr IndexClass kClasses[] = {
    {15252, IndexMethod::kGist, "gist_ltree_ops", 15253, kPath, 0, true, &kPathTerms, false, ClassOptions::kSignature, {}, {"="}},
    {15254, IndexMethod::kGist, "gist__ltree_ops", 15255, kPaths, 0, true, &kPathArrayTerms, false, ClassOptions::kSignature},
    {15256, IndexMethod::kHash, "hash_ltree_ops", 15257, kPath, 0, true, &kEqualTerms},
};
// clang-format on

template <Oid kType>
constexpr ExtensionType held_as_text(std::string_view name, std::string_view array_name,
                                     std::string_view io_stem, decltype(TypeOps::input) input) {
  const TypeInfo info = {.oid = kType,
                         .name = name,
                         .sql_name = name,
                         .array = kType + 1,
                         .storage = 'x',
                         .io_stem = io_stem};
  return {.info = info,
          .array = array_row(info, array_name),
          .ops = {.input = input,
                  .output = type_functions::put_as_held,
                  .receive = receive_versioned,
                  .send = send_versioned,
                  .ordered = kType == kPath},
          .classes = std::span(kBtreeClasses, kType == kPath ? 1 : 0),
          .is_valid = type_functions::is_valid_text<kType>};
}

constexpr ExtensionType kTypes[] = {
    held_as_text<kPath>("ltree", "_ltree", "ltree_", read_path),
    held_as_text<kPattern>("lquery", "_lquery", "lquery_", read_pattern),
    held_as_text<kTextQuery>("ltxtquery", "_ltxtquery", "ltxtq_", read_text_query)};

}  // namespace
}  // namespace ltree

ExtensionInfo ltree_extension() {
  return {.name = "ltree",
          .version = "1.2",
          .comment = "data type for hierarchical tree-like structures",
          .first_oid = 15000,
          .last_oid = 15299,
          .types = ltree::kTypes,
          .functions = ltree::kFunctions,
          .operators = ltree::kOperators,
          .classes = ltree::kClasses,
          .absent_functions = "ltree _ltree_ lca"};
}

}  // namespace quorate::sql
