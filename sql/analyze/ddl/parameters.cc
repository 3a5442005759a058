extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include <cmath>
#include <set>

#include "range/policy.h"
#include "sql/analyze/analyzer.h"
#include "sql/analyze/ddl/parameters.h"
#include "sql/catalog/index_keys.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

struct ParameterRule {
  enum class Kind : uint8_t { kBool, kInteger, kReal, kCheckOption, kCleanup, kName };
  std::string_view name;
  ParametersOf of;
  Kind kind;
  double min = 0, max = INT32_MAX;
};

const ParameterRule* find_parameter(std::string_view name, ParametersOf of) {
  using enum ParametersOf;
  using enum ParameterRule::Kind;
  static constexpr ParameterRule kRules[] = {
      {kInterleaveParameter, kTable, kName},
      {"fillfactor", kTable, kInteger, 10, 100},
      {"toast_tuple_target", kTable, kInteger, 128, 8160},
      {"parallel_workers", kTable, kInteger, 0, 1024},
      {"user_catalog_table", kTable, kBool},
      {"vacuum_truncate", kTable, kBool},
      {"vacuum_index_cleanup", kTable, kCleanup},
      {"log_autovacuum_min_duration", kTable, kInteger, -1},
      {"autovacuum_enabled", kTable, kBool},
      {"autovacuum_analyze_threshold", kTable, kInteger},
      {"autovacuum_analyze_scale_factor", kTable, kReal, 0, 100},
      {"autovacuum_vacuum_threshold", kTable, kInteger},
      {"autovacuum_vacuum_scale_factor", kTable, kReal, 0, 100},
      {"autovacuum_vacuum_insert_threshold", kTable, kInteger, -1},
      {"autovacuum_vacuum_insert_scale_factor", kTable, kReal, 0, 100},
      {"autovacuum_vacuum_cost_delay", kTable, kReal, 0, 100},
      {"autovacuum_vacuum_cost_limit", kTable, kInteger, 1, 1e4},
      {"autovacuum_freeze_min_age", kTable, kInteger, 0, 1e9},
      {"autovacuum_freeze_max_age", kTable, kInteger, 1e5, 2e9},
      {"autovacuum_freeze_table_age", kTable, kInteger, 0, 2e9},
      {"autovacuum_multixact_freeze_min_age", kTable, kInteger, 0, 1e9},
      {"autovacuum_multixact_freeze_max_age", kTable, kInteger, 1e4, 2e9},
      {"autovacuum_multixact_freeze_table_age", kTable, kInteger, 0, 2e9},
      {"fillfactor", kIndex, kInteger, 10, 100},
      {"deduplicate_items", kIndex, kBool},
      {"vacuum_cleanup_index_scale_factor", kIndex, kReal, 0, 1e10},
      {"fastupdate", kGinIndex, kBool},
      {"gin_pending_list_limit", kGinIndex, kInteger, 64},
      {"fillfactor", kGistIndex, kInteger, 10, 100},
      {"buffering", kGistIndex, kCleanup},
      {"fillfactor", kHashIndex, kInteger, 10, 100},
      {"pages_per_range", kBrinIndex, kInteger, 1, 131072},
      {"autosummarize", kBrinIndex, kBool},
      {"siglen", kSignatureClass, kInteger, 1, 2024},
      {"numranges", kRangeCountClass, kInteger, 1, 252},
      {"n_distinct_per_range", kBloomClass, kReal, -1},
      {"false_positive_rate", kBloomClass, kReal, 0.0001, 0.25},
      {"values_per_range", kManyRangesClass, kInteger, 8, 256},
      {"check_option", kView, kCheckOption},
      {"security_barrier", kView, kBool},
      {"security_invoker", kView, kBool},
      {"n_distinct", kColumn, kReal, -1, std::numeric_limits<double>::max()},
      {"n_distinct_inherited", kColumn, kReal, -1, std::numeric_limits<double>::max()},
  };
  for (const ParameterRule& rule : kRules)
    if (rule.name == name && rule.of == (of == kNewTable ? kTable : of)) return &rule;
  return nullptr;
}

std::string parameter_value(const Node* arg) {
  if (arg == nullptr) return "true";
  if (arg->node_case == PG_QUERY__NODE__NODE_INTEGER) return std::to_string(arg->integer->ival);
  if (arg->node_case == PG_QUERY__NODE__NODE_FLOAT) return arg->float_->fval;
  // The grammar reads a bare word as the name of a type.
  return string_of(arg->node_case == PG_QUERY__NODE__NODE_TYPE_NAME ? arg->type_name->names[0]
                                                                    : arg);
}

std::optional<bool> parameter_flag(const std::string& value) {
  const Result<Datum> read = input_text(Type{oid::kBool, -1}, value, IoContext());
  return read.ok() ? std::optional(read->as_bool()) : std::nullopt;
}

std::string parameter_word(std::string value) {
  for (char& c : value)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  return value;
}

