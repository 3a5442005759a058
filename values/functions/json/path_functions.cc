// Evaluates a jsonpath over jsonb: the jsonb_path_ functions, @? and @@.
#include <cmath>
#include <deque>

#include "base/defect.h"
#include "base/stack.h"
#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/functions/families.h"
#include "values/functions/json/path_datetime.h"
#include "values/functions/regex/regex.h"
#include "values/functions/regex/regex_cache.h"
#include "values/functions/row_list.h"
#include "values/types/json/json.h"
#include "values/types/json/json_path.h"
#include "values/types/numbers/numeric.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

using Args = std::span<const Datum>;
using Rows = Result<std::unique_ptr<RowGenerator>>;

// Limits of one call. A unit of work is about one byte read.
constexpr size_t kPathWorkMax = 2'000'000'000, kWorkOfStep = 100, kPathMemoryMax = 128u << 20;
constexpr int kPathNestingMax = 1000;

struct PathItem {
  std::string_view json;
  const PathDateTime* datetime = nullptr;
  bool is(JsonKind kind) const { return datetime == nullptr && json_kind(json) == kind; }
  bool is_container() const { return json_kind(json) >= JsonKind::kArray; }
  Datum number() const { return *numeric_input(json, -1); }
};

struct PathResult {
  bool first_only = false;
  std::vector<PathItem> items;
  bool done() const { return first_only && !items.empty(); }
};

std::string_view find_member(std::string_view object, std::string_view quoted_name) {
  for (JsonItems items(object); items.next();)
    if (items.key() == quoted_name) return items.value();
  return {};
}

// An error that filters and `silent` suppress is a Status. All others are thrown as a Refusal.
class PathEvaluator {
 public:
  PathEvaluator(EvalContext& ctx, BytesView root, BytesView variables, bool strict, bool use_zone)
      : ctx_(ctx), root_(root), variables_(variables), lax_(!strict), use_zone_(use_zone) {}

  // The items live as long as the evaluator and the path.
  Status run(const PathChain& chain, PathResult* out) {
    return follow(chain, {root_}, {{root_}, -1, lax_, 0}, out);
  }
  void hold(size_t bytes) {
    held_ += bytes;
    if (held_ > kPathMemoryMax) too_much("memory");
  }

 private:
  using Kind = PathStep::Kind;
  using Steps = std::span<const PathStep>;
  using Items = std::vector<PathItem>;
  using Truth = std::optional<bool>;
  struct Scope {
    PathItem current;  // @
    int64_t last;
    bool tolerant;  // an accessor that does not fit gives nothing
    int depth;
  };

  [[noreturn]] static void too_much(std::string_view what) {
    throw Refusal(resource_exhausted(fmt::format("jsonpath evaluation needs too much {}", what),
                                     sqlstate::kProgramLimitExceeded));
  }
  template <class T>
  static T or_throw(Result<T> r) {
    if (!r.ok()) throw Refusal(r.status());
    return std::move(r).value();
  }
  void work(size_t bytes) {
    count_work(kItemWork + bytes);
    work_ += kWorkOfStep + bytes;
    if (work_ > kPathWorkMax) too_much("time");
  }
  PathItem keep(std::string json) {
    hold(json.size() + sizeof json);
    return {made_.emplace_back(std::move(json))};
  }
  PathItem keep_number(const Datum& n) { return keep(to_text(Type{oid::kNumeric}, n, ctx_.io)); }
  void add(PathItem item, Items* items) {
    if (items->size() >= 16) hold(sizeof item);  // short lists are bounded by the nesting
    items->push_back(item);
  }
  static Status misfit(const Scope& scope, std::string_view what, std::string_view to,
                       SqlState state) {
    if (scope.tolerant) return {};
    return invalid_argument(fmt::format("jsonpath {} can only be applied to an {}", what, to),
                            state);
  }

  Status follow_each(Steps steps, PathItem container, const Scope& scope, PathResult* out,
                     bool unwrap = true) {
    work(container.json.size());
    for (JsonItems items(container.json); !out->done() && items.next();)
      RETURN_IF_ERROR(follow(steps, {items.value()}, scope, out, unwrap));
    return {};
  }

