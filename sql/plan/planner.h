// From a bound query to a plan.
#pragma once

#include "base/planted.h"
#include "sql/plan/plan.h"
#include "sql/plan/rules.h"
#include "sql/statistics/statistics.h"

namespace quorate::sql {

struct PlanContext {
  CatalogPtr catalog;
  // Makes (or finds) the codec of a table version, so that plans share it.
  std::function<std::shared_ptr<const RowCodec>(const TablePtr&)> codec;
  // An estimate of a table's rows; 1000 where unknown.
  std::function<double(const TableDescriptor&)> rows;
  std::function<StatisticsPtr(const TableDescriptor&)> statistics;
  // False: what is written is not held to them, and nothing follows from it (a replica's load).
  bool foreign_keys = true;
  // False: joins compare each pair of rows, and sub-queries run for each row (enable_hashjoin).
  bool hash_joins = true;
  // False: avoided where there is another way (enable_mergejoin, enable_nestloop, enable_seqscan).
  bool merge_joins = true, index_joins = true, full_scans = true;
  RuleSwitches rules;            // quorate.disabled_rules
  uint64_t cost_seed = 0;        // quorate.plan_seed: see cost::noise()
  EvalContext* clock = nullptr;  // for estimates with now() and the time zone; may be null
  bool for_cursor = false;       // rows are locked as they are fetched
  PlantedBugs planted;
  TableUsesPtr tables, named_tables;  // for those of the Plan
};

Result<PlanRef> plan(const Query& query, const PlanContext& context);

// How a foreign key is checked from either of its ends. `codec`: that of an earlier step to `parent`.
Result<ParentStep> parent_step(const TableDescriptor& child, const ForeignKeyDescriptor& fk,
                               TablePtr parent, const PlanContext& context,
                               std::shared_ptr<const RowCodec> codec = nullptr);
ChildStep child_step(const TableDescriptor& parent, TablePtr child, const ForeignKeyDescriptor& fk,
                     const PlanContext& context);

// The enabled triggers of `write->table` for any of these TriggerEvents.
Status add_triggers(const PlanContext& context, uint8_t events, TableWrite* write);

}  // namespace quorate::sql
