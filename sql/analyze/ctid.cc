#include "sql/analyze/ctid.h"

#include <algorithm>

#include "sql/analyze/query_walk.h"
#include "sql/catalog/row_codec.h"
#include "sql/catalog/row_id_tid.h"
#include "sql/catalog/stored_values.h"
#include "values/types/array.h"
#include "values/types/key_encoding.h"
#include "values/types/system/tid.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

// The arguments are the key's columns, and xmin.
Result<Datum> compute_ctid(EvalContext& context, std::span<const Datum> args) {
  return tid_of_row(context.arg_types, args.first(args.size() - 1),
                    static_cast<uint32_t>(args.back().as_int()));
}

Result<Datum> compute_ctid_by_row_id(EvalContext&, std::span<const Datum> args) {
  return tid_of_row_id(args[0].as_int(), static_cast<uint32_t>(args[1].as_int()));
}

Result<Datum> compute_row_id_of_tid(EvalContext&, std::span<const Datum> args) {
  return args[0].is_null() ? Datum::null() : row_id_of_tid(args[0]);
}

// A tid that cannot be a row's would silently match nothing. Only the boundary of a page may.
Status check_names_row(const Datum& tid, const IoContext& io) {
  const std::optional<TidPair> pair = pair_of_tid(tid);
  const std::optional<uint32_t> version = version_of_tid(tid);
  if (is_unknown_alias(tid) || (!pair && !version)) return unknown_ctid_error(tid, io);
  if (pair && pair->may_be_row())
    return unimplemented("a position in a page is not supported for ctid")
        .with_hint("Use a value that was read from ctid, or the primary key.");
  if (version == 0u)
    return unimplemented("equality with a ctid that has no row version is not supported")
        .with_hint("Give it as both bounds of BETWEEN.");
  return {};
}

// Gives its argument: a tid, or an array of them.
Result<Datum> require_known_tids(EvalContext& context, std::span<const Datum> args) {
  const std::vector<Datum> tids = context.arg_types[0].oid == oid::kTid
                                      ? std::vector<Datum>{args[0]}
                                      : Array::open(args[0]).values;
  for (const Datum& tid : tids)
    if (!tid.is_null()) RETURN_IF_ERROR(check_names_row(tid, context.io));
  return args[0];
}

// Arguments: a tid, and a null of each key column's type up to the wanted one. Null where the tid
// holds no such key.
Result<Datum> key_column_of_tid(EvalContext& context, std::span<const Datum> args) {
  if (args[0].is_null()) return Datum::null();
  BytesView rest = key_of_tid(args[0]);
  Datum value;
  for (const Type type : context.arg_types.subspan(1))
    if (!decode_key(type, rest, false, false, &value).ok() || !is_value_of(type.oid, value))
      return Datum::null();
  return value.own();
}

// The same for an array of tids and a key of one column.
template <auto kKeyOfOne>
Result<Datum> keys_of_tids(EvalContext& context, std::span<const Datum> args) {
  if (args[0].is_null()) return Datum::null();
  std::vector<Datum> keys;
  for (const Datum& tid : Array::open(args[0]).values) {
    ASSIGN_OR_RETURN(keys.emplace_back(), kKeyOfOne(context, {&tid, 1}));
  }
  return Array::of(context.arg_types[1].oid, std::move(keys)).to_datum();
}

// No statement can name these.
constexpr FunctionInfo kCtid{.oid = 13650,
                             .name = "quorate.ctid",
                             .result = oid::kTid,
                             .args = {oid::kAny},
                             .fn = compute_ctid,
                             .variadic = oid::kAny,
                             .wants_types = true};
constexpr FunctionInfo kKnownTids{.oid = 13651,
                                  .name = "quorate.known_tid",
                                  .result = oid::kAny,
                                  .args = {oid::kAny},
                                  .volatility = Volatility::kStable,
                                  .fn = require_known_tids,
                                  .wants_types = true};
