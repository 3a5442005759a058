// Messages that have nothing to wait for, worked on in place: no coroutine, no operators and, for a
// point read, no allocation. Everything here gives up (false) before it has done anything that the
// ordinary way would not do again, and that way then tells what is wrong.
#include "base/limits.h"
#include "base/mark.h"
#include "sql/exec/count_usage.h"
#include "sql/exec/index_span.h"
#include "sql/session/session_impl.h"
#include "sql/session/session_running.h"

namespace quorate::sql {

namespace {
// What a session keeps of the memory of its last result.
constexpr size_t kKeptRowBytesMax = 64 * 1024;
}  // namespace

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

bool SessionImpl::query_now(const CachedStatement& statement, const Portal& portal, bool commits,
                            ResultSink* sink) {
  if (statement.plan == nullptr || s_.settings.typed().restricts_views) return false;
  if (statement.plan->straight != nullptr) return straight_now(statement, portal, sink);
  if (statement.plan->in_place == InPlace::kNo) return false;
  const bool alone = s_.transaction.block == Block::kNone && s_.transaction.txn == nullptr &&
                     commits && !s_.transaction.has_modes();
  // A block's first statement is admitted, which may have to wait.
  if (!alone && (s_.transaction.block != Block::kExplicit || s_.transaction.txn == nullptr ||
                 !s_.versions.catalog_fits()))
    return false;
  Running running(*this);
  s_.meter.note_query(portal.prepared->text);
  if (!alone) {
    s_.block.begin_statement();
    if (!s_.tables.check_start(*statement.plan, true).ok()) return false;
  }
  const uint64_t mark = sink->mark();
  uint64_t rows = 0;
  if (!read_now(statement, portal, sink, &rows)) {
    CHECK(sink->rewind(mark));
    return false;
  }
  const auto& node = statement.plan->root->as<ScanNode>();
  if (alone) {
    s_.usage.count_lone_read(*node.table, index_read_by(node), rows);
    s_.versions.leave_catalog();
  } else {
    s_.usage.count_read(*node.table, index_read_by(node), 1, rows);
    s_.block.end_statement();
  }
  sink->complete(complete_tag(statement, rows));
  s_.meter.measured_in_place(statement, rows);
  return true;
}

// Outside a block the commit has to be waited for. After one request to another node, more are likely.
bool SessionImpl::straight_now(const CachedStatement& statement, const Portal& portal,
                               ResultSink* sink) {
  const Plan& plan = *statement.plan;
  const TransactionState& t = s_.transaction;
  if (t.block != Block::kExplicit || t.txn == nullptr || t.in_past || plan.straight->draws ||
      t.txn->stats().remote_requests > 0 || !s_.versions.catalog_fits())
    return false;
  ExecContext exec;
  exec.txn = t.txn.get();
  exec.eval = &s_.eval;
  exec.params = portal.params;
  exec.client = &s_.node.client;
  exec.usage = &s_.usage;
  exec.changes = s_.changes.get();
  exec.read_only = t.is_read_only();
  if (!check_read_only(plan, exec).ok() || !may_run_straight(exec)) return false;
  Running running(*this);
  s_.client = sink;
  s_.client_text = portal.prepared->text;
  s_.meter.note_query(portal.prepared->text);
  s_.block.begin_statement();
  if (!s_.tables.check_start(plan, true).ok()) return false;
  const uint64_t mark = sink->mark();
  const StraightUse run(&straight_);
  RowBatch& result = s_.runner.batch;
  bool done = run->start(*plan.straight, exec, &result) == StraightRun::Step::kReady &&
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
  MARK_IF(plan.straight->write != nullptr, "sql: a prepared write runs without a coroutine");
  s_.block.end_statement();
  sink->complete(complete_tag(statement, run->rows()));
  s_.meter.cost.rows = run->rows();
  s_.meter.measure(portal.prepared->current);
  s_.meter.end_measuring(Status());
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

bool SessionImpl::read_now(const CachedStatement& statement, const Portal& portal, ResultSink* sink,
                           uint64_t* rows) {
  const auto& node = statement.plan->root->as<ScanNode>();
  Frame frame;
  frame.params = portal.params;
  frame.context = &s_.eval;
  now_rows_.clear();
  const bool read = statement.plan->in_place == InPlace::kPoint
                        ? read_point_now(node.as<PointGetNode>(), frame)
                        : read_range_now(node.as<TableScanNode>(), frame);
  if (!read) return false;
  s_.runner.batch.reset(node.width);
  now_values_.resize(node.codec->read_width());
  for (size_t i = 0; i < now_rows_.size(); ++i) {
    if (!now_rows_.present(i)) continue;
    const BytesView key = now_rows_.key(i), value = now_rows_.value(i);
    const size_t index = node.range.index;
    Status decoded = index == 0
                         ? node.codec->decode_primary(key, value, node.columns, now_values_)
                         : node.codec->decode_index(index, key, value, node.columns, now_values_);
    if (!decoded.ok()) return false;
    std::span<Datum> row = s_.runner.batch.add();
    for (size_t c = 0; c < row.size(); ++c) row[c] = std::move(now_values_[node.columns[c]]);
  }
  *rows = s_.runner.batch.rows();
  if (*rows > 0) {
    const ResultShape shape = shape_of(statement, portal.formats);
    if (!sink->add_rows(shape, s_.runner.batch, 0, *rows, s_.eval.io).ok()) return false;
  }
  if (now_rows_.bytes() > kKeptRowBytesMax) now_rows_ = range::RowSet();
  return true;
}

bool SessionImpl::read_point_now(const PointGetNode& node, const Frame& frame) {
  const std::vector<CompiledExpr>& key = node.keys[0];
  now_values_.resize(key.size());
  for (size_t i = 0; i < key.size(); ++i) {
    if (!key[i].eval(frame, &now_values_[i])) return false;
    if (now_values_[i].is_null()) return true;  // nothing equals it
  }
  if (!node.codec->encode_prefix(0, now_values_, &now_key_[0]).ok()) return false;
  if (s_.transaction.txn == nullptr) return s_.node.client.try_get(now_key_, node.used, &now_rows_);
  txn::ReadOptions options;
  options.columns = node.used;
  options.stored = node.codec->stored_columns();
  return s_.transaction.txn->try_get(now_key_, options, &now_rows_);
}

// What fits into one chunk.
bool SessionImpl::read_range_now(const TableScanNode& node, const Frame& frame) {
  auto span = index_span(node.range, *node.codec, frame);
  if (!span.ok()) return false;
  if (!span->has_value()) return true;
  now_scan_.span = std::move(**span);
  now_scan_.reverse = node.reverse;
  now_scan_.columns = node.used;
  if (node.range.index == 0) now_scan_.stored = node.codec->stored_columns();
  now_scan_.rows_max = limits::kScanYieldRows;
  const bool read = s_.transaction.txn == nullptr
                        ? s_.node.client.try_scan(now_scan_, &now_scan_.span, &now_rows_)
                        : s_.transaction.txn->try_scan(now_scan_, &now_scan_.span, &now_rows_);
  return read && now_scan_.span.empty();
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
