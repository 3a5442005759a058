#include "sql/context/plan_choice.h"

#include "base/mark.h"
#include "base/memory.h"
#include "base/memory_account.h"
#include "base/work_meter.h"
#include "sql/context/context.h"
#include "sql/exec/explain.h"
#include "sql/plan/custom_plans.h"

namespace quorate::sql {
namespace {

// A larger value is data. A plan would copy it, and gain little from knowing it.
constexpr size_t kBoundValueBytesMax = 64 * 1024;

bool is_large_value(const Datum& value) {
  return value.holds_bytes() && value.as_bytes().size() > kBoundValueBytesMax;
}

template <class Number>
void append_to_key(Number number, std::string* key) {
  key->append(reinterpret_cast<const char*>(&number), sizeof number);
}

void append_value_to_key(const Datum& value, std::string* key) {
  key->push_back(value.is_null() ? 'n' : 'v');
  if (value.is_null()) return;
  if (value.holds_bool()) append_to_key(value.as_bool(), key);
  if (value.holds_int()) append_to_key(value.as_int(), key);
  if (value.holds_double()) append_to_key(value.as_double(), key);
  if (!value.holds_bytes()) return;
  append_to_key(value.as_bytes().size(), key);
  key->append(value.as_bytes());
}

// Null if it cannot be made.
PlanRef custom_plan(SessionContext& session, const Plan& generic, std::span<const Datum> values) {
  const CustomPlans& custom = *generic.custom;
  // The query refers to the catalog that it was analyzed with.
  if (session.transaction.catalog == nullptr ||
      session.preparer.cache_prefix() != custom.cache_prefix)
    return nullptr;
  std::set<uint32_t> params;
  std::string key = custom.cache_prefix + 'V';
  append_to_key(custom.number, &key);
  for (const uint32_t param : custom.params) {
    if (param >= values.size() || is_large_value(values[param])) continue;
    params.insert(param);
    append_to_key(param, &key);
    append_value_to_key(values[param], &key);
  }
  if (const StatementRef known = session.node.plans.find(key)) return known->plan;

  const MemoryMeasure planned;
  const TypeScope types(session.eval.io);
  PlanContext context = session.preparer.plan_context();
  context.tables = generic.tables;
  context.named_tables = generic.named_tables;
  context.for_cursor = custom.for_cursor;
  const Result<PlanRef> made = interruptibly([&] {
    return within_limits(session.eval.io.memory_limit, [&] {
      return plan(*with_values(*custom.query, params, values), context);
    });
  });
  if (!made.ok()) return nullptr;
  session.node.statements.count_planned();
  auto entry = std::make_shared<CachedStatement>();
  entry->plan = *made;
  entry->plan_bytes = planned.bytes();
  session.node.plans.put(key, std::move(entry));
  return *made;
}

PlanRef choose_plan(SessionContext& session, PlanRef generic, std::span<const Datum> values) {
  CustomPlans& custom = *generic->custom;
  if (custom.compared && !custom.wanted) return generic;
  PlanRef own = custom_plan(session, *generic, values);
  if (own == nullptr) return generic;
  custom.wanted = custom.wanted || own->costly || !have_same_steps(*own, *generic);
  custom.compared = true;
  if (!custom.wanted) return generic;
  MARK("sql: an execution gets a plan for its values");
  return own;
}

}  // namespace

void allow_custom_plans(SessionContext& session, const Plan& plan, std::unique_ptr<Query> query,
                        size_t params) {
  std::set<uint32_t> bound = plan.estimated_params;
  bound.insert(plan.decisive_params.begin(), plan.decisive_params.end());
  const auto mode = session.settings.find("plan_cache_mode");
  const bool forced = mode == "force_custom_plan";
  for (uint32_t i = 0; forced && i < params; ++i) bound.insert(i);
  if (!bound.empty()) keep_bindable_params(*query, &bound);
  if (bound.empty()) return;
  plan.custom =
      std::make_shared<CustomPlans>(CustomPlans{.query = std::move(query),
                                                .params = std::move(bound),
                                                .cache_prefix = session.preparer.cache_prefix(),
                                                .number = session.node.plans.next_number(),
                                                .refused = mode == "force_generic_plan",
                                                .wanted = forced || plan.costly});
}

PlanRef plan_for_values(SessionContext& session, PlanRef generic, std::span<const Datum> values) {
  if (generic->custom == nullptr || generic->custom->refused) return generic;
  return choose_plan(session, std::move(generic), values);
}

StatementRef statement_for_values(SessionContext& session, StatementRef generic,
                                  std::span<const Datum> values) {
  if (generic->plan == nullptr || generic->plan->custom == nullptr) return generic;
  // For the client, a query with literals has no parameters and no generic plan.
  if (generic->lifted.empty() && generic->plan->custom->refused) return generic;
  PlanRef plan = choose_plan(session, generic->plan, values);
  if (plan == generic->plan) return generic;
  auto out = std::make_shared<CachedStatement>(*generic);
  out->plan = std::move(plan);
  return out;
}

bool have_same_steps(const Plan& a, const Plan& b) {
  const auto steps = [](const Plan& plan) {
    ExplainOptions options;
    options.costs = false;
    std::vector<std::string> lines = explain_plan(plan, options, nullptr);
    // Of the details, only the presence of an index condition counts.
    for (std::string& line : lines) line.resize(std::min(line.size(), line.find(": ")));
    std::erase_if(lines, [](const std::string& line) { return line.ends_with("Filter"); });
    return lines;
  };
  return steps(a) == steps(b);
}

}  // namespace quorate::sql
