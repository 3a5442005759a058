#include "sql/analyze/normal/meanings.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include "sql/catalog/extension.h"
#include "sql/catalog/stored_names.h"
#include "values/functions/text/quote.h"
#include "values/types/text_io.h"

namespace quorate::sql::normal {
namespace {

// The nodes of $n, bare, with a name, or as a sort key.
struct Placeholder {
  PgQuery__ParamRef param = PG_QUERY__PARAM_REF__INIT;
  PgQuery__NamedArgExpr named = PG_QUERY__NAMED_ARG_EXPR__INIT;
  PgQuery__SortBy key = PG_QUERY__SORT_BY__INIT;
  Node inner = PG_QUERY__NODE__INIT, outer = PG_QUERY__NODE__INIT;

  Node* stand_for(size_t position, const Node* written = nullptr) {
    param.number = static_cast<int32_t>(position) + 1;
    param.location = -1;
    inner.node_case = PG_QUERY__NODE__NODE_PARAM_REF;
    inner.param_ref = &param;
    if (written != nullptr) outer = *written;
    if (outer.node_case == PG_QUERY__NODE__NODE_NAMED_ARG_EXPR) {
      named = *std::exchange(outer.named_arg_expr, &named);
      named.arg = &inner;
    } else if (outer.node_case == PG_QUERY__NODE__NODE_SORT_BY) {
      key = *std::exchange(outer.sort_by, &key);
      key.node = &inner;
    } else {
      return &inner;
    }
    return &outer;
  }
};

// The nodes of a name without a schema.
struct BareName {
  explicit BareName(std::string name) : text(std::move(name)) {
    string.sval = text.data();
    node.node_case = PG_QUERY__NODE__NODE_STRING;
    node.string = &string;
  }
  BareName(const BareName&) = delete;