  Status follow(Steps steps, PathItem item, Scope scope, PathResult* out, bool unwrap = true) {
    work(0);
    check_stack();
    if (++scope.depth > kPathNestingMax) too_much("stack");
    if (out->done()) return {};
    if (steps.empty()) {
      add(item, &out->items);
      return {};
    }
    const PathStep& s = steps[0];
    const Steps rest = steps.subspan(1);
    const bool unwraps = s.kind == Kind::kMember || s.kind == Kind::kAllMembers ||
                         s.kind == Kind::kFilter ||
                         (s.kind == Kind::kMethod && s.text != "type" && s.text != "size");
    if (lax_ && unwrap && unwraps && item.is(JsonKind::kArray))
      return follow_each(steps, item, scope, out, false);
    switch (s.kind) {
      case Kind::kSign:
        return sign(steps, scope, out);
      case Kind::kMember:
        if (!item.is(JsonKind::kObject))
          return misfit(scope, "member accessor", "object", sqlstate::kSqlJsonMemberNotFound);
        item = member(item.json, s.text);
        if (!item.json.empty()) return follow(rest, item, scope, out);
        if (scope.tolerant) return {};
        return invalid_argument("JSON object does not contain key " + s.text,
                                sqlstate::kSqlJsonMemberNotFound);
      case Kind::kAllMembers:
        if (item.is(JsonKind::kObject)) return follow_each(rest, item, scope, out);
        return misfit(scope, "wildcard member accessor", "object",
                      sqlstate::kSqlJsonObjectNotFound);
      case Kind::kAllElements:
        if (item.is(JsonKind::kArray)) return follow_each(rest, item, scope, out);
        if (lax_) return follow(rest, item, scope, out);
        return misfit(scope, "wildcard array accessor", "array", sqlstate::kSqlJsonArrayNotFound);
      case Kind::kElements:
        return elements(steps, item, scope, out);
      case Kind::kDescendants:
        scope.tolerant = true;
        return descendants(steps, item, 0, scope, out);
      case Kind::kFilter: {
        Scope inner = scope;
        inner.current = item;
        return test(s.operands[0][0], inner) == true ? follow(rest, item, scope, out) : Status();
      }
      case Kind::kMethod: {
        if (s.text == "keyvalue") return pairs(rest, item, scope, out);
        if (s.text == "size" && !lax_ && !item.is(JsonKind::kArray))
          return misfit(scope, "item method .size()", "array", sqlstate::kSqlJsonArrayNotFound);
        ASSIGN_OR_RETURN(item, method(s, item));
        return follow(rest, item, scope, out);
      }
      default: {
        ASSIGN_OR_RETURN(item, value(s, scope));
        return follow(rest, item, scope, out);
      }
    }
  }

  PathItem member(std::string_view object, std::string_view name) {
    const std::string_view found = find_member(object, name);
    work(found.empty() ? object.size()
                       : static_cast<size_t>(found.data() - object.data()) + found.size());
    return {found};
  }

  Result<PathItem> value(const PathStep& s, const Scope& scope) {
    switch (s.kind) {
      case Kind::kLiteral:
        return PathItem{s.text};
      case Kind::kRoot:
        return PathItem{root_};
      case Kind::kCurrent:
        return scope.current;
      case Kind::kLast:
        return keep(std::to_string(scope.last));
      case Kind::kArithmetic:
        return arithmetic(s, scope);
      case Kind::kVariable:
        if (const PathItem v = member(variables_, s.text); !v.json.empty()) return v;
        throw Refusal(
            not_found("could not find jsonpath variable " + s.text, sqlstate::kUndefinedObject));
      default: {
        const Truth t = test(s, scope);
        return PathItem{!t ? "null" : *t ? "true" : "false"};
      }
    }
  }

  void add_unwrapped(PathItem item, Items* out) {
    if (!item.is(JsonKind::kArray)) return add(item, out);
    work(item.json.size());
    for (JsonItems items(item.json); items.next();) add({items.value()}, out);
  }
  Result<Items> operand(const PathChain& chain, const Scope& scope, bool unwrap = true) {
    PathResult r;
    RETURN_IF_ERROR(follow(chain, scope.current, scope, &r));
    if (!lax_ || !unwrap) return std::move(r.items);
    Items out;
    for (const PathItem& item : r.items) add_unwrapped(item, &out);
    return out;
  }
  static bool is_one_number(const Items& items) {
    return items.size() == 1 && items[0].is(JsonKind::kNumber);
  }