constexpr FunctionInfo kKeyOfTid{.oid = 13652,
                                 .name = "quorate.key_of_tid",
                                 .result = oid::kAny,
                                 .args = {oid::kTid, oid::kAny},
                                 .volatility = Volatility::kStable,
                                 .strict = false,
                                 .fn = key_column_of_tid,
                                 .variadic = oid::kAny,
                                 .wants_types = true};

constexpr FunctionInfo with_body(FunctionInfo function, Oid oid, decltype(FunctionInfo::fn) body) {
  function.oid = oid;
  function.fn = body;
  return function;
}
// These two stand for kCtid and kKeyOfTid where the key is a row id.
constexpr FunctionInfo kCtidByRowId = with_body(kCtid, 13658, compute_ctid_by_row_id);
constexpr FunctionInfo kRowIdOfTid = with_body(kKeyOfTid, 13659, compute_row_id_of_tid);
constexpr FunctionInfo kKeysOfTids = with_body(kKeyOfTid, 13660, keys_of_tids<key_column_of_tid>);
constexpr FunctionInfo kRowIdsOfTids =
    with_body(kKeyOfTid, 13661, keys_of_tids<compute_row_id_of_tid>);

ExprPtr call_on_tid(const FunctionInfo& function, Oid result, ExprPtr tid) {
  ExprPtr e = make_expr(ExprKind::kCall, result, std::move(tid));
  e->function = &function;
  return e;
}

// Whether copies of it are small and have one value.
bool is_plain_tid(const Expr& e) {
  if (e.kind == ExprKind::kCast || e.kind == ExprKind::kField) return is_plain_tid(*e.args[0]);
  return e.kind == ExprKind::kConst || e.kind == ExprKind::kParam || e.kind == ExprKind::kColumn;
}

std::span<const ExprPtr> key_of_ctid(const Expr& ctid) {
  return std::span(ctid.args).first(ctid.args.size() - 1);
}

// ctid = ANY (tids) AND key = ANY (their keys), for a key of one column.
Result<ExprPtr> with_listed_keys(ExprPtr comparison, const MakeEquality& equal) {
  const Expr& ctid = *comparison->args[0];
  const Type type = ctid.args[0]->type;
  if (key_of_ctid(ctid).size() != 1 || array_type(type.oid) == oid::kInvalid) return comparison;
  ASSIGN_OR_RETURN(ExprPtr any, equal(clone(*ctid.args[0]), make_const(type, Datum::null())));
  if (any->kind != ExprKind::kCall || any->args[1]->type.oid != type.oid) return comparison;
  ExprPtr keys = call_on_tid(ctid.function == &kCtid ? kKeysOfTids : kRowIdsOfTids,
                             array_type(type.oid), clone(*comparison->args[1]));
  keys->args.push_back(std::move(any->args[1]));
  any->args[1] = std::move(keys);
  any->kind = ExprKind::kAnyOf;
  ExprPtr all = make_expr(ExprKind::kAnd, oid::kBool, std::move(comparison));
  all->args.push_back(std::move(any));
  return all;
}

}  // namespace

ExprPtr make_xmin(const TableDescriptor& table, uint32_t relation) {
  return make_expr(ExprKind::kCast, oid::kXid,
                   make_column(relation, xmin_position(table), Type{oid::kXid, -1}));
}

ExprPtr make_ctid(const TableDescriptor& table, uint32_t relation) {
  ExprPtr e = make_expr(ExprKind::kCall, oid::kTid);
  e->args = key_columns(table, relation);
  const Expr& first = *e->args[0];
  const bool is_row_id = first.kind != ExprKind::kColumn && first.type.oid == oid::kInt8;
  e->function = is_row_id ? &kCtidByRowId : &kCtid;
  e->args.push_back(make_xmin(table, relation));
  return e;
}

bool is_ctid(const Expr& e) {
  return e.kind == ExprKind::kCall && (e.function == &kCtid || e.function == &kCtidByRowId);
}