Status check_parameter(const ParameterRule& rule, const std::string& value) {
  using enum ParameterRule::Kind;
  const std::string option = " option \"" + std::string(rule.name) + "\"",
                    word = parameter_word(value);
  const auto invalid = [&](const std::string& kind) {
    return invalid_argument("invalid value for " + kind + option + ": " + value);
  };
  if (rule.kind == kBool) return parameter_flag(value) ? Status() : invalid("boolean");
  if (rule.kind == kName) return value.empty() ? invalid("string") : Status();
  if (rule.kind == kCheckOption) {
    if (word == "local" || word == "cascaded") return {};
    return invalid("enum").with_detail("Valid values are \"local\" and \"cascaded\".");
  }
  if (rule.kind == kCleanup) {
    if (word == "auto" || parameter_flag(value)) return {};
    return invalid("enum").with_detail("Valid values are \"on\", \"off\", and \"auto\".");
  }
  const bool integer = rule.kind == kInteger;
  const Result<Datum> read = input_text(Type{oid::kFloat8, -1}, value, IoContext());
  if (!read.ok()) return invalid(integer ? "integer" : "floating point");
  const double number = integer ? std::rint(read->as_double()) : read->as_double();
  if (number >= rule.min && number <= rule.max) return {};
  const auto bound = [&](double v) {
    return integer ? std::to_string(static_cast<int64_t>(v)) : std::to_string(v);
  };
  return invalid_argument("value " + value + " out of bounds for" + option)
      .with_detail("Valid values are between \"" + bound(rule.min) + "\" and \"" + bound(rule.max) +
                   "\".");
}

Status check_tablespace_option(const std::string& name, const std::string& value) {
  for (const char* of_disks : {"seq_page_cost", "random_page_cost", "effective_io_concurrency",
                               "maintenance_io_concurrency"})
    if (name == of_disks) return unimplemented("the tablespace option " + name);
  return range::Policy().set(name, value);
}

std::string parameter_name(const std::string& entry) { return entry.substr(0, entry.find('=')); }

}  // namespace

ParametersOf parameters_of(IndexMethod method) {
  if (method == IndexMethod::kBtree) return ParametersOf::kIndex;
  if (method == IndexMethod::kGin) return ParametersOf::kGinIndex;
  if (method == IndexMethod::kGist) return ParametersOf::kGistIndex;
  return method == IndexMethod::kBrin ? ParametersOf::kBrinIndex : ParametersOf::kHashIndex;
}

ParametersOf parameters_of(ClassOptions options) {
  if (options == ClassOptions::kSignature) return ParametersOf::kSignatureClass;
  if (options == ClassOptions::kRangeCount) return ParametersOf::kRangeCountClass;
  return options == ClassOptions::kBloom ? ParametersOf::kBloomClass
                                         : ParametersOf::kManyRangesClass;
}

Result<Parameters> read_parameters(std::span<Node* const> options, ParametersOf of) {
  const bool table = of == ParametersOf::kTable || of == ParametersOf::kNewTable;
  Parameters out;
  std::set<std::pair<std::string, std::string>> seen;
  for (const Node* option : options) {
    const PgQuery__DefElem& d = *option->def_elem;
    const std::string space = text_of(d.defnamespace), name = text_of(d.defname),
                      value = parameter_value(d.arg);
    if (!space.empty() && !(table && space == "toast"))
      return invalid_argument("unrecognized parameter namespace \"" + space + "\"");
    if (name == "oids" && of == ParametersOf::kNewTable) {
      if (parameter_flag(value) == false) continue;
      return invalid_argument("tables declared WITH OIDS are not supported",
                              sqlstate::kFeatureNotSupported);
    }
    const ParameterRule* rule = find_parameter(name, of);
    if (rule == nullptr && of != ParametersOf::kTablespace)
      return invalid_argument("unrecognized parameter \"" + name + "\"");
    if (!seen.emplace(space, name).second)
      return invalid_argument("parameter \"" + name + "\" specified more than once");
    RETURN_IF_ERROR(rule != nullptr ? check_parameter(*rule, value)
                                    : check_tablespace_option(name, value));
    if (space.empty()) out.push_back(name + "=" + value);
  }
  return out;
}

Result<Parameters> read_parameter_names(std::span<Node* const> options) {
  Parameters out;
  for (const Node* option : options) {
    const PgQuery__DefElem& d = *option->def_elem;
    if (d.arg != nullptr)
      return invalid_argument("RESET must not include values for parameters",
                              sqlstate::kSyntaxError);
    if (text_of(d.defnamespace).empty() && parameter_name(d.defname) == d.defname)
      out.push_back(d.defname);
  }
  return out;
}

void change_parameters(const Parameters& changes, Parameters* list) {
  for (const std::string& change : changes) {
    const std::string name = parameter_name(change);
    std::erase_if(*list, [&](const std::string& entry) { return parameter_name(entry) == name; });
    if (change != name) list->push_back(change);
  }
}

void change_view_options(const Parameters& changes, ViewDefinition* view) {
  for (const std::string& change : changes) {
    const std::string name = parameter_name(change);
    const std::string value = change == name ? "" : parameter_word(change.substr(name.size() + 1));
    if (name == "security_invoker") view->security_invoker = parameter_flag(value) == true;
    if (name == "security_barrier") view->security_barrier = parameter_flag(value) == true;
    if (name == "check_option")
      view->check_option = value.empty()      ? CheckOption::kNone
                           : value == "local" ? CheckOption::kLocal
                                              : CheckOption::kCascaded;
  }
}

Parameters parameters_of(const TableDescriptor& table) {
  Parameters out = table.hints.parameters;
  if (!table.view || !out.empty()) return out;
  if (table.view->security_invoker) out.push_back("security_invoker=true");
  if (table.view->check_option == CheckOption::kLocal) out.push_back("check_option=local");
  if (table.view->check_option == CheckOption::kCascaded) out.push_back("check_option=cascaded");
  return out;
}

}  // namespace quorate::sql