  Result<PathItem> arithmetic(const PathStep& s, const Scope& scope) {
    ASSIGN_OR_RETURN(const Items left, operand(s.operands[0], scope));
    ASSIGN_OR_RETURN(const Items right, operand(s.operands[1], scope));
    if (!is_one_number(left) || !is_one_number(right))
      return invalid_argument(
          fmt::format("{} operand of jsonpath operator {} is not a single numeric value",
                      is_one_number(left) ? "right" : "left", s.text),
          sqlstate::kSingletonSqlJsonItemRequired);
    work(20 * (left[0].json.size() + right[0].json.size()));
    const std::array args = {left[0].number(), right[0].number()};
    const OperatorInfo* op = find_operator(s.text, oid::kNumeric, oid::kNumeric);
    ASSIGN_OR_RETURN(const Datum n, find_function(op->function)->fn(ctx_, args));
    return keep_number(n);
  }

  Status sign(Steps steps, const Scope& scope, PathResult* out) {
    const PathStep& s = steps[0];
    ASSIGN_OR_RETURN(const Items items, operand(s.operands[0], scope));
    for (PathItem item : items) {
      if (!item.is(JsonKind::kNumber)) {
        if (out->done() || (out->first_only && steps.size() == 1)) continue;
        return invalid_argument(
            fmt::format("operand of unary jsonpath operator {} is not a numeric value", s.text),
            sqlstate::kSqlJsonNumberNotFound);
      }
      if (s.text == "-") item = keep_number(numeric_negate(item.number()));
      RETURN_IF_ERROR(follow(steps.subspan(1), item, scope, out));
    }
    return {};
  }

  static Status bad_subscript(std::string_view how) {
    return invalid_argument(fmt::format("jsonpath array subscript is {}", how),
                            sqlstate::kInvalidSqlJsonSubscript);
  }
  Result<int64_t> subscript(const PathChain& chain, const Scope& scope) {
    ASSIGN_OR_RETURN(const Items items, operand(chain, scope, false));
    if (!is_one_number(items)) return bad_subscript("not a single numeric value");
    const Result<Datum> n =
        input_text(Type{oid::kInt4}, items[0].json.substr(0, items[0].json.find('.')), ctx_.io);
    if (!n.ok()) return bad_subscript("out of integer range");
    return n->as_int();
  }
  Status elements(Steps steps, PathItem item, Scope scope, PathResult* out) {
    if (!lax_ && !item.is(JsonKind::kArray))
      return misfit(scope, "array accessor", "array", sqlstate::kSqlJsonArrayNotFound);
    Items all;
    add_unwrapped(item, &all);
    scope.last = std::ssize(all) - 1;
    const std::vector<PathChain>& bounds = steps[0].operands;
    for (size_t i = 0; i < bounds.size() && !out->done(); i += 2) {
      ASSIGN_OR_RETURN(const int64_t from, subscript(bounds[i], scope));
      ASSIGN_OR_RETURN(const int64_t to, bounds[i + 1].empty() ? Result<int64_t>(from)
                                                               : subscript(bounds[i + 1], scope));
      if (!scope.tolerant && (from < 0 || from > to || to > scope.last))
        return bad_subscript("out of bounds");
      for (int64_t at = std::max<int64_t>(from, 0); at <= std::min(to, scope.last); ++at)
        RETURN_IF_ERROR(follow(steps.subspan(1), all[static_cast<size_t>(at)], scope, out));
    }
    return {};
  }

  Status descendants(Steps steps, PathItem item, uint32_t level, Scope scope, PathResult* out) {
    const PathStep& s = steps[0];
    work(item.json.size());
    check_stack();
    if (++scope.depth > kPathNestingMax) too_much("stack");
    const bool leaves = s.first == PathStep::kLastLevel && s.last == s.first;
    if (level >= s.first || (leaves && level > 0 && !item.is_container()))
      RETURN_IF_ERROR(follow(steps.subspan(1), item, scope, out));
    if (!item.is_container() || level >= s.last) return {};
    for (JsonItems items(item.json); !out->done() && items.next();)
      RETURN_IF_ERROR(descendants(steps, {items.value()}, level + 1, scope, out));
    return {};
  }

