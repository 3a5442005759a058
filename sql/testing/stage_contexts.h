// What the analyzer, the planner and the executor need when a fuzzer or a benchmark calls one of
// them directly. It holds the node's current catalog version, so create the tables first.
#pragma once

#include "sql/analyze/analyze.h"
#include "sql/catalog/catalog_store.h"
#include "sql/plan/planner.h"
#include "sql/session/session_functions.h"

namespace quorate::sql {

class StageContexts {
 public:
  explicit StageContexts(NodeServices& node) : world_(node, settings_) {
    world_.catalog = analyze.catalog = plan.catalog = node.catalog.snapshot();
    world_.database = analyze.database = kPostgresDatabase;
    world_.database_name = analyze.database_name = "postgres";
    world_.user = analyze.user = "postgres";
    eval.session = &world_;
    eval.io.catalog = &world_;
    analyze.system_tables = node.system_tables;
    analyze.search_path = world_.search_path();
    analyze.io = &eval.io;
    analyze.infer_params = true;
    plan.codec = [&node](const TablePtr& table) { return node.codecs.codec(table); };
    plan.rows = node.table_rows;
  }
  StageContexts(const StageContexts&) = delete;

  AnalyzeContext analyze;  // analysis changes it: take a copy for each statement
  PlanContext plan;
  EvalContext eval;

 private:
  Settings settings_;
  SessionWorld world_;
};

}  // namespace quorate::sql