Status unknown_ctid_error(const Datum& tid, const IoContext& io) {
  return invalid_argument(
             "ctid " + to_text(Type{oid::kTid, -1}, tid, io) + " is not known in this session",
             sqlstate::kObjectNotInPrerequisiteState)
      .with_hint("Pass back the whole of ctid::text, or use the primary key.");
}

std::unique_ptr<Query> with_known_tids(std::unique_ptr<Query> q) {
  if (q->targets[0].expr->type.oid != oid::kTid || is_ctid(*q->targets[0].expr)) return q;
  q = wrap_query(std::move(q));
  ExprPtr& tid = q->targets[0].expr;
  tid = call_on_tid(kKnownTids, oid::kTid, std::move(tid));
  return q;
}

bool compare_keys_for_ctid(std::vector<ExprPtr>* left, Query* q, bool keeps_ctid) {
  if (left->size() != 1 || !is_ctid(*left->front()) || !is_ctid(*q->targets[0].expr) ||
      q->has_aggregates || q->distinct)
    return false;
  const auto type = [](const ExprPtr& e) { return e->type; };
  const Expr& right = *q->targets[0].expr;
  if (!std::ranges::equal(left->front()->args, right.args, {}, type, type)) return false;
  keeps_ctid &= q->locks.empty();  // otherwise the sub-query tests the changed row
  ExprPtr ctid = clone(*left->front());
  *left = std::exchange(left->front()->args, {});
  left->pop_back();
  if (keeps_ctid) left->push_back(std::move(ctid));
  q->targets[0].hidden = !keeps_ctid;
  const auto added = static_cast<uint32_t>(key_of_ctid(right).size());
  for (uint32_t i = added; i-- > 0;)
    q->targets.insert(q->targets.begin(), Target{clone(*right.args[i]),
                                                 std::string(keeps_ctid ? kKeyForCtid : "ctid")});
  for (SortItem& item : q->order_by) item.target += added;
  for (uint32_t& target : q->distinct_on) target += added;
  return true;
}

Result<ExprPtr> search_by_ctid(ExprPtr comparison, const MakeEquality& equal) {
  Expr& e = *comparison;
  if (e.op == nullptr || e.op->left != oid::kTid || e.args.size() < 2 ||
      (e.op->comparison != ComparisonKind::kEqual && e.op->comparison != ComparisonKind::kNotEqual))
    return comparison;
  const bool plain_equality = (e.kind == ExprKind::kCall || e.kind == ExprKind::kAnyOf) &&
                              !e.negated && e.op->comparison == ComparisonKind::kEqual;
  if (e.kind == ExprKind::kCall && !is_ctid(*e.args[0]) && is_ctid(*e.args[1]))
    std::swap(e.args[0], e.args[1]);
  if (!is_ctid(*e.args[0]) || is_ctid(*e.args[1]) || e.args[1]->function == &kKnownTids)
    return comparison;
  const bool by_key = equal && plain_equality && is_plain_tid(*e.args[1]);
  for (ExprPtr& value : std::span(e.args).subspan(1)) {
    const Oid type = value->type.oid;
    value = call_on_tid(kKnownTids, type, std::move(value));
  }
  if (!by_key) return comparison;
  if (e.kind == ExprKind::kAnyOf) return with_listed_keys(std::move(comparison), equal);
  ExprPtr all = make_expr(ExprKind::kAnd, oid::kBool, std::move(comparison));
  const ExprPtr part =
      call_on_tid(e.args[0]->function == &kCtid ? kKeyOfTid : kRowIdOfTid, 0, clone(*e.args[1]));
  for (const ExprPtr& column : key_of_ctid(*e.args[0])) {
    part->type.oid = column->type.oid;
    part->args.push_back(make_const(column->type, Datum::null()));
    ASSIGN_OR_RETURN(all->args.emplace_back(), equal(clone(*column), clone(*part)));
  }
  return all;
}

}  // namespace quorate::sql
