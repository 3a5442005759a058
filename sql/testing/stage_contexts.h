// What the analyzer, the planner and the executor need when a fuzzer or a benchmark calls one of
// them directly. It holds the node's current catalog version, so create the tables first.
#pragma once

#include "sql/analyze/analyze.h"
#include "sql/catalog/catalog_store.h"
#include "sql/plan/planner.h"
#include "sql/services/services.h"

namespace quorate::sql {

class StageContexts {
 public:
  explicit StageContexts(NodeServices& node)
      : session_(node, {}), services_(node, session_, nullptr, {}) {
    session_.transaction.visible = analyze.catalog = plan.catalog = node.catalog.snapshot();
    session_.state.own_database = session_.state.database = analyze.database = kPostgresDatabase;
    session_.state.about.database = analyze.database_name = "postgres";
    session_.state.about.user = analyze.user = "postgres";
    eval.session = &services_;
    eval.io.catalog = &session_;
    analyze.system_tables = node.system_tables;
    analyze.search_path = session_.search_path();
    analyze.io = &eval.io;
    analyze.infer_params = true;
    plan.codec = [&node](const TablePtr& table) { return node.codecs.codec(table); };
    plan.rows = [&node](const TableDescriptor& table) { return node.server->table_rows(table); };
  }
  StageContexts(const StageContexts&) = delete;

  AnalyzeContext analyze;  // analysis changes it: take a copy for each statement
  PlanContext plan;
  EvalContext eval;

 private:
  SessionContext session_;
  SessionServices services_;
};

}  // namespace quorate::sql
