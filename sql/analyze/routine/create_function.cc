// CREATE FUNCTION and CREATE PROCEDURE.
#include "sql/analyze/normal/normal_form.h"
#include "sql/analyze/routine/routine_analyzer.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/stored_names.h"
#include "sql/parse/tokens.h"
#include "values/functions/extension.h"
#include "values/types/text_io.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

namespace quorate::sql {
namespace {

ParameterMode mode_of(PgQuery__FunctionParameterMode mode) {
  switch (mode) {
    case PG_QUERY__FUNCTION_PARAMETER_MODE__FUNC_PARAM_OUT:
      return ParameterMode::kOut;
    case PG_QUERY__FUNCTION_PARAMETER_MODE__FUNC_PARAM_INOUT:
      return ParameterMode::kInOut;
    case PG_QUERY__FUNCTION_PARAMETER_MODE__FUNC_PARAM_VARIADIC:
      return ParameterMode::kVariadic;
    case PG_QUERY__FUNCTION_PARAMETER_MODE__FUNC_PARAM_TABLE:
      return ParameterMode::kTable;
    default:
      return ParameterMode::kIn;
  }
}

// What follows RETURN, or stands between BEGIN ATOMIC and END.
std::string standard_body(std::string_view sql, bool atomic) {
  const std::vector<ScannedToken> tokens = scan_tokens(sql);
  size_t at = 0;
  for (int depth = 0, lists = 0; at + 1 < tokens.size(); ++at) {
    depth += (tokens[at].kind == '(') - (tokens[at].kind == ')');
    lists += tokens[at].kind == ')';
    if (depth == 0 && lists > 0 &&
        tokens[at].kind == (atomic ? PG_QUERY__TOKEN__ATOMIC : PG_QUERY__TOKEN__RETURN))
      break;
  }
  const size_t first = at + 1, last = tokens.size() - 1 - atomic;
  if (first > last) return {};
  std::string out(sql.substr(0, tokens[last].end));
  // As a statement RETURN means SELECT, which has as many letters.
  for (size_t i = first; atomic && i < last; ++i)
    if (tokens[i].kind == PG_QUERY__TOKEN__RETURN && (i == first || tokens[i - 1].kind == ';'))
      out.replace(tokens[i].start, 6, "SELECT");
  return out.substr(tokens[first].start);
}

}  // namespace

Result<Oid> RoutineAnalyzer::signature_type(const PgQuery__TypeName& t) {
  PgQuery__TypeName plain = t;
  plain.setof = false;
  std::vector<std::string> parts;
  for (const Node* part : Nodes(t.names, t.n_names)) parts.push_back(string_of(part));
  const Result<Type> type =
      t.pct_type ? column_type_named(parts, context_, nullptr) : a_.type_name(plain);
  if (!type.ok()) return Status(type.status()).with_position(0);
  if (t.pct_type)
    context_.notices.push_back(
        a_.fail(sqlstate::kSuccess, "type reference " + dotted({t.names, t.n_names}) +
                                        "%TYPE converted to " + format_type(type->oid)));
  return type->oid;
}

Result<std::string> RoutineAnalyzer::default_text(const Node* n, Oid type) {
  Query q;
  ScopeGuard scope(a_, &q);
  ASSIGN_OR_RETURN(ExprPtr e, a_.expr_in(n, Place::kDefault));
  const Oid given = e->type.oid;
  if (!is_polymorphic(type)) {
    Result<ExprPtr> cast = a_.assign(clone(*e), Type{type, -1}, "");
    if (cast.status().sqlstate() == sqlstate::kDatatypeMismatch)
      return a_.fail(sqlstate::kDatatypeMismatch,
                     "argument of DEFAULT must be type " + format_type(type) + ", not type " +
                         format_type(given),
                     e->location);
    if (!cast.ok()) return cast.status();
    if (given == oid::kUnknown) e = std::move(*cast);
  }
  std::string text = deparse(*e, [](uint32_t, uint32_t) { return std::string(); });
  // With all their arguments, so that no default depends on another.
  if (!routines_called(text).empty()) return text;
  return normal::text_to_store(n, context_, {nullptr, Type{type}}, std::move(text));
}

Status RoutineAnalyzer::parameters(Nodes list, RoutineDescriptor* r) {
  constexpr size_t kOutputsMax = 1600;
  bool variadic = false, defaults = false;
  size_t inputs = 0;
  for (const Node* n : list) {
    const PgQuery__FunctionParameter& given = *n->function_parameter;
    const Result<Oid> type = signature_type(*given.arg_type);
    if (type.status().sqlstate() == sqlstate::kUndefinedObject)
      return a_.fail(
          sqlstate::kUndefinedObject,
          "type " + dotted({given.arg_type->names, given.arg_type->n_names}) + " does not exist");
    RETURN_IF_ERROR(type);
    RoutineParameter p{text_of(given.name), *type, mode_of(given.mode), ""};
    inputs += p.is_input();
    if (inputs > kRoutineArgumentsMax || list.size() > kOutputsMax)
      return a_.fail(sqlstate::kTooManyArguments, "functions cannot have more than 100 arguments");
    if (given.arg_type->setof)
      return invalid(std::string(r->noun()) + "s cannot accept set arguments");
    if (variadic && p.is_input())
      return invalid("VARIADIC parameter must be the last input parameter");
    if (variadic && r->is_procedure())
      return invalid("VARIADIC parameter must be the last parameter");
    variadic |= p.mode == ParameterMode::kVariadic;
    if (p.mode == ParameterMode::kVariadic && p.type != oid::kAny && variadic_element(p.type) == 0)
      return invalid("VARIADIC parameter must be an array");
    for (const RoutineParameter& other : r->parameters)
      if (!p.name.empty() && other.name == p.name &&
          (other.is_input() == p.is_input() || other.is_output() == p.is_output()))
        return invalid("parameter name \"" + p.name + "\" used more than once");
    if (given.defexpr != nullptr) {
      if (!p.is_input()) return invalid("only input parameters can have default values");
      ASSIGN_OR_RETURN(p.default_sql, default_text(given.defexpr, p.type));
      defaults = true;
    } else if (defaults && (p.is_input() || r->is_procedure())) {
      return invalid(p.is_input()
                         ? "input parameters after one with a default value must also have defaults"
                         : "procedure OUT parameters cannot appear after one with a default value");
    }
    r->parameters.push_back(std::move(p));
  }
  return {};
}

Status RoutineAnalyzer::result(const PgQuery__TypeName* t, RoutineDescriptor* r) {
  const auto output = std::ranges::find_if(r->parameters, &RoutineParameter::is_output);
  const Oid implied = r->returns_outputs()            ? oid::kRecord
                      : output != r->parameters.end() ? output->type
                      : r->is_procedure()             ? oid::kVoid
                                                      : 0;
  r->result = implied;
  if (t == nullptr)
    return implied != 0 ? Status() : invalid("function result type must be specified");
  ASSIGN_OR_RETURN(r->result, signature_type(*t));
  r->returns_set = t->setof != 0;
  if (implied == 0 || implied == r->result) return {};
  return invalid("function result type must be " + format_type(implied) +
                 " because of OUT parameters");
}

// Why no input tells what a polymorphic type is; empty if one does.
std::string RoutineAnalyzer::undetermined(const RoutineDescriptor& r, Oid type) {
  if (!is_polymorphic(type)) return {};
  const auto compatible = [](Oid t) { return type_info(t).name.starts_with("anycompatible"); };
  const auto range = [](Oid t) { return type_info(t).name.ends_with("range"); };
  for (Oid input : r.input_types())
    if (is_polymorphic(input) && compatible(input) == compatible(type) &&
        (range(input) || !range(type)))
      return {};
  return fmt::format(
      "A result of type {} requires at least one input of type {}.", format_type(type),
      range(type) ? (compatible(type) ? "anycompatiblerange or anycompatiblemultirange"
                                      : "anyrange or anymultirange")
      : compatible(type)
          ? "anycompatible, anycompatiblearray, anycompatiblenonarray, anycompatiblerange, or "
            "anycompatiblemultirange"
          : "anyelement, anyarray, anynonarray, anyenum, anyrange, or anymultirange");
}

Status RoutineAnalyzer::check_types(const RoutineDescriptor& r) const {
  const bool sql = r.language == Language::kSql;
  const auto pseudo = [](Oid t) { return type_info(t).is_pseudo() && !is_polymorphic(t); };
  const auto refuse = [&](const char* what, Oid type) {
    return a_.fail(sql ? sqlstate::kInvalidFunctionDefinition : sqlstate::kFeatureNotSupported,
                   fmt::format("{} functions cannot {} type {}", sql ? "SQL" : "PL/pgSQL", what,
                               format_type(type)));
  };
  std::string why = undetermined(r, r.result);
  for (const RoutineParameter& p : r.parameters) {
    if (why.empty()) why = undetermined(r, p.type);
    if (pseudo(p.type) && (p.type != oid::kRecord || (sql && p.is_input())))
      return refuse(sql ? "have arguments of" : "accept", p.type);
    if (r.form != RoutineDescriptor::Form::kQuoted && is_polymorphic(p.type))
      return invalid("SQL function with unquoted function body cannot have polymorphic arguments");
  }
  if (!why.empty()) return invalid("cannot determine result data type").with_detail(why);
  if (pseudo(r.result) && r.result != oid::kRecord && r.result != oid::kVoid &&
      (sql || r.result != oid::kTrigger || r.returns_set))
    return refuse("return", r.result);
  if (r.result != oid::kTrigger || r.parameters.empty()) return {};
  return invalid("trigger functions cannot have declared arguments")
      .with_hint(
          "The arguments of the trigger can be accessed through TG_NARGS and TG_ARGV instead.")
      .with_where("compilation of PL/pgSQL function \"" + r.name + "\" near line 1");
}

void RoutineAnalyzer::add_dependencies(RoutineDescriptor* r) {
  const AggregateDefinition& a = r->aggregate;
  std::set<Oid> used{r->result,        r->implementation, a.state_type, a.transition,
                     a.final_function, a.combine,         r->equality};
  for (const RoutineParameter& p : r->parameters) {
    used.insert(p.type);
    for (Oid oid : stored_references(p.default_sql))
      if (has_object(*a_.context().catalog, oid)) used.insert(oid);
  }
  std::erase_if(used, is_system_row_type);
  r->depends_on.assign(used.lower_bound(kFirstUserOid), used.end());
}

Status RoutineAnalyzer::set_clause(const Node* n, RoutineDescriptor* r) {
  ASSIGN_OR_RETURN(const Statement statement, analyze_statement(parsed_.inner(n), context_));
  const auto& set = std::get<SetStatement>(statement.body);
  if (set.kind == SetStatement::Kind::kResetAll) r->settings.clear();
  if (set.kind != SetStatement::Kind::kValue && set.kind != SetStatement::Kind::kDefault) return {};
  const bool resets = set.kind == SetStatement::Kind::kDefault;
  if (!context_.setting_value || (!resets && set.name.starts_with("transaction_")))
    return unimplemented("this SET clause");
  auto clause = context_.setting_value(set.name, set.values);
  if (!resets) RETURN_IF_ERROR(clause.status());
  const std::string name = upper_keyword(clause.ok() ? clause->first : set.name);
  auto at = std::ranges::find(r->settings, name,
                              [](const auto& stored) { return upper_keyword(stored.first); });
  if (at != r->settings.end()) at = r->settings.erase(at);
  if (!resets) r->settings.insert(at, std::move(*clause));
  return {};
}

Status RoutineAnalyzer::attributes(Nodes list, RoutineDescriptor* r) {
  std::set<std::string> seen;
  for (const Node* n : list) {
    const PgQuery__DefElem& d = *n->def_elem;
    const std::string name = d.defname, value = value_of(d.arg);
    if (name == "set") {
      RETURN_IF_ERROR(set_clause(d.arg, r));
      continue;
    }
    if (!seen.insert(name).second)
      return a_.fail(sqlstate::kSyntaxError, "conflicting or redundant options", d.location);
    if (name == "as" || name == "language") continue;
    if (name == "security") {
      r->security_definer = value == "true";
    } else if (r->is_procedure()) {
      return a_.fail(sqlstate::kInvalidFunctionDefinition,
                     "invalid attribute in procedure definition", d.location);
    } else if (name == "volatility") {
      r->volatility = value[0];
    } else if (name == "strict" || name == "leakproof") {
      (name == "strict" ? r->strict : r->leakproof) = value == "true";
    } else if (name == "parallel") {
      if (value != "safe" && value != "restricted" && value != "unsafe")
        return a_.fail(sqlstate::kSyntaxError,
                       "parameter \"parallel\" must be SAFE, RESTRICTED, or UNSAFE");
      r->parallel = value[0];
    } else if (name == "cost" || name == "rows") {
      ASSIGN_OR_RETURN(const Datum number, input_text(Type{oid::kFloat4, -1}, value, IoContext()));
      if (number.as_double() <= 0)
        return invalid_argument(upper_keyword(name) + " must be positive");
      if (name == "rows" && !r->returns_set)
        return invalid_argument("ROWS is not applicable when function does not return a set");
      (name == "cost" ? r->cost : r->rows) = to_text(Type{oid::kFloat4, -1}, number, IoContext());
    } else {
      return a_.unsupported(upper_keyword(name) + " in a function definition", d.location);
    }
  }
  return {};
}

// AS 'library' [, 'symbol']. No code is loaded: it must name a function of an extension.
static Status library_symbol(const PgQuery__List& as, RoutineDescriptor* r) {
  constexpr std::string_view kDirectory = "$libdir/";
  const std::string library = string_of(as.items[0]);
  r->language = Language::kC;
  r->cost = "1";
  r->body = as.n_items > 1 ? string_of(as.items[1]) : r->name;
  if (const ExtensionInfo* extension =
          find_extension(library.substr(library.starts_with(kDirectory) ? kDirectory.size() : 0)))
    for (const LibrarySymbol& symbol : extension->symbols)
      if (symbol.name == r->body) r->implementation = symbol.function;
  return r->implementation != 0 ? Status() : unimplemented("LANGUAGE c");
}

// Chooses the overload of the symbol whose types the function declares.
static Status bind_library_function(RoutineDescriptor* r) {
  for (const LibrarySymbol& symbol : extension_of(r->implementation)->symbols) {
    const FunctionInfo& f = *find_function(symbol.function);
    const bool fits = f.result == oid::kRecord
                          ? r->result == oid::kRecord || is_composite(r->result)
                          : r->result == f.result;
    if (symbol.name != r->body || !fits || r->returns_set != f.returns_set() ||
        !std::ranges::equal(r->input_types(), f.args))
      continue;
    r->implementation = f.oid;
    return {};
  }
  return unimplemented(fmt::format("the C function \"{}\" with these types", r->body));
}

Status RoutineAnalyzer::body(const PgQuery__CreateFunctionStmt& s, RoutineDescriptor* r) {
  Options options;
  for (const Node* n : Nodes(s.options, s.n_options)) options[n->def_elem->defname] = n->def_elem;
  if (options["language"] == nullptr && s.sql_body == nullptr)
    return invalid("no language specified");
  const std::string language =
      options["language"] != nullptr ? value_of(options["language"]->arg) : "sql";
  if (language == "c" && options["as"] != nullptr)
    return library_symbol(*options["as"]->arg->list, r);
  if (language == "c" || language == "internal") return unimplemented("LANGUAGE " + language);
  if (language != "sql" && language != "plpgsql")
    return a_.fail(sqlstate::kUndefinedObject, "language \"" + language + "\" does not exist");
  RETURN_IF_ERROR(require_language(a_.context(), language));
  r->language = language == "sql" ? Language::kSql : Language::kPlpgsql;
  if (const PgQuery__DefElem* as = options["as"]) {
    if (s.sql_body != nullptr) return invalid("duplicate function body specified");
    if (as->arg->list->n_items != 1)
      return invalid("only one AS item needed for language \"" + language + "\"");
    r->body = string_of(as->arg->list->items[0]);
    return {};
  }
  if (s.sql_body == nullptr) return invalid("no function body specified");
  if (language != "sql") return invalid("inline SQL function body only valid for language SQL");
  const bool atomic = s.sql_body->node_case == PG_QUERY__NODE__NODE_LIST;
  r->form = atomic ? RoutineDescriptor::Form::kAtomic : RoutineDescriptor::Form::kReturn;
  r->body = standard_body(parsed_.text(), atomic);
  ASSIGN_OR_RETURN(const auto statements, parse(atomic ? r->body : ""));
  for (const ParsedStatement& statement : statements)
    if (!statement.is_query() || statement.is_call())
      return a_.fail(
          sqlstate::kFeatureNotSupported,
          fmt::format("{} is not yet supported in unquoted SQL function body", statement.tag()));
  return {};
}

Result<CreateRoutine> RoutineAnalyzer::create_function(const PgQuery__CreateFunctionStmt& s) {
  CreateRoutine out{name_of({s.funcname, s.n_funcname}), s.replace != 0, {}};
  RoutineDescriptor& r = out.routine;
  r.name = out.name.name;
  if (s.is_procedure) r.routine_kind = RoutineKind::kProcedure;
  RETURN_IF_ERROR(schema_named(out.name.schema));
  RETURN_IF_ERROR(body(s, &r));
  RETURN_IF_ERROR(parameters({s.parameters, s.n_parameters}, &r));
  RETURN_IF_ERROR(result(s.return_type, &r));
  RETURN_IF_ERROR(attributes({s.options, s.n_options}, &r));
  RETURN_IF_ERROR(r.language == Language::kC ? bind_library_function(&r) : check_types(r));
  add_dependencies(&r);
  return out;
}

}  // namespace quorate::sql
