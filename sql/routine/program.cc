#include "sql/routine/program.h"

#include "base/memory.h"
#include "base/work_meter.h"
#include "sql/routine/parser.h"

namespace quorate::sql::routine {
namespace {

// In the order in which Interpreter::run_trigger() sets them.
constexpr std::pair<const char*, Oid> kTriggerVariables[] = {
    {"new", oid::kRecord},           {"old", oid::kRecord},      {"tg_name", oid::kName},
    {"tg_when", oid::kText},         {"tg_level", oid::kText},   {"tg_op", oid::kText},
    {"tg_relid", oid::kOid},         {"tg_relname", oid::kName}, {"tg_table_name", oid::kName},
    {"tg_table_schema", oid::kName}, {"tg_nargs", oid::kInt4},   {"tg_argv", oid::kTextArray}};

Status parse_sql_body(Program* p, int scope) {
  const RoutineDescriptor& r = *p->routine;
  p->conflict = Variables::Conflict::kColumn;
  ASSIGN_OR_RETURN(auto list, parse(r.statements()));
  for (ParsedStatement& parsed : list) {
    Sql& s = p->sql.emplace_back();
    s.parsed = std::move(parsed);
    s.scope = scope;
  }
  return {};
}

}  // namespace

Reference Program::resolve(int scope, std::span<const std::string> parts, size_t* used) const {
  // A name that more parts follow must be a row's.
  const auto fits = [&](const Name& n, size_t part) {
    return part < parts.size() && n.name == parts[part] &&
           (part + 1 == parts.size() || is_row_type(variables[n.variable].type.oid));
  };
  const auto reference = [&](int variable, size_t part) {
    *used = std::min(parts.size(), part + 2);
    return Reference{variable, part + 1 < parts.size() ? parts[part + 1] : ""};
  };
  int qualified = kNone;
  for (int i = scope; i != kNone; i = names[i].previous) {
    count_work(kByteWork);
    const Name& n = names[i];
    if (n.variable == kNone) {
      if (qualified != kNone && n.name == parts[0]) return reference(qualified, 1);
      qualified = kNone;
    } else if (fits(n, 0)) {
      return reference(n.variable, 0);
    } else if (qualified == kNone && fits(n, 1)) {
      qualified = n.variable;
    }
  }
  *used = 0;
  return {};
}

void Program::add_name(int* scope, std::string name, int variable) {
  names.push_back({std::move(name), variable, *scope});
  *scope = static_cast<int>(names.size()) - 1;
}

int Program::add_variable(int* scope, std::string name, Type type) {
  const int variable = static_cast<int>(variables.size());
  Declaration& d = variables.emplace_back();
  d.name = name;
  d.type = type;
  add_name(scope, std::move(name), variable);
  return variable;
}

Result<std::shared_ptr<Program>> compile(RoutinePtr routine, std::span<const Oid> arguments,
                                         AnalyzeContext& context) {
  auto p = std::make_shared<Program>();
  const RoutineDescriptor& r = *routine;
  p->routine = std::move(routine);
  p->signature = r.oid == 0 ? r.name : routine_path(context).signature(r);
  ASSIGN_OR_RETURN(p->result, actual_type(r, arguments, r.result));
  const bool plpgsql = r.language == Language::kPlpgsql;
  int scope = kNone, unseen = kNone, number = 0;
  size_t inputs = 0;
  p->add_name(&scope, r.bound ? r.bound->routine : r.name, kNone);
  for (const RoutineParameter& parameter : r.parameters) {
    ASSIGN_OR_RETURN(Oid type, actual_type(r, arguments, parameter.type));
    if (type == oid::kRecord && parameter.is_input()) type = arguments[inputs];
    inputs += parameter.is_input();
    const bool visible = plpgsql || parameter.is_input();
    for (const Declaration& d : p->variables)
      if (plpgsql && !d.name.empty() && d.name == parameter.name)
        return invalid_argument("parameter name \"" + d.name + "\" used more than once",
                                sqlstate::kInvalidFunctionDefinition);
    const int variable =
        p->add_variable(visible ? &scope : &unseen, parameter.name, Type{type, -1});
    if (visible) p->add_name(&scope, fmt::format("${}", ++number), variable);
    if (parameter.is_output()) p->outputs.push_back(variable);
  }
  if (!plpgsql) {
    RETURN_IF_ERROR(within_limits(AllocationLimit::kAnySize, [&] {
      const Interruptible parsing;
      return parse_sql_body(p.get(), scope);
    }));
    return p;
  }
  p->found = p->add_variable(&scope, "found", Type{oid::kBool, -1});
  if (r.result == oid::kTrigger)
    for (const auto& [name, type] : kTriggerVariables)
      p->add_variable(&scope, name, Type{type, -1});
  if (is_polymorphic(r.result) && p->outputs.empty())
    p->add_variable(&scope, "$0", Type{p->result, -1});
  RETURN_IF_ERROR(within_limits(AllocationLimit::kAnySize, [&] {
    const Interruptible parsing;
    return Parser(p.get(), scope, context).run();
  }));
  return p;
}

}  // namespace quorate::sql::routine