  std::string text;
  PgQuery__String string = PG_QUERY__STRING__INIT;
  Node node = PG_QUERY__NODE__INIT;
  Node* list = &node;
};

Result<ExprPtr> bind_alone(Analyzer& a, const Node& n, const std::vector<Oid>& types) {
  a.context().params.clear();
  for (Oid type : types) a.context().params.push_back(Type{type});
  Query q;
  const ScopeGuard scope(a, &q);
  return a.expr(&n);
}

void find_arguments(const Expr& call, Callee* out) {
  for (const ExprPtr& arg : call.args) {
    const Expr* e = arg.get();
    while (e->kind == ExprKind::kCast || (called_routine(*e) != 0 && e->location < 0))
      e = e->args[0].get();
    if (e->kind != ExprKind::kParam) {
      find_arguments(*e, out);
      continue;
    }
    out->arguments[e->index] = arg->type.oid;
    out->gathered += call.kind == ExprKind::kArray;
  }
}

// What is called, if it is compiled in.
Oid member_of(const Expr& call) {
  if (call.op != nullptr) return call.op->oid;
  if (call.aggregate) return call.aggregate->info->oid;
  if (call.window && call.window->aggregate != nullptr) return call.window->aggregate->oid;
  return call.function != nullptr ? call.function->oid : 0;
}

AnalyzeContext for_placeholders(AnalyzeContext context) {
  context.infer_params = true;
  context.variables = nullptr;
  return context;
}

}  // namespace

Meanings::Meanings(const Reader& reader, Route route)
    : reader_(reader),
      route_(route),
      context_(for_placeholders(reader.context)),
      analyzer_(ParsedStatement(), context_) {
  if (route.from_stored) analyzer_.read_stored_names();
  analyzer_.read_bound_names(route.names);
  if (context_.io == nullptr || (!route.from_stored && route.names == nullptr)) return;
  io_.catalog = context_.io->catalog;
  context_.io = &io_;
}

ExprPtr Meanings::value(const Node* n, Type type) {
  ExprPtr e = must(bind_alone(analyzer_, *n, {}));
  if (type.oid == oid::kUnknown) return e;
  e = must(analyzer_.assign(std::move(e), type, ""));
  if (e->kind == ExprKind::kCast) e = std::move(e->args[0]);
  insist(is_constant(*e));
  return e;
}

Callee Meanings::callee(const Node& call, const std::vector<Oid>& types, ExprPtr* bound) {
  *bound = must(bind_alone(analyzer_, call, types));
  Callee out;
  out.result = Type{(*bound)->type.oid};
  out.arguments = types;
  out.fields = fields_of(**bound);
  find_arguments(**bound, &out);
  return out;
}

bool Meanings::reader_finds(const Node& call, const Callee& callee, const Expr& meant) const {
  AnalyzeContext context = for_placeholders(reader_.context);
  Analyzer analyzer(ParsedStatement(), context);
  const Result<ExprPtr> found = bind_alone(analyzer, call, callee.arguments);
  return found.ok() && member_of(**found) == member_of(meant) &&
         called_routine(**found) == called_routine(meant);
}

std::string Meanings::schema_of(const RoutinePtr& routine, const Expr& call) const {
  const Oid schema = routine ? routine->parent
                             : member_schema(*context_.catalog, context_.database, member_of(call));
  if (const SchemaDescriptor* s = context_.catalog->schema(schema))
    return quoted_identifier(s->name);
  const std::string_view name = call.function != nullptr ? call.function->name : "";
  const size_t dot = call.op == nullptr ? name.find('.') : name.npos;
  return std::string(dot == name.npos ? "pg_catalog" : name.substr(0, dot));
}

Callee Meanings::function(const PgQuery__FuncCall& call, const std::vector<Oid>& types) {
  std::vector<Placeholder> places(types.size());
  std::vector<Node*> args;
  for (size_t i = 0; i < types.size(); ++i)
    args.push_back(
        places[i].stand_for(i, i < call.n_args ? call.args[i] : call.agg_order[i - call.n_args]));
  PgQuery__WindowDef window = PG_QUERY__WINDOW_DEF__INIT;
  PgQuery__FuncCall f = call;
  f.args = args.data();
  f.agg_order = args.data() + f.n_args;
  f.n_agg_order = args.size() - f.n_args;
  f.agg_filter = nullptr;
  f.agg_distinct = false;
  if (f.over != nullptr) f.over = &window;
  Node n = PG_QUERY__NODE__INIT;
  n.node_case = PG_QUERY__NODE__NODE_FUNC_CALL;
  n.func_call = &f;

  ExprPtr e;
  Callee out = callee(n, types, &e);
  const RoutinePtr routine = find_routine(*context_.catalog, called_routine(*e));
  BareName name(routine ? routine->name : string_of(f.funcname[f.n_funcname - 1]));
  if (e->kind == ExprKind::kCast || e->kind == ExprKind::kParam || (routine && e->location < 0)) {
    // In PostgreSQL the function of a cast has the name of its type.
    if (e->cast.function == 0 || is_domain(types[0])) return out;
  }
  if (routine) {
    for (const RoutineParameter& p : routine->parameters)
      if (p.is_output()) out.output = p.name;
  } else if (e->kind == ExprKind::kSetReturning && !e->function->columns.empty()) {
    out.output = e->function->columns[0].name;
  }
  // PostgreSQL passes these without a cast.
  for (size_t i = 0; i < types.size() && !routine; ++i) {
    const bool spread = f.func_variadic && i + 1 == types.size() && is_domain(types[i]);
    if (spread || ((types[i] == oid::kInt2Vector || types[i] == oid::kOidVector) &&
                   element_type(types[i]) == element_type(out.arguments[i])))
      out.arguments[i] = types[i];
  }
  out.name = quoted_identifier(name.text);
  f.funcname = &name.list;
  f.n_funcname = 1;
  if (!route_.to_stored) {
    if (!reader_finds(n, out, *e)) out.name = schema_of(routine, *e) + "." + out.name;
  } else if (routine) {
    out.name = fmt::format("{}{}", kStoredRoutinePrefix, routine->oid);
  } else if (e->function != nullptr && e->function->name.ends_with("." + name.text)) {
    out.name = e->function->name;
  } else {
    out.name = stored_qualifier(member_of(*e)) + out.name;
  }
  return out;
}

Callee Meanings::sample_method(const std::string& name) const {
  Callee out;
  out.name = name;
  out.arguments = {oid::kFloat4};
  if (const SampleMethod* own = find_sample_method(name, Visibility::of_all_extensions())) {
    out.name.insert(
        0,
        ExtensionPath{*context_.catalog, context_.database, reader_.context.search_path}.qualifier(
            own->handler));
    out.arguments = {own->rows->args[0]};
  }
  return out;
}

std::string Meanings::collation(const PgQuery__CollateClause& clause) {
  const Oid id = must(analyzer_.collation_clause(clause, oid::kText));
  if (route_.to_stored) return quoted_identifier(stored_collation_name(id));
  return CollationNames{*context_.catalog, context_.database, reader_.context.search_path}.shown(
      find_collation(id)->oid());
}

bool Meanings::selects_field(const PgQuery__FuncCall& call, Oid type) {
  Placeholder place;
  Node* argument = place.stand_for(0);
  PgQuery__FuncCall f = call;
  f.args = &argument;
  Node n = PG_QUERY__NODE__INIT;
  n.node_case = PG_QUERY__NODE__NODE_FUNC_CALL;
  n.func_call = &f;
  // The placeholder lacks the field if the row has no named type, or if the field was renamed.
  const Result<ExprPtr> e = bind_alone(analyzer_, n, {type});
  return e.ok() ? (*e)->kind == ExprKind::kField
                : e.status().sqlstate() == sqlstate::kUndefinedFunction;
}

Callee Meanings::operation(const OperatorUse& use, const std::vector<Oid>& types) {
  BareName name(use.name);
  PgQuery__AExpr bare = PG_QUERY__A__EXPR__INIT;
  // As for LIKE, the operators of users don't count where syntax implies one.
  bare.kind =
      use.over_array ? PG_QUERY__A__EXPR__KIND__AEXPR_OP_ANY : PG_QUERY__A__EXPR__KIND__AEXPR_LIKE;
  bare.name = &name.list;
  bare.n_name = 1;
  bare.location = use.location;
  PgQuery__AExpr written = use.written != nullptr ? *use.written : bare;
  Placeholder left, right;
  written.lexpr = bare.lexpr = types.size() > 1 ? left.stand_for(0) : nullptr;
  written.rexpr = bare.rexpr = right.stand_for(types.size() - 1);
  Node n = PG_QUERY__NODE__INIT;
  n.node_case = PG_QUERY__NODE__NODE_A_EXPR;
  n.a_expr = &written;

  ExprPtr e;
  Callee out = callee(n, types, &e);
  out.name = use.name;
  // PostgreSQL compares a name with a text without a cast.
  if (e->op != nullptr && e->op->left == oid::kText &&
      e->op->comparison >= ComparisonKind::kEqual &&
      e->op->comparison <= ComparisonKind::kGreaterEqual)
    for (size_t i = 0; i < types.size(); ++i)
      if (types[i] == oid::kName || types[i] == oid::kNameArray) out.arguments[i] = types[i];
  RoutinePtr routine;
  if (e->op == nullptr) {
    insist(route_.names != nullptr && route_.names->constants.contains(use.location));
    routine = find_routine(*context_.catalog,
                           stored_routine(route_.names->constants.at(use.location).text));
  }

  if (!use.over_array) bare.kind = PG_QUERY__A__EXPR__KIND__AEXPR_OP;
  n.a_expr = &bare;
  if (route_.to_stored)
    out.name = qualified_operator(stored_qualifier(member_of(*e)), use.name);
  else if (!reader_finds(n, out, *e) || (routine && !routine_path(context_).is_visible(*routine)))
    out.name = qualified_operator(schema_of(routine, *e) + ".", use.name);
  return out;
}

std::string Meanings::type_name(Type type) const {
  const bool has_schema = is_user_type(type.oid) || is_extension_type(type.oid);
  return has_schema && !route_.to_stored ? format_type(type) : type_text(type);
}

std::string Meanings::value_text(const Expr& constant) const {
  const Type type = constant.type;
  if (!route_.to_stored) return to_text(type, constant.value, *reader_.context.io);
  return is_user_type(type.oid) ? stored_constant(type.oid, constant.value)
                                : stored_literal(type, constant.value);
}

std::string Meanings::quoted(std::string_view text) const {
  insist(text.find('\0') == text.npos);
  return route_.to_stored ? quoted_literal(text) : plain_literal(text);
}

std::string plain_literal(std::string_view value) {
  std::string out = "'";
  for (char c : value) out.append(c == '\'' ? 2 : 1, c);
  return out + "'";
}

}  // namespace quorate::sql::normal