  // --- methods ---

  static Status wrong_item(std::string_view name, std::string_view wanted, SqlState state) {
    return invalid_argument(
        fmt::format("jsonpath item method .{}() can only be applied to {}", name, wanted), state);
  }

  // The id of an object is its place in the document; other objects are numbered.
  Status pairs(Steps rest, PathItem item, const Scope& scope, PathResult* out) {
    if (!item.is(JsonKind::kObject))
      return wrong_item("keyvalue", "an object", sqlstate::kSqlJsonObjectNotFound);
    uint64_t id =
        reinterpret_cast<uintptr_t>(item.json.data()) - reinterpret_cast<uintptr_t>(root_.data());
    if (id >= root_.size()) id = ++objects_ * 10'000'000'000;
    for (JsonItems items(item.json); items.next();) {
      const PathItem pair = keep(
          fmt::format(R"({{"id": {}, "key": {}, "value": {}}})", id, items.key(), items.value()));
      RETURN_IF_ERROR(follow(rest, pair, scope, out));
    }
    return {};
  }

  Result<PathItem> to_double(PathItem item) {
    const bool number = item.is(JsonKind::kNumber);
    if (!number && !item.is(JsonKind::kString))
      return wrong_item("double", "a string or numeric value", sqlstate::kNonNumericSqlJsonItem);
    const Result<Datum> v = input_text(
        Type{oid::kFloat8}, number ? std::string(item.json) : *json_unquote(item.json), ctx_.io);
    if (!v.ok() || !std::isfinite(v->as_double()))
      return invalid_argument(number ? "numeric argument of jsonpath item method .double() is out "
                                       "of range for type double precision"
                                     : "string argument of jsonpath item method .double() is not a "
                                       "valid representation of a double precision number",
                              sqlstate::kNonNumericSqlJsonItem);
    return number ? item : keep(Numeric::from_double(v->as_double(), 15).to_string());
  }

  Result<PathItem> to_datetime(const PathStep& s, PathItem item) {
    if (!item.is(JsonKind::kString))
      return wrong_item(s.text, "a string", sqlstate::kInvalidArgumentForSqlJsonDatetimeFunction);
    std::optional<std::string> pattern;
    if (!s.operands.empty()) pattern = *json_unquote(s.operands[0][0].text);
    work(kWorkOfStep * (pattern ? pattern->size() : 50));
    ASSIGN_OR_RETURN(PathDateTime t, read_path_datetime(*json_unquote(item.json), pattern));
    hold(2 * sizeof t);
    const PathDateTime& kept = datetimes_.emplace_back(std::move(t));
    return PathItem{kept.json, &kept};
  }

  Result<PathItem> method(const PathStep& s, PathItem item) {
    if (s.text == "type")
      return keep(fmt::format("\"{}\"", item.datetime != nullptr
                                            ? type_info(item.datetime->type).sql_name
                                            : json_kind_name(json_kind(item.json))));
    work(item.json.size());
    if (s.text == "size")
      return keep(std::to_string(item.is(JsonKind::kArray) ? json_count(item.json) : 1));
    if (s.text == "double") return to_double(item);
    if (s.text == "datetime") return to_datetime(s, item);
    if (!item.is(JsonKind::kNumber))
      return wrong_item(s.text, "a numeric value", sqlstate::kNonNumericSqlJsonItem);
    constexpr Oid kAbs = 1705, kCeil = 1711, kFloor = 1712;
    const std::array args = {item.number()};
    ASSIGN_OR_RETURN(const Datum n, find_function(s.text == "abs"     ? kAbs
                                                  : s.text == "floor" ? kFloor
                                                                      : kCeil)
                                        ->fn(ctx_, args));
    return keep_number(n);
  }

  // --- predicates ---

  Truth test(const PathStep& s, Scope scope) {
    ++scope.depth;
    switch (s.kind) {
      case Kind::kOr:
      case Kind::kAnd: {
        const bool decisive = s.kind == Kind::kOr;
        const Truth left = test(s.operands[0][0], scope);
        if (left == decisive) return left;
        const Truth right = test(s.operands[1][0], scope);
        return right == !decisive ? left : right;
      }
      case Kind::kNot: {
        const Truth t = test(s.operands[0][0], scope);
        return t ? Truth(!*t) : t;
      }
      case Kind::kIsUnknown:
        return !test(s.operands[0][0], scope).has_value();
      case Kind::kExists: {
        PathResult r{lax_, {}};
        return follow(s.operands[0], scope.current, scope, &r).ok() ? Truth(!r.items.empty())
                                                                    : Truth();
      }
      default:
        return test_any_pair(s, scope);
    }
  }

