// Messages that have nothing to wait for, worked on in place: no coroutine, no operators and, for a
// point read, no allocation. Everything here gives up (false) before it has done anything that the
// ordinary way would not do again, and that way then tells what is wrong.
#include "base/mark.h"
#include "sql/session/session_impl.h"
#include "sql/session/session_running.h"

namespace quorate::sql {

bool SessionImpl::describe_portal_now(std::string_view name, Description* out) {
  auto found = s_.portals.open.find(name);
  if (found == s_.portals.open.end()) return false;
  const Portal& portal = *found->second;
  if (portal.empty || portal.statement != nullptr) return false;
  const CachedStatement* statement = s_.preparer.current_now(*portal.prepared);
  if (statement == nullptr) return false;
  out->has_rows = statement->gives_rows();
  if (!out->has_rows) return statement->plan != nullptr || statement->utility != nullptr;
  out->shape = shape_of(*statement, portal.formats);
  return true;
}

bool SessionImpl::execute_now(std::string_view name, uint64_t rows_max, bool commits,
                              ResultSink* sink) {
  // The nameless portal ends with its one execution; others stay.
  if (!name.empty() || rows_max != 0 || s_.portals.open.size() != 1) return false;
  if (!s_.transaction.delegated.empty()) return false;
  auto found = s_.portals.open.begin();
  if (!found->first.empty() || s_.settings.typed().trace_consensus) return false;
  Portal& portal = *found->second;
  if (portal.started || portal.empty || portal.is_cursor || portal.failed ||
      s_.settings.typed().logs())
    return false;
  const CachedStatement* statement = s_.preparer.current_now(*portal.prepared);
  if (statement == nullptr || needs_clock(*statement)) return false;
  const bool done = statement->utility != nullptr
                        ? control_now(*statement, portal.prepared->text, sink)
                        : query_now(*statement, portal, commits, sink);
  if (!done) return false;
  tell_settings(sink);
  if (!s_.portals.open.empty()) spare_portal_ = s_.portals.open.extract(s_.portals.open.begin());
  return true;
}

// Outside a block any commit has to be waited for, and a block's first statement may have to wait to be
// admitted. After one request to another node, more are likely.
bool SessionImpl::may_run_now(const StraightPlan& plan, bool commits) const {
  const TransactionState& t = s_.transaction;
  if (s_.settings.typed().restricts_views) return false;
  if (t.txn == nullptr)
    return plan.only_fetches && commits && t.block == Block::kNone && !t.has_modes();
  return t.block == Block::kExplicit && s_.versions.catalog_fits() &&
         (plan.only_fetches || (!t.in_past && !plan.draws && t.txn->stats().remote_requests == 0));
}

bool SessionImpl::query_now(const CachedStatement& statement, const Portal& portal, bool commits,
                            ResultSink* sink) {
  if (statement.plan == nullptr || statement.plan->straight == nullptr) return false;
  const Plan& plan = *statement.plan;
  const StraightPlan& straight = *plan.straight;
  if (!may_run_now(straight, commits)) return false;
  ExecContext exec;
  exec.txn = s_.transaction.txn.get();
  exec.eval = &s_.eval;
  exec.params = portal.params;
  exec.client = &s_.node.client;
  exec.usage = &s_.usage;
  exec.changes = s_.changes.get();
  exec.read_only = s_.transaction.is_read_only();
  if (!straight.only_fetches && (!check_read_only(plan, exec).ok() || !may_run_straight(exec)))
    return false;
  Running running(*this);
  s_.client = sink;
  s_.client_text = portal.prepared->text;
  s_.meter.note_query(portal.prepared->text);
  if (exec.txn != nullptr) {
    s_.block.begin_statement();
    if (!s_.tables.check_start(plan, true).ok()) return false;
  }
  const uint64_t mark = sink->mark();
  const StraightUse run(&straight_);
  RowBatch& result = s_.runner.batch;
  bool done = run->start(straight, exec, &result) == StraightRun::Step::kReady &&
              s_.statement.warnings.empty() && s_.versions.check_locks(plan).ok();
  if (done && result.rows() > 0) {
    const ResultShape shape = shape_of(statement, portal.formats);
    done = sink->add_rows(shape, result, 0, result.rows(), s_.eval.io).ok();
  }
  result.reset(0);
  if (done) failed_now_ = run->apply();
  if (!done || !failed_now_.ok() || s_.node.client.planted.has<"prepared_write_twice">()) {
    CHECK(sink->rewind(mark));
    return false;
  }
  MARK_IF(straight.write != nullptr, "sql: a prepared write runs without a coroutine");
  if (exec.txn != nullptr)
    s_.block.end_statement();
  else
    s_.versions.leave_catalog();
  sink->complete(complete_tag(statement, run->rows()));
  s_.meter.measured_in_place(statement, run->rows());
  return true;
}

// BEGIN, and COMMIT of what has only read.
bool SessionImpl::control_now(const CachedStatement& statement, std::string_view text,
                              ResultSink* sink) {
  const auto& control = std::get<TransactionStatement>(statement.utility->body);
  const TransactionModes& modes = control.modes;
  if (control.kind == TransactionStatement::Kind::kBegin) {
    if (s_.transaction.block != Block::kNone || s_.transaction.txn != nullptr ||
        s_.transaction.has_modes())
      return false;
    if (modes.isolation || modes.read_only || modes.deferrable) return false;
    Running running(*this);
    s_.meter.note_query(text);
    s_.block.begin_explicit();
    s_.block.show_modes();
  } else if (control.kind == TransactionStatement::Kind::kCommit) {
    if (control.chain || !s_.block.commit_in_place()) return false;
    s_.eval.statement_micros = s_.clock_micros();
    s_.meter.note_query(text);
    // The portal that says COMMIT is made use of again.
    spare_portal_ = s_.portals.open.extract(s_.portals.open.begin());
    s_.block.end_in_place();
  } else {
    return false;
  }
  sink->complete(control.kind == TransactionStatement::Kind::kCommit ? "COMMIT" : statement.tag);
  s_.meter.measured_in_place(statement, 0);
  return true;
}

bool SessionImpl::sync_now(ResultSink* sink) {
  if (!s_.transaction.in_block()) {
    if (s_.transaction.txn != nullptr || s_.transaction.block == Block::kImplicit) return false;
    s_.versions.leave_catalog();
    if (!s_.portals.open.empty()) s_.portals.drop_portals(true);
  }
  tell_settings(sink);
  return true;
}

}  // namespace quorate::sql
