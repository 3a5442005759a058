// Which function or operator a call means: chapter 10 of PostgreSQL's manual.
#include <algorithm>
#include <optional>

#include "fmt/format.h"
#include "values/functions/registry.h"
#include "values/functions/special_calls.h"
#include "values/types/extension_type.h"
#include "values/types/ranges/ranges.h"

namespace quorate::sql {
namespace {

using Types = std::vector<Oid>;

// One row that might be meant, with its parameters laid out for the call's number of arguments.
struct Candidate {
  const void* row = nullptr;
  Types params;
  int variadic_from = -1;
};

// What is in it, where it may stand for anyarray; int2vector and oidvector may.
Oid element_of_array(Oid type) {
  type = base_type(type);
  const TypeInfo* t = find_type(type);
  const bool array =
      t != nullptr && (t->is_array() || type == oid::kInt2Vector || type == oid::kOidVector);
  return array ? element_type(type) : 0;
}

bool accepts(Oid param, Oid given) {
  if (param == given || param == oid::kAny || given == oid::kUnknown) return true;
  const TypeInfo* t = find_type(given);
  switch (param) {
    case oid::kAnyElement:
    case oid::kAnyCompatible:
      return true;
    case oid::kAnyArray:
    case oid::kAnyCompatibleArray:
      return element_of_array(given) != 0;
    case oid::kAnyNonArray:
    case oid::kAnyCompatibleNonArray:
      return t != nullptr && !type_info(stored_as(given)).is_array();
    case oid::kAnyEnum:
      return is_enum(given);
    case oid::kAnyRange:
    case oid::kAnyCompatibleRange:
      return t != nullptr && type_info(stored_as(given)).kind == 'r';
    case oid::kAnyMultirange:
    case oid::kAnyCompatibleMultirange:
      return t != nullptr && type_info(stored_as(given)).kind == 'm';
    case oid::kRecord:
      return is_row_type(given);
    default:
      return can_cast(given, param, CastContext::kImplicit);
  }
}

bool implicit(Oid from, Oid to) { return from == to || can_cast(from, to, CastContext::kImplicit); }

// --- polymorphic parameters ---

struct Polymorphic {
  Oid element = 0;                        // what anyelement and anyarray's elements are
  RangeType range{}, compatible_range{};  // known only from a range or multirange argument
  Oid compatible = 0;                     // what anycompatible is
};

bool note(Oid* slot, Oid type) {
  if (*slot == 0) *slot = type;
  return *slot == type;
}

bool note_range(RangeType* slot, Oid type) {
  const RangeType row = range_type_of(base_type(type));
  if (slot->range == 0) *slot = row;
  return slot->range == row.range;
}

// nullopt where the arguments contradict each other. Zero members: not determined.
std::optional<Polymorphic> bind_polymorphic(std::span<const Oid> params,
                                            std::span<const Oid> given) {
  Polymorphic p;
  Types compatible;
  for (size_t i = 0; i < params.size(); ++i) {
    if (given[i] == oid::kUnknown) continue;
    const Oid element = element_of_array(given[i]);
    switch (params[i]) {
      case oid::kAnyArray:
        if (element == 0 || !note(&p.element, element)) return std::nullopt;
        break;
      case oid::kAnyEnum:
      case oid::kAnyNonArray:
      case oid::kAnyElement:
        if (params[i] == oid::kAnyNonArray && element != 0) return std::nullopt;
        if (!note(&p.element, given[i])) return std::nullopt;
        break;
      case oid::kAnyRange:
      case oid::kAnyMultirange:
        if (!note_range(&p.range, given[i])) return std::nullopt;
        if (!note(&p.element, p.range.subtype)) return std::nullopt;
        break;
      case oid::kAnyCompatibleRange:
      case oid::kAnyCompatibleMultirange:
        compatible.push_back(range_subtype(given[i]));
        if (!note_range(&p.compatible_range, given[i])) return std::nullopt;
        break;
      case oid::kAnyCompatibleArray:
        if (element == 0) return std::nullopt;
        compatible.push_back(element);
        break;
      case oid::kAnyCompatible:
      case oid::kAnyCompatibleNonArray:
        compatible.push_back(given[i]);
        break;
      default:
        break;
    }
  }
  if (!is_enum(p.element) && std::ranges::count(params, oid::kAnyEnum) > 0) return std::nullopt;
  if (!compatible.empty()) {
    Result<Oid> common = common_type("", compatible);
    if (!common.ok()) return std::nullopt;
    p.compatible = *common;
    if (!note(&p.compatible_range.subtype, p.compatible)) return std::nullopt;
    for (Oid t : compatible) {
      if (!implicit(t, p.compatible)) return std::nullopt;
    }
  }
  return p;
}

Oid replace(Oid param, const Polymorphic& p) {
  switch (param) {
    case oid::kAnyElement:
    case oid::kAnyNonArray:
    case oid::kAnyEnum:
      return p.element;
    case oid::kAnyArray:
      return array_type(p.element);
    case oid::kAnyCompatible:
    case oid::kAnyCompatibleNonArray:
      return p.compatible;
    case oid::kAnyCompatibleArray:
      return array_type(p.compatible);
    case oid::kAnyRange:
      return p.range.range;
    case oid::kAnyMultirange:
      return p.range.multirange;
    case oid::kAnyCompatibleRange:
      return p.compatible_range.range;
    case oid::kAnyCompatibleMultirange:
      return p.compatible_range.multirange;
    default:
      return param;
  }
}

// The types that the arguments take, and the result's.
Status settle(std::span<const Oid> params, std::span<const Oid> given, Oid declared_result,
              Types* args, Oid* result) {
  std::optional<Polymorphic> p = bind_polymorphic(params, given);
  // Only an exact match can fail to bind: one for an argument such as NULL::anyarray.
  if (!p)
    return invalid_argument("cannot determine element type of \"anyarray\" argument",
                            sqlstate::kDatatypeMismatch);
  // anycompatible among literals only is text; anyelement must know.
  for (size_t i = 0; i < params.size(); ++i) {
    if (p->compatible == 0 &&
        (params[i] == oid::kAnyCompatible || params[i] == oid::kAnyCompatibleArray ||
         params[i] == oid::kAnyCompatibleNonArray)) {
      p->compatible = oid::kText;
    }
  }
  args->clear();
  for (size_t i = 0; i < params.size(); ++i) {
    Oid t = params[i];
    if (is_polymorphic(t)) {
      t = replace(t, *p);
      if (t == 0) {
        return invalid_argument(
            "could not determine polymorphic type because input has type unknown",
            sqlstate::kDatatypeMismatch);
      }
    } else if (t == oid::kRecord && is_row_type(given[i])) {
      t = base_type(given[i]);
    } else if (t == oid::kAny) {
      // "any" takes what comes; a literal stays unknown, as in PostgreSQL.
      t = given[i];
    }
    args->push_back(t);
  }
  *result = is_polymorphic(declared_result) ? replace(declared_result, *p) : declared_result;
  if (*result == 0 &&
      (declared_result == oid::kAnyArray || declared_result == oid::kAnyCompatibleArray)) {
    const Oid element = declared_result == oid::kAnyArray ? p->element : p->compatible;
    if (element != 0)
      return invalid_argument("could not find array type for data type " + format_type(element),
                              sqlstate::kUndefinedObject);
  }
  return {};
}

// --- choosing ---

char category(Oid type) {
  if (type == oid::kUnknown) return 'X';
  const TypeInfo* t = find_type(type);
  return t == nullptr ? 'U' : t->category;
}

bool is_preferred(char of_category, Oid type) {
  const TypeInfo* t = find_type(type);
  return t != nullptr && t->preferred && t->category == of_category;
}

// Keeps the candidates with the highest score.
template <class Score>
void keep_best(std::vector<Candidate>* list, Score score) {
  int best = 0;
  std::vector<Candidate> kept;
  for (Candidate& c : *list) {
    int s = score(c);
    if (s > best) {
      best = s;
      kept.clear();
    }
    if (s == best) kept.push_back(std::move(c));
  }
  *list = std::move(kept);
}

// Steps 4.e of the manual: literals without a type take the category that the candidates agree on.
void keep_by_unknown_category(std::vector<Candidate>* list, std::span<const Oid> given) {
  struct Slot {
    char category = 0;
    bool preferred = false;
  };
  std::vector<Slot> slots(given.size());
  for (size_t i = 0; i < given.size(); ++i) {
    if (given[i] != oid::kUnknown) continue;
    bool conflict = false;
    for (const Candidate& c : *list) {
      const TypeInfo* t = find_type(c.params[i]);
      char k = t == nullptr ? 'U' : t->category;
      bool preferred = t != nullptr && t->preferred;
      if (slots[i].category == 0) {
        slots[i] = {k, preferred};
      } else if (slots[i].category == k) {
        slots[i].preferred |= preferred;
      } else if (k == 'S') {
        slots[i] = {k, preferred};
      } else {
        conflict = true;
      }
    }
    if (conflict && slots[i].category != 'S') return;
  }
  std::vector<Candidate> kept;
  for (const Candidate& c : *list) {
    bool fits = true;
    for (size_t i = 0; i < given.size() && fits; ++i) {
      if (given[i] != oid::kUnknown) continue;
      const TypeInfo* t = find_type(c.params[i]);
      fits =
          t != nullptr && t->category == slots[i].category && (!slots[i].preferred || t->preferred);
    }
    if (fits) kept.push_back(c);
  }
  if (!kept.empty()) *list = std::move(kept);
}

// Leaves one candidate, or several when none is best.
void choose(std::vector<Candidate>* list, std::span<const Oid> given) {
  if (list->size() < 2) return;
  Types bases;
  for (Oid t : given) bases.push_back(base_type(t));
  given = bases;
  keep_best(list, [&](const Candidate& c) {
    int n = 0;
    for (size_t i = 0; i < given.size(); ++i)
      n += given[i] != oid::kUnknown && c.params[i] == given[i];
    return n;
  });
  if (list->size() < 2) return;
  keep_best(list, [&](const Candidate& c) {
    int n = 0;
    for (size_t i = 0; i < given.size(); ++i) {
      if (given[i] == oid::kUnknown) continue;
      const char kind = category(given[i] == oid::kTid ? oid::kText : given[i]);  // see find_cast()
      n += c.params[i] == given[i] || is_preferred(kind, c.params[i]);
    }
    return n;
  });
  if (list->size() < 2) return;
  bool unknown = std::find(given.begin(), given.end(), oid::kUnknown) != given.end();
  if (!unknown) return;
  keep_by_unknown_category(list, given);
  if (list->size() < 2) return;
  // The last resort: literals are of the one type that all other arguments have.
  Oid known = 0;
  for (Oid t : given) {
    if (t == oid::kUnknown) continue;
    if (known != 0 && known != t) return;
    known = t;
  }
  if (known == 0) return;
  std::vector<Candidate> kept;
  for (const Candidate& c : *list) {
    bool fits = true;
    for (size_t i = 0; i < given.size(); ++i) fits = fits && accepts(c.params[i], known);
    const Types assumed(given.size(), known);
    if (fits && bind_polymorphic(c.params, assumed).has_value()) kept.push_back(c);
  }
  if (kept.size() == 1) *list = std::move(kept);
}

std::vector<Candidate> applicable(const std::vector<Candidate>& list, std::span<const Oid> given) {
  std::vector<Candidate> out;
  for (const Candidate& c : list) {
    bool fits = true;
    for (size_t i = 0; i < given.size() && fits; ++i) fits = accepts(c.params[i], given[i]);
    if (fits && bind_polymorphic(c.params, given).has_value()) out.push_back(c);
  }
  return out;
}

const Candidate* exact(const std::vector<Candidate>& list, std::span<const Oid> given) {
  const Candidate* found = nullptr;
  for (const Candidate& c : list) {
    if (!std::ranges::equal(c.params, given)) continue;
    found = &c;
    if (c.variadic_from < 0) break;
  }
  return found;
}

// --- functions ---

// How a function's parameters stand against `count` arguments, if they can.
std::optional<Candidate> lay_out(const FunctionInfo& f, size_t count, bool variadic_call) {
  Candidate c;
  c.row = &f;
  size_t declared = f.args.size();
  if (f.variadic != 0 && !variadic_call && count >= declared) {
    c.params.assign(f.args.begin(), f.args.end() - 1);
    c.params.resize(count, f.variadic);
    // VARIADIC "any" sees the arguments as they are; others get an array.
    if (f.variadic != oid::kAny) c.variadic_from = static_cast<int>(declared) - 1;
    return c;
  }
  if (variadic_call && (f.variadic == 0 || count != declared)) return std::nullopt;
  if (count > declared || count + f.defaults < declared) return std::nullopt;
  c.params.assign(f.args.begin(), f.args.begin() + count);
  return c;
}

std::string signature(std::string_view name, std::span<const Oid> args) {
  std::string out = std::string(name) + "(";
  for (size_t i = 0; i < args.size(); ++i) out += (i > 0 ? ", " : "") + format_type(args[i]);
  return out + ")";
}

Status no_function(std::string_view name, std::span<const Oid> args) {
  if (is_unsupported_function(name)) return unimplemented(fmt::format("function {}()", name));
  return not_found(fmt::format("function {} does not exist", signature(name, args)),
                   sqlstate::kUndefinedFunction)
      .with_hint(
          "No function matches the given name and argument types. You might need to add explicit "
          "type casts.");
}

Status ambiguous_function(std::string_view name, std::span<const Oid> args) {
  return invalid_argument(fmt::format("function {} is not unique", signature(name, args)),
                          sqlstate::kAmbiguousFunction)
      .with_hint(
          "Could not choose a best candidate function. You might need to add explicit type casts.");
}

// f(x) with f a type: only for a literal, or where no function would do.
std::optional<Oid> cast_by_name(std::string_view name, Oid given, Visibility visible) {
  const TypeInfo* t = visible.builtin ? find_type_by_name(name) : nullptr;
  for (const ExtensionType* own : extension_types())
    if (own->info.name == name && visible.sees(own->info.oid)) t = &own->info;
  if (t == nullptr || t->is_pseudo() || t->name != name) return std::nullopt;
  if (given == oid::kUnknown) return t->oid;
  std::optional<CastPath> path = find_cast(given, t->oid, CastContext::kExplicit);
  if (!path) return std::nullopt;
  return t->oid;
}

// --- operators ---

Status no_operator(std::string_view name, Oid left, Oid right) {
  bool prefix = left == oid::kInvalid;
  std::string text = prefix ? fmt::format("{} {}", name, format_type(right))
                            : fmt::format("{} {} {}", format_type(left), name, format_type(right));
  return not_found("operator does not exist: " + text, sqlstate::kUndefinedFunction)
      .with_hint(prefix ? "No operator matches the given name and argument type. You might need to "
                          "add an explicit type cast."
                        : "No operator matches the given name and argument types. You might need "
                          "to add explicit type casts.");
}

Status ambiguous_operator(std::string_view name, Oid left, Oid right) {
  std::string text = left == oid::kInvalid
                         ? fmt::format("{} {}", name, format_type(right))
                         : fmt::format("{} {} {}", format_type(left), name, format_type(right));
  return invalid_argument("operator is not unique: " + text, sqlstate::kAmbiguousFunction)
      .with_hint(
          "Could not choose a best candidate operator. You might need to add explicit type casts.");
}

}  // namespace

Result<ResolvedFunction> resolve_function(std::string_view name, std::span<const Oid> args,
                                          bool variadic_call, Visibility visible) {
  std::vector<Candidate> list;
  for (const FunctionInfo* f : functions_named(name, visible)) {
    // A built-in function comes first, and hides an extension's with the same arguments.
    const auto hides = [f](const Candidate& c) {
      return std::ranges::equal(static_cast<const FunctionInfo*>(c.row)->args, f->args);
    };
    if (!Visibility().sees(f->oid) && std::ranges::any_of(list, hides)) continue;
    if (std::optional<Candidate> c = lay_out(*f, args.size(), variadic_call))
      list.push_back(std::move(*c));
  }
  std::vector<Candidate> chosen;
  if (const Candidate* c = exact(list, args)) {
    chosen = {*c};
  } else {
    chosen = applicable(list, args);
    if (args.size() == 1 && !variadic_call) {
      const std::optional<Oid> target = cast_by_name(name, args[0], visible);
      // citext(text) is no call of citext(character), which would drop blanks.
      if (target && (chosen.empty() || args[0] == oid::kUnknown || is_extension_type(*target))) {
        ResolvedFunction r;
        r.args = {args[0]};
        r.result = *target;
        r.is_cast = true;
        return r;
      }
    }
    choose(&chosen, args);
  }
  if (chosen.empty()) return no_function(name, args);
  // Of equal signatures the one that is not variadic wins.
  if (chosen.size() > 1)
    std::erase_if(chosen, [](const Candidate& c) { return c.variadic_from >= 0; });
  if (chosen.size() != 1) return ambiguous_function(name, args);
  ResolvedFunction r;
  r.function = static_cast<const FunctionInfo*>(chosen[0].row);
  r.variadic_from = chosen[0].variadic_from;
  RETURN_IF_ERROR(settle(chosen[0].params, args, r.function->result, &r.args, &r.result));
  return r;
}

Result<ResolvedOperator> resolve_operator(std::string_view name, Oid left, Oid right,
                                          Visibility visible) {
  bool prefix = left == oid::kInvalid;
  const Types given = prefix ? Types{right} : Types{left, right};
  std::vector<Candidate> list;
  for (const OperatorInfo* o : operators_named(name, visible)) {
    if ((o->left == oid::kInvalid) != prefix) continue;
    Candidate c;
    c.row = o;
    c.params = prefix ? Types{o->right} : Types{o->left, o->right};
    list.push_back(std::move(c));
  }
  // A literal beside a typed operand is first tried as that operand's type.
  Types assumed = given;
  if (!prefix && left == oid::kUnknown && right != oid::kUnknown) assumed[0] = right;
  if (!prefix && right == oid::kUnknown && left != oid::kUnknown) assumed[1] = left;
  for (Oid& t : assumed) t = base_type(t);
  std::vector<Candidate> chosen;
  if (const Candidate* c = exact(list, assumed)) {
    chosen = {*c};
  } else {
    chosen = applicable(list, given);
    // PostgreSQL would prefer its comparison of a text with a name, for which that of two texts
    // stands here. That of two names would cut the other string short.
    if (std::ranges::count(assumed, oid::kName) == 1)
      std::erase_if(
          chosen, [](const Candidate& c) { return std::ranges::count(c.params, oid::kName) == 2; });
    choose(&chosen, given);
  }
  if (chosen.empty()) return no_operator(name, left, right);
  if (chosen.size() != 1) return ambiguous_operator(name, left, right);
  ResolvedOperator r;
  r.op = static_cast<const OperatorInfo*>(chosen[0].row);
  r.function = find_function(r.op->function);
  CHECK(r.function != nullptr);
  Types types;
  RETURN_IF_ERROR(settle(chosen[0].params, given, r.op->result, &types, &r.result));
  if (!prefix) r.left = types.front();
  r.right = types.back();
  return r;
}

Result<ResolvedAggregate> resolve_aggregate(std::string_view name, std::span<const Oid> args,
                                            bool star, Visibility visible) {
  ResolvedAggregate r;
  std::vector<Candidate> list;
  for (const AggregateInfo* a : aggregates_named(name, visible)) {
    if (star != a->star) continue;
    if (star) {
      r.aggregate = a;
      r.result = a->result;
      return r;
    }
    if (a->args.size() != args.size()) continue;
    Candidate c;
    c.row = a;
    c.params.assign(a->args.begin(), a->args.end());
    list.push_back(std::move(c));
  }
  if (star) return no_function(name, args);
  std::vector<Candidate> chosen;
  if (const Candidate* c = exact(list, args)) {
    chosen = {*c};
  } else {
    chosen = applicable(list, args);
    choose(&chosen, args);
  }
  if (chosen.empty()) return no_function(name, args);
  if (chosen.size() != 1) return ambiguous_function(name, args);
  r.aggregate = static_cast<const AggregateInfo*>(chosen[0].row);
  RETURN_IF_ERROR(settle(chosen[0].params, args, r.aggregate->result, &r.args, &r.result));
  return r;
}

Result<Oid> common_type(std::string_view what, std::span<const Oid> types) {
  if (!types.empty() && is_domain(types[0]) &&
      std::ranges::count(types, types[0]) == std::ssize(types))
    return types[0];
  Oid chosen = oid::kUnknown;
  for (Oid t : types) {
    t = base_type(t);
    if (t == oid::kUnknown || t == chosen) continue;
    if (chosen == oid::kUnknown) {
      chosen = t;
      continue;
    }
    if (is_row_type(t) && is_row_type(chosen)) {
      if (chosen == oid::kRecord) chosen = t;
      continue;
    }
    if ((t == oid::kTid && implicit(t, chosen)) || (chosen == oid::kTid && implicit(chosen, t))) {
      chosen = oid::kText;
      continue;
    }
    if (category(t) != category(chosen)) {
      return invalid_argument(fmt::format("{} types {} and {} cannot be matched", what,
                                          format_type(chosen), format_type(t)),
                              sqlstate::kDatatypeMismatch);
    }
    if (!is_preferred(category(chosen), chosen) && implicit(chosen, t) && !implicit(t, chosen))
      chosen = t;
  }
  return chosen == oid::kUnknown ? oid::kText : chosen;
}

std::optional<std::vector<Oid>> parameter_types(const FunctionInfo& f, size_t count,
                                                bool variadic_call) {
  std::optional<Candidate> c = lay_out(f, count, variadic_call);
  if (!c) return std::nullopt;
  return std::move(c->params);
}

std::vector<size_t> choose_signature(const std::vector<Types>& signatures,
                                     std::span<const Oid> args) {
  std::vector<Candidate> list;
  for (const Types& s : signatures) list.push_back({&s, s});
  if (const Candidate* c = exact(list, args)) return {static_cast<size_t>(c - list.data())};
  list = applicable(list, args);
  choose(&list, args);
  std::vector<size_t> out;
  for (const Candidate& c : list)
    out.push_back(static_cast<size_t>(static_cast<const Types*>(c.row) - signatures.data()));
  return out;
}

Result<Oid> settle_signature(std::span<const Oid> signature, std::span<const Oid> args, Oid result,
                             Types* settled) {
  const auto bound =
      signature.size() == args.size() ? bind_polymorphic(signature, args) : std::nullopt;
  if (!bound)
    return invalid_argument("arguments of polymorphic types are not all alike",
                            sqlstate::kDatatypeMismatch);
  RETURN_IF_ERROR(settle(signature, args, result, settled, &result));
  if (result != 0) return result;
  return not_found("could not find array type for data type " +
                   format_type(bound->element != 0 ? bound->element : bound->compatible));
}

}  // namespace quorate::sql
