#include "sql/analyze/normal/term.h"

#include "base/stack.h"

namespace quorate::sql::normal {
namespace {

bool binds_tighter(Shape child, Shape parent, bool first) {
  using enum Shape;
  if (child <= kClosed) return true;
  if (parent == kSum || parent == kProduct) return child < parent || (child == parent && first);
  if (parent == kNot) return child < kNot;
  return (parent == kAnd || parent == kOr) && child <= parent;
}

// Whether it is read as this type without quotes.
bool stands_bare(Oid type, std::string_view text) {
  if (text.empty() || text[0] < '0' || text[0] > '9') return false;
  return type == oid::kInt4 || (type == oid::kNumeric && text.find('.') != text.npos);
}

bool cast_calls_function(Oid from, Oid to) {
  const std::optional<CastPath> path = find_cast(from, to, CastContext::kExplicit);
  return from != to && path && path->cast.method == 'f' && !type_info(to).is_array() &&
         (path->cast.oid != 0 || path->cast.function != 0);
}

}  // namespace

std::string in_parentheses(std::string_view text) { return fmt::format("({})", text); }

std::vector<Oid> types_of(const Terms& terms) {
  std::vector<Oid> out;
  for (const Term& t : terms) out.push_back(t.type.oid);
  return out;
}

std::string listed(const Terms& terms) {
  Texts texts;
  for (const Term& t : terms) texts.push_back(t.text);
  return joined(texts);
}

std::shared_ptr<const RowFields> row_fields(const Term& t) {
  return t.fields ? t.fields : fields_of(*make_const(t.type, Datum::null()));
}

Type common_type_of(const std::vector<Type>& types) {
  std::vector<Oid> oids;
  for (const Type& t : types) oids.push_back(t.oid);
  const Oid common = must(common_type("", oids));
  const bool alike = std::ranges::count(types, types[0]) == std::ssize(types);
  return {common, alike ? types[0].typmod : -1};
}

std::string Composer::grouped(const std::string& text) const {
  return pretty_ ? text : in_parentheses(text);
}

std::string Composer::operand(const Term& t, Shape parent, bool first) const {
  return pretty_ && !binds_tighter(t.shape, parent, first) ? in_parentheses(t.text) : t.text;
}

std::string Composer::quiet_operand(const Term& t, Shape parent) const {
  return operand({t.shape, t.type, t.quiet()}, parent);
}

std::string Composer::item(const Term& t, bool quiet) const {
  if (t.shape == Shape::kWholeRow) return t.text + "::" + meanings_.type_name(t.type);
  return quiet ? t.quiet() : t.text;
}

std::string Composer::key(const Term& t) const {
  if (t.shape == Shape::kConstant) return t.value + "::" + meanings_.type_name(t.type);
  if (t.shape == Shape::kColumn || t.shape == Shape::kWholeRow) return t.text;
  const bool enclose = pretty_ || t.shape == Shape::kCall || t.shape == Shape::kCastCall;
  return enclose ? in_parentheses(t.text) : t.text;
}

Term Composer::constant(const Node* literal, Type type) const {
  const ExprPtr e =
      literal != nullptr ? meanings_.value(literal, type) : make_const(type, Datum::null());
  Term out{.shape = Shape::kConstant, .type = e->type, .text = {}, .literal = literal};
  bool labelled = false;
  if (e->value.is_null()) {
    out.value = "NULL";
    labelled = true;
  } else if (e->type.oid == oid::kBool) {
    out.value = e->value.as_bool() ? "true" : "false";
  } else if (out.value = meanings_.value_text(*e); !stands_bare(e->type.oid, out.value)) {
    out.value = meanings_.quoted(out.value);
    labelled = e->type.oid != oid::kUnknown;
  }
  out.text = labelled ? out.value + "::" + meanings_.type_name(e->type) : out.value;
  return out;
}

Term Composer::row(Terms fields) const {
  Texts items;
  RowFields named;
  for (const Term& t : fields) {
    items.push_back(item(t));
    named.push_back({fmt::format("f{}", items.size()), t.type});
  }
  return {.shape = Shape::kRow,
          .type = Type{oid::kRecord},
          .text = fmt::format("ROW({})", joined(items)),
          .parts = std::move(fields),
          .fields = std::make_shared<const RowFields>(std::move(named))};
}

Term Composer::array(const Terms& elements, Type type) const {
  return {Shape::kClosed, type,
          elements.empty() ? fmt::format("ARRAY[]::{}", meanings_.type_name(Type{type.oid}))
                           : fmt::format("ARRAY[{}]", listed(elements))};
}

Term Composer::collated(Term t, const std::string& collation) const {
  Term out{Shape::kCollate, t.type, grouped(operand(t) + " COLLATE " + collation),
           grouped(quiet_operand(t) + " COLLATE " + collation), collation};
  out.parts.push_back(std::move(t));
  return out;
}

Term Composer::with_last_collation(Term t) const {
  while (t.shape == Shape::kCollate && t.parts[0].shape == Shape::kCollate)
    t = collated(std::move(t.parts[0].parts[0]), t.value);
  return t;
}

Term Composer::cast_step(const Term& t, Type to, bool is_explicit, bool calls) const {
  const bool relabelled = t.shape == Shape::kConstant && t.type == Type{to.oid};
  const std::string inner = quiet_operand(t);
  const Shape shape = t.shape <= Shape::kClosed ? Shape::kClosed : Shape::kOpen;
  return {calls ? Shape::kCastCall : shape, to,
          (relabelled ? t.value : grouped(inner)) + "::" + meanings_.type_name(to),
          is_explicit ? "" : inner};
}

Term Composer::cast_row(Term t, Oid to, bool is_explicit) const {
  const RowFields fields = must(composite_fields(to));
  t.parts.resize(fields.size(), constant(nullptr));
  for (size_t i = 0; i < fields.size(); ++i)
    t.parts[i] = cast(std::move(t.parts[i]), fields[i].type, false);
  Term out{Shape::kClosed, Type{to}, row(std::move(t.parts)).text};
  if (is_explicit) out.text.append("::").append(meanings_.type_name(out.type));
  return out;
}

Term Composer::cast(Term t, Type to, bool is_explicit) const {
  check_stack();
  if (is_explicit) t = with_last_collation(std::move(t));
  if (t.type == to || (t.type.oid == to.oid && to.typmod < 0 && !is_explicit)) return t;
  if (to.oid == oid::kRecord && is_row_type(t.type.oid)) return t;
  if (t.shape == Shape::kCollate) {
    Term inner = cast(std::move(t.parts[0]), to, is_explicit);
    return type_info(to.oid).collation != 0 ? collated(std::move(inner), t.value) : inner;
  }
  if (is_domain(to.oid)) {
    if (base_type(t.type) != base_type(to)) t = cast(std::move(t), base_type(to), false);
    return cast_step(t, to, is_explicit, false);
  }
  if (t.shape == Shape::kRow && is_composite(to.oid))
    return cast_row(std::move(t), to.oid, is_explicit);
  if (t.shape == Shape::kConstant && t.type.oid == oid::kUnknown) {
    t = constant(t.literal, to.oid == oid::kInterval ? to : Type{to.oid});
  } else if (t.type.oid != to.oid) {
    t = cast_step(t, Type{to.oid}, is_explicit && to.typmod < 0,
                  cast_calls_function(base_type(t.type.oid), to.oid));
  }
  if (t.type == to) return t;
  return cast_step(t, to, is_explicit, to.typmod >= 0 && !type_info(to.oid).is_array());
}

Term Composer::typed(Term t) const {
  if (t.type.oid != oid::kUnknown) return t;
  return coerced(std::move(t), oid::kText);
}

Type Composer::unify(Terms& terms) const {
  std::vector<Type> types;
  for (const Term& t : terms) types.push_back(t.type);
  const Type common = common_type_of(types);
  for (Term& t : terms) t = coerced(std::move(t), common.oid);
  return common;
}

}  // namespace quorate::sql::normal