  // In lax mode a true pair outweighs an unknown one; in strict mode it is the other way round.
  Truth test_any_pair(const PathStep& s, const Scope& scope) {
    const Result<Items> left = operand(s.operands[0], scope);
    if (!left.ok()) return {};
    const Result<Items> right = s.kind == Kind::kLikeRegex
                                    ? Result<Items>(Items(1))
                                    : operand(s.operands[1], scope, s.kind == Kind::kCompare);
    if (!right.ok()) return {};
    Truth out = false;
    for (const PathItem& a : *left) {
      for (const PathItem& b : *right) {
        work(a.json.size() + b.json.size());
        const Truth t =
            s.kind == Kind::kCompare ? compare_items(s.text, a, b) : test_string(s, a, b);
        if (t == false) continue;
        if (t.has_value() == lax_) return t;
        out = t;
      }
    }
    return out;
  }

  Truth test_string(const PathStep& s, PathItem a, PathItem b) {
    if (!a.is(JsonKind::kString)) return {};
    const std::string text = *json_unquote(a.json);
    if (s.kind == Kind::kStartsWith)
      return b.is(JsonKind::kString) ? Truth(text.starts_with(*json_unquote(b.json))) : Truth();
    const auto has = [&](char flag) { return s.flags.find(flag) != std::string::npos; };
    RegexOptions options;
    options.alphabet = ctx_.alphabet();
    options.ignore_case = has('i');
    options.literal = has('q');
    options.newline_stops = !has('q') && !has('s');
    options.newline_anchors = !has('q') && has('m');
    Regex* regex = or_throw(ctx_.regexes().regex(s.text, options));
    const bool found = regex->matches(text);
    work(4 * regex->work());
    return found;
  }

  Truth compare_items(std::string_view op, PathItem a, PathItem b) {
    if (a.is(JsonKind::kNull) != b.is(JsonKind::kNull)) return op == "!=";
    std::optional<int> c;
    if (a.datetime != nullptr && b.datetime != nullptr)
      c = or_throw(compare_path_datetimes(*a.datetime, *b.datetime, ctx_.io, use_zone_));
    else if (!a.is_container() && a.datetime == nullptr && b.is(json_kind(a.json)))
      c = jsonb_compare(Datum::view(a.json), Datum::view(b.json));
    if (!c) return {};
    if (op == "!=") return *c != 0;
    return *c == 0 ? op.ends_with('=') : op[0] == (*c < 0 ? '<' : '>');
  }

  EvalContext& ctx_;
  const BytesView root_, variables_;
  const bool lax_, use_zone_;
  std::deque<std::string> made_;
  std::deque<PathDateTime> datetimes_;
  size_t work_ = 0, held_ = 0, objects_ = 0;
};

// The operators have no variables and are silent.
enum class PathCall : uint8_t { kPlain, kWithZone, kOperator };

struct PathAnswer {
  std::vector<Datum> values;
  bool silent = false, failed = false;
};

Result<PathAnswer> ask_path(EvalContext& ctx, Args a, PathCall call, bool existence = false) {
  ASSIGN_OR_RETURN(const JsonPath path, parse_json_path(a[1].as_bytes()));
  if (a.size() > 2 && json_kind(a[2].as_bytes()) != JsonKind::kObject)
    return invalid_argument("\"vars\" argument is not an object")
        .with_detail(
            "Jsonpath parameters should be encoded as key-value pairs of \"vars\" object.");
  const BytesView variables = a.size() > 2 ? a[2].as_bytes() : "{}";
  PathAnswer out;
  out.silent = call == PathCall::kOperator || (a.size() > 3 && a[3].as_bool());
  try {
    PathEvaluator evaluator(ctx, a[0].as_bytes(), variables, path.strict,
                            call == PathCall::kWithZone);
    PathResult result{existence && !path.strict, {}};
    const Status status = evaluator.run(path.chain, &result);
    out.failed = !status.ok();
    if (out.failed && !out.silent) return status;
    for (const PathItem& item : result.items) {
      evaluator.hold(item.json.size());
      out.values.push_back(Datum::of_bytes(item.json));
    }
  } catch (const Refusal& r) {
    return r.status();
  }
  return out;
}

