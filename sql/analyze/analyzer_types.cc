// Type names, casts and common types.
extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include <fmt/ranges.h>

#include "sql/analyze/access/row_security.h"
#include "sql/analyze/analyzer.h"
#include "sql/analyze/collations.h"
#include "sql/analyze/depth.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/text_search.h"
#include "values/functions/text/raw_text.h"
#include "values/types/ranges/ranges.h"
#include "values/types/search/ts_vector.h"
#include "values/types/text_io.h"

namespace quorate::sql {

bool depends_on_session(Oid type) {
  switch (type) {
    case oid::kDate:
    case oid::kTime:
    case oid::kTimetz:
    case oid::kTimestamp:
    case oid::kTimestamptz:
    case oid::kInterval:
    case oid::kRegclass:
    case oid::kRegproc:
    case oid::kRegprocedure:
    case oid::kRegoper:
    case oid::kRegoperator:
    case oid::kRegtype:
    case oid::kRegnamespace:
    case oid::kRegrole:
    case oid::kRegconfig:
    case oid::kRegdictionary:
      return true;
    default:
      if (range_subtype(type) != 0 && depends_on_session(range_subtype(type))) return true;
      return is_user_type(type) ||
             (element_type(type) != 0 && depends_on_session(element_type(type)));
  }
}

namespace {

// 'now', 'today' and their like are read from the clock: no plan may keep them.
bool reads_clock(Oid type, std::string_view text) {
  if (!depends_on_session(type) || is_enum(type)) return false;
  std::string lower(text);
  for (char& c : lower) c = static_cast<char>(c >= 'A' && c <= 'Z' ? c + 32 : c);
  for (std::string_view word : {"now", "today", "tomorrow", "yesterday"})
    if (lower.find(word) != std::string::npos) return true;
  return false;
}

// Whether the cast goes by extra_float_digits or bytea_output.
bool writes_by_settings(Oid from, Oid to) {
  const auto scalar = [](Oid t) { return type_info(t).is_array() ? element_type(t) : t; };
  from = scalar(from);
  return type_info(scalar(to)).category == 'S' &&
         (from == oid::kFloat4 || from == oid::kFloat8 || from == oid::kBytea ||
          type_info(from).category == 'G');
}

// The domains of information_schema stand for their base types, which its columns have here.
std::optional<Type> information_type(std::string_view name) {
  if (name == "cardinal_number") return Type{oid::kInt4};
  if (name == "character_data") return Type{oid::kVarchar};
  if (name == "sql_identifier") return Type{oid::kName};
  if (name == "time_stamp") return Type{oid::kTimestamptz, 2};
  if (name == "yes_or_no") return Type{oid::kVarchar, 7};
  return std::nullopt;
}

bool is_unknown(const Expr& e) { return e.type.oid == oid::kUnknown; }

}  // namespace

Result<Type> Analyzer::type_name(const PgQuery__TypeName& t) {
  if (t.setof) return fail(sqlstate::kDatatypeMismatch, "cannot use SETOF here", t.location);
  if (t.pct_type) return unsupported("%TYPE", t.location);
  std::string name = string_of(t.names[t.n_names - 1]), full;
  for (size_t i = 0; i < t.n_names; ++i) full += (i > 0 ? "." : "") + string_of(t.names[i]);
  const TypeInfo* info = find_type_by_name(name);
  if (t.n_names > 1 && string_of(t.names[t.n_names - 2]) != "pg_catalog") info = nullptr;
  const std::optional<Type> domain = written_schema(t.names, t.n_names) == "information_schema"
                                         ? information_type(name)
                                         : std::nullopt;
  Oid found = domain ? domain->oid : info != nullptr ? info->oid : 0;
  if (found == 0 || (t.n_names == 1 && hides_builtin_type(t))) {
    ASSIGN_OR_RETURN(found, user_type(t));
  }
  info = find_type(found);
  for (const char* lacking : {"regcollation", "event_trigger"})
    if (info == nullptr && name == lacking) return unsupported("type " + name, t.location);
  if (info == nullptr)
    return fail(sqlstate::kUndefinedObject, "type \"" + full + "\" does not exist", t.location);
  Type out = domain.value_or(Type{found, -1});
  if (t.n_typmods > 0) {
    std::vector<int32_t> args;
    for (size_t i = 0; i < t.n_typmods; ++i) {
      const Node* n = t.typmods[i];
      if (n->node_case != PG_QUERY__NODE__NODE_A_CONST ||
          n->a_const->val_case != PG_QUERY__A__CONST__VAL_IVAL)
        return fail(sqlstate::kSyntaxError,
                    "type modifiers must be simple constants or identifiers", t.location);
      args.push_back(n->a_const->ival->ival);
    }
    auto typmod = make_typmod(found, args);
    if (!typmod.ok()) return at(typmod.status(), t.location);
    out.typmod = *typmod;
  }
  if (t.n_array_bounds > 0) {
    out.oid = array_type(out.oid);
    if (out.oid == 0)
      return fail(sqlstate::kUndefinedObject, "type \"" + full + "[]\" does not exist", t.location);
  }
  return out;
}

Status Analyzer::settle_param(Expr& e, Type type) {
  if (!is_literal(e)) type.typmod = -1;
  Type& known = context_.params[e.index];
  if (known.oid == oid::kUnknown || known.oid == 0) {
    known = type;
  } else if (known != type) {
    return fail(sqlstate::kAmbiguousParameter,
                "inconsistent types deduced for parameter $" + std::to_string(e.index + 1),
                e.location)
        .with_detail(format_type(known.oid) + " versus " + format_type(type.oid));
  }
  e.type = known;
  return {};
}

Result<ExprPtr> Analyzer::coerce_unknown(ExprPtr e, Type target) {
  // As in PostgreSQL the literal is read without its modifier, which a cast applies afterwards;
  // intervals need theirs to be read at all.
  Type read{target.oid, target.oid == oid::kInterval ? target.typmod : -1};
  if (e->kind == ExprKind::kParam) {
    RETURN_IF_ERROR(settle_param(*e, read));
    return e;
  }
  if (e->kind != ExprKind::kConst) return e;
  if (!e->value.is_null()) {
    std::string text(e->value.as_bytes());
    if (reads_clock(target.oid, text)) context_.uncacheable = true;
    // The session's names leave out a table that is being filled, as they do for regclass.
    const bool names_type =
        target.oid == oid::kRegtype || element_type(target.oid) == oid::kRegtype;
    const TypeScope names(names_type && context_.new_table != 0 ? io().types
                                                                : TypeScope::current());
    auto v = read_literal(read, text, e->location);
    if (!v.ok()) return at(v.status(), e->location);
    e->value = std::move(v).value();
  }
  e->type = read;
  return e;
}

bool Analyzer::can_coerce(const Expr& e, Oid target, CastContext how) const {
  if (e.type.oid == target || is_unknown(e) || target == oid::kAny) return true;
  return can_cast(e.type.oid, target, how);
}

// Gives null where there is no such cast.
Result<ExprPtr> Analyzer::coerce(ExprPtr e, Type target, CastContext how) {
  if (is_domain(target.oid) ||
      (is_domain(e->type.oid) && !is_polymorphic(target.oid) && target.oid != oid::kAny))
    return coerce_domain(std::move(e), target, how);
  if (e->kind == ExprKind::kRow && e->type.oid == oid::kRecord && is_composite(target.oid))
    return coerce_row(std::move(e), target.oid, how);
  if (is_unknown(*e) && target.oid != oid::kUnknown &&
      (e->kind == ExprKind::kConst || e->kind == ExprKind::kParam)) {
    if (is_polymorphic(target.oid) || target.oid == oid::kAny) target = Type{oid::kText, -1};
    int32_t location = e->location;
    ASSIGN_OR_RETURN(e, coerce_unknown(std::move(e), target));
    e->location = location;
  }
  if (is_polymorphic(target.oid) || target.oid == oid::kAny) return e;
  bool same = e->type.oid == target.oid;
  bool length = target.typmod >= 0 && needs_length_coercion(e->type, target);
  if (same && !length) return e;

  CastInfo cast;
  if (same) {
    cast.source = cast.target = target.oid;
  } else {
    auto path = find_cast(e->type.oid, target.oid, how);
    if (!path) return ExprPtr();
    cast = path->cast;
    if (cast.function >= kFirstUserOid && !is_domain(target.oid)) {
      ASSIGN_OR_RETURN(e, call_implementation(cast.function, nullptr, std::move(e), -1));
      return coerce(std::move(e), target, how);
    }
  }
  bool is_explicit = how == CastContext::kExplicit;
  if (target.oid == oid::kBytea && cast.method == 'i' && has_raw_text()) {
    cast.fn = raw_text_to_bytea;
  } else if (e->kind == ExprKind::kConst && !depends_on_session(e->type.oid) &&
             !depends_on_session(target.oid) && !writes_by_settings(e->type.oid, target.oid)) {
    // What can't be cast is an error only where it is executed.
    auto v = cast_value(io(), e->type, target, is_explicit, e->value);
    if (v.ok()) {
      ExprPtr folded = make_const(target, std::move(v).value());
      folded->location = e->location;
      copy_collation(*e, folded.get());
      return folded;
    }
  }
  auto out = std::make_unique<Expr>();
  out->kind = ExprKind::kCast;
  out->type = target;
  out->location = e->location;
  out->cast = cast;
  out->is_explicit = is_explicit;
  out->coerce_length = length;
  out->args.push_back(std::move(e));
  return out;
}

Result<ExprPtr> Analyzer::explicit_cast(ExprPtr e, Type target, int32_t location) {
  Type source = e->type;
  int32_t begin = e->location;
  // Null is the only value that this pseudo-type has by itself.
  if (target.oid == oid::kAnyArray && is_unknown(*e) && e->kind == ExprKind::kConst &&
      e->value.is_null() && !stored_ && bound_names() == nullptr) {
    e->type = target;
    return e;
  }
  Result<ExprPtr> cast = coerce(std::move(e), target, CastContext::kExplicit);
  if (!cast.ok()) return at(cast.status(), location);
  ExprPtr out = std::move(*cast);
  if (!out)
    return fail(sqlstate::kCannotCoerce,
                "cannot cast type " + format_type(source.oid) + " to " + format_type(target.oid),
                location);
  if (begin >= 0 && (location < 0 || begin < location)) location = begin;
  if (out->kind == ExprKind::kCast) out->location = location;
  return out;
}

Result<ExprPtr> Analyzer::assign(ExprPtr e, Type type, std::string_view column) {
  Type source = e->type;
  int32_t location = e->location;
  ASSIGN_OR_RETURN(ExprPtr out, coerce(std::move(e), type, CastContext::kAssignment));
  if (out) return out;
  return fail(sqlstate::kDatatypeMismatch,
              "column \"" + std::string(column) + "\" is of type " + format_type(type.oid) +
                  " but expression is of type " + format_type(source.oid),
              location)
      .with_hint("You will need to rewrite or cast the expression.");
}

Result<ExprPtr> Analyzer::coerce_bool(ExprPtr e, std::string_view what) {
  Type source = e->type;
  int32_t location = e->location;
  ASSIGN_OR_RETURN(ExprPtr out,
                   coerce(std::move(e), Type{oid::kBool, -1}, CastContext::kAssignment));
  if (out) return out;
  return fail(sqlstate::kDatatypeMismatch,
              "argument of " + std::string(what) + " must be type boolean, not type " +
                  format_type(source.oid),
              location);
}

Result<ExprPtr> Analyzer::coerce_int8(ExprPtr e, std::string_view what) {
  Type source = e->type;
  int32_t location = e->location;
  ASSIGN_OR_RETURN(ExprPtr out,
                   coerce(std::move(e), Type{oid::kInt8, -1}, CastContext::kAssignment));
  if (out) return out;
  return fail(sqlstate::kDatatypeMismatch,
              "argument of " + std::string(what) + " must be type bigint, not type " +
                  format_type(source.oid),
              location);
}

Result<ExprPtr> Analyzer::resolve_unknown(ExprPtr e) {
  if (!is_unknown(*e)) return e;
  return coerce(std::move(e), Type{oid::kText, -1}, CastContext::kImplicit);
}

// PostgreSQL's select_common_type and the casts it implies. The modifier survives where all agree.
Result<Type> Analyzer::unify(std::string_view what, std::vector<ExprPtr*> list) {
  std::vector<Oid> types;
  types.reserve(list.size());
  for (ExprPtr* e : list) types.push_back((*e)->type.oid);
  auto common = common_type(what, types);
  if (!common.ok()) {
    // The one that PostgreSQL points at: the first whose category differs.
    int32_t location = list.empty() ? -1 : (*list.back())->location;
    for (size_t i = 1; i < list.size(); ++i) {
      std::vector<Oid> prefix(types.begin(), types.begin() + static_cast<ptrdiff_t>(i) + 1);
      if (common_type(what, prefix).ok()) continue;
      location = (*list[i])->location;
      break;
    }
    return at(common.status(), location);
  }
  Type type{*common, -1};
  bool same_typmod = !list.empty();
  for (ExprPtr* e : list)
    same_typmod = same_typmod && (*e)->type.oid == type.oid &&
                  (*e)->type.typmod == (*list.front())->type.typmod;
  if (same_typmod) type.typmod = (*list.front())->type.typmod;
  for (ExprPtr* e : list) {
    Type source = (*e)->type;
    int32_t location = (*e)->location;
    ASSIGN_OR_RETURN(ExprPtr cast,
                     coerce(std::move(*e), Type{type.oid, -1}, CastContext::kImplicit));
    if (!cast)
      return fail(sqlstate::kCannotCoerce,
                  std::string(what) + " could not convert type " + format_type(source.oid) +
                      " to " + format_type(type.oid),
                  location);
    *e = std::move(cast);
  }
  return type;
}

Status Analyzer::finish_params(Query* q) {
  if (q != nullptr) RETURN_IF_ERROR(apply_policies(*this, *q));
  RETURN_IF_ERROR(access.check(context_));
  Status error;
  auto settle = [&](Expr& e, uint32_t) {
    if (e.kind != ExprKind::kParam || !error.ok()) return;
    const Type& known = context_.params[e.index];
    if (e.type.oid == oid::kUnknown && known.oid != oid::kUnknown && !is_literal(e)) e.type = known;
    if (e.type.oid != known.oid && known.oid != oid::kUnknown) {
      error = fail(sqlstate::kAmbiguousParameter,
                   "inconsistent types deduced for parameter $" + std::to_string(e.index + 1),
                   e.location)
                  .with_detail(format_type(known.oid) + " versus " + format_type(e.type.oid));
    }
  };
  if (q != nullptr) visit_query(*q, settle);
  RETURN_IF_ERROR(error);
  for (size_t i = 0; i < context_.params.size(); ++i) {
    if (context_.params[i].oid == oid::kUnknown || context_.params[i].oid == 0)
      return fail(sqlstate::kIndeterminateDatatype,
                  "could not determine data type of parameter $" + std::to_string(i + 1));
  }
  return q != nullptr ? settle_collations(*q) : Status();
}

Result<Oid> Analyzer::collation_clause(const PgQuery__CollateClause& c, Oid type) {
  const TypeInfo* t = find_type(type);
  if (type != oid::kUnknown && (t == nullptr || t->collation == 0))
    return fail(sqlstate::kDatatypeMismatch,
                "collations are not supported by type " + format_type(type), c.location);
  std::vector<std::string> name;
  for (size_t i = 0; i < c.n_collname; ++i) name.push_back(string_of(c.collname[i]));
  const Result<Oid> oid = collation_named(name, c.location);
  if (!oid.ok()) return at(oid.status(), c.location);
  // A stored expression learns its database only when its collations are settled.
  return *oid == kDefaultCollation ? *oid : collations().of_oid(*oid);
}

// Views and stored expressions mean the collation that they meant when they were made.
Result<Oid> Analyzer::collation_named(std::span<const std::string> parts, int32_t location) {
  const std::string& name = parts.back();
  const std::string schema = parts.size() > 1 ? parts[parts.size() - 2] : "";
  Oid found = stored_ ? stored_collation(name) : 0;
  if (bound_names() != nullptr) {
    const auto bound = bound_names()->constants.find(location);
    if (bound != bound_names()->constants.end()) found = stored_collation(bound->second.text);
  }
  if (stored_ || bound_names() != nullptr || context_.catalog == nullptr) {
    if (const Collation* builtin = find_collation(name); builtin && found == 0)
      found = builtin->oid();
  } else {
    if (!schema.empty() && !is_system_schema(schema) &&
        context_.catalog->schema(context_.database, schema) == nullptr)
      return fail(sqlstate::kInvalidSchemaName, "schema \"" + schema + "\" does not exist");
    RETURN_IF_ERROR(require_schema_usage(context_, schema));
    found = CollationNames{*context_.catalog, context_.database, context_.search_path}.find(schema,
                                                                                            name);
    if (const CollationPtr own = object_as<CollationDescriptor>(context_.catalog->object(found)))
      if (std::optional<Status> warning = version_mismatch(*own))
        context_.notices.push_back(std::move(*warning));
  }
  if (collations().of_oid(found) == 0)
    return no_such_collation(fmt::format("{}", fmt::join(parts, ".")));
  if (found >= kFirstUserOid && new_view_ != nullptr && location >= 0) {
    new_view_->constants[location] = {oid::kName,
                                      fmt::format("{}{}", kStoredCollationPrefix, found)};
    note_dependency(found, 0);
  }
  return found;
}

Collations Analyzer::collations() const { return {context_.catalog.get(), context_.database}; }

Status Analyzer::settle_collations(Query& q, Expr* e) const {
  RETURN_IF_ERROR(e != nullptr ? check_depth(*e) : check_depth(q));
  // A stored expression is bound without a session, so its table tells the database.
  const bool by_table = context_.database == 0 && !q.relations.empty() && q.relations[0].table;
  const Collations known =
      by_table ? Collations(context_.catalog.get(), *q.relations[0].table) : collations();
  const auto mismatch =
      e != nullptr ? assign_collations(*e, q, known) : assign_collations(q, known);
  if (!mismatch) return {};
  Status s = fail(sqlstate::kCollationMismatch, mismatch->message, mismatch->location);
  if (mismatch->is_explicit) return s;
  return std::move(s).with_hint(
      "You can choose the collation by applying the COLLATE clause to one or both expressions.");
}

}  // namespace quorate::sql
