// From text to a statement that can run: plan cache, literals, analysis, planning.
#pragma once

#include "sql/analyze/analyze.h"
#include "sql/context/result_sink.h"
#include "sql/context/state.h"
#include "sql/parse/normalize.h"

namespace quorate::sql {

class SessionContext;

class Preparer {
 public:
  explicit Preparer(SessionContext& session) : s_(session) {}
  Preparer(const Preparer&) = delete;

  // Of the catalog at hand, for the current role and settings.
  AnalyzeContext analyze_context();
  // For a statement without a plan. It has the statement's parameters if that may use them.
  AnalyzeContext analyze_context(const CachedStatement& statement);
  // `used`: for Plan::tables.
  PlanContext plan_context(TableUses used = {});
  // For a plan that locks the others of `used` on demand, where that is possible (partition_locks.h).
  PlanContext plan_context(const TableUses& used, TableUses named);
  // What all keys into the plan cache begin with. Plans hold as long as it is the same.
  const std::string& cache_prefix();
  // After a change of the temporary schema.
  void forget_prefix() { prefix_.clear(); }
  // Before need_catalog() for a statement of the client (without_lease.cc).
  void choose_catalog(std::string_view text, const std::vector<Type>& params);

  runtime::Task<Result<StatementRef>> make_statement(ParsedStatement parsed,
                                                     std::vector<Type> params, bool infer);
  Result<StatementRef> make_now(const ParsedStatement& parsed, std::vector<Type> params, bool infer,
                                TableUses* used);

  // --- a simple query: find_simple(), else simple_statement(); then literal_params() ---
  StatementRef find_simple(std::string_view text);
  // simple_statement() then takes the text as it is written, and caches nothing.
  void forget_text() {
    normalized_.clear();
    key_.clear();
  }
  runtime::Task<Result<StatementRef>> simple_statement(std::string_view text,
                                                       ParsedStatement parsed);
  Status literal_params(std::string_view text, const CachedStatement& statement);
  std::span<const Datum> literals() const { return params_; }

  // --- prepared statements ---
  // Completes one that has its text and declared types, if the plan cache knows them.
  bool find_prepared(PreparedStatement* prepared);
  runtime::Task<Result<StatementRef>> current(PreparedStatement* prepared);
  const CachedStatement* current_now(const PreparedStatement& prepared);
  Status check_room_for_statement() const;
  std::vector<PreparedRow> list_prepared() const;

  // Of the last analysis, which may have been a Describe's. Told when its statement runs.
  std::vector<Status> notices;
  void tell_notices(ResultSink* sink);

 private:
  SessionContext& s_;
  std::string prefix_, prefix_fingerprint_;
  uint64_t prefix_version_ = 0, prefix_statistics_ = 0;
  Oid prefix_role_ = 0;
  std::string key_;  // used again for each look-up
  NormalizedText normalized_;
  std::vector<Datum> params_;  // of a simple query's lifted literals
};

}  // namespace quorate::sql