template <PathCall kCall>
Result<Datum> path_exists(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(const PathAnswer r, ask_path(ctx, a, kCall, true));
  return r.failed ? Datum::null() : Datum::of_bool(!r.values.empty());
}
template <PathCall kCall>
Result<Datum> path_match(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(const PathAnswer r, ask_path(ctx, a, kCall));
  const BytesView v = r.values.size() == 1 ? r.values[0].as_bytes() : "";
  if (v == "true" || v == "false") return Datum::of_bool(v == "true");
  if (v == "null" || r.silent) return Datum::null();
  return invalid_argument("single boolean result is expected",
                          sqlstate::kSingletonSqlJsonItemRequired);
}
template <PathCall kCall>
Rows path_query(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(PathAnswer r, ask_path(ctx, a, kCall));
  return Rows(std::make_unique<RowList>(std::move(r.values)));
}
template <PathCall kCall>
Result<Datum> path_query_first(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(const PathAnswer r, ask_path(ctx, a, kCall));
  return r.values.empty() ? Datum::null() : r.values[0];
}
template <PathCall kCall>
Result<Datum> path_query_array(EvalContext& ctx, Args a) {
  ASSIGN_OR_RETURN(const PathAnswer r, ask_path(ctx, a, kCall));
  Bytes out = "[";
  for (const Datum& v : r.values) out.append(out.size() > 1 ? ", " : "").append(v.as_bytes());
  return Datum::of_bytes(out + "]");
}

constexpr FunctionInfo kJsonPathFunctions[] = {
    // clang-format off
    {4005, "jsonb_path_exists", 16, {3802, 4072, 3802, 16}, Volatility::kImmutable, true, path_exists<PathCall::kPlain>, nullptr, 0, false, 2},
    {4009, "jsonb_path_match", 16, {3802, 4072, 3802, 16}, Volatility::kImmutable, true, path_match<PathCall::kPlain>, nullptr, 0, false, 2},
    {4006, "jsonb_path_query", 3802, {3802, 4072, 3802, 16}, Volatility::kImmutable, true, nullptr, path_query<PathCall::kPlain>, 0, false, 2},
    {4007, "jsonb_path_query_array", 3802, {3802, 4072, 3802, 16}, Volatility::kImmutable, true, path_query_array<PathCall::kPlain>, nullptr, 0, false, 2},
    {4008, "jsonb_path_query_first", 3802, {3802, 4072, 3802, 16}, Volatility::kImmutable, true, path_query_first<PathCall::kPlain>, nullptr, 0, false, 2},
    {1177, "jsonb_path_exists_tz", 16, {3802, 4072, 3802, 16}, Volatility::kStable, true, path_exists<PathCall::kWithZone>, nullptr, 0, false, 2},
    {2030, "jsonb_path_match_tz", 16, {3802, 4072, 3802, 16}, Volatility::kStable, true, path_match<PathCall::kWithZone>, nullptr, 0, false, 2},
    {1180, "jsonb_path_query_array_tz", 3802, {3802, 4072, 3802, 16}, Volatility::kStable, true, path_query_array<PathCall::kWithZone>, nullptr, 0, false, 2},
    {2023, "jsonb_path_query_first_tz", 3802, {3802, 4072, 3802, 16}, Volatility::kStable, true, path_query_first<PathCall::kWithZone>, nullptr, 0, false, 2},
    {1179, "jsonb_path_query_tz", 3802, {3802, 4072, 3802, 16}, Volatility::kStable, true, nullptr, path_query<PathCall::kWithZone>, 0, false, 2},
    {4010, "jsonb_path_exists_opr", 16, {3802, 4072}, Volatility::kImmutable, true, path_exists<PathCall::kOperator>},
    {4011, "jsonb_path_match_opr", 16, {3802, 4072}, Volatility::kImmutable, true, path_match<PathCall::kOperator>},
    // clang-format on
};

}  // namespace

std::span<const FunctionInfo> json_path_functions() { return kJsonPathFunctions; }

}  // namespace quorate::sql
