#include "node/page/feed.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "node/cluster_view.h"
#include "sql/catalog/locks/modes.h"
#include "sql/monitor/wait_event.h"
#include "sql/system/key_text.h"
#include "values/types/time/date_time.h"

namespace quorate::node {
namespace {

constexpr auto kWatchedFor = std::chrono::seconds(5);
constexpr auto kFactsLifetime = std::chrono::seconds(3);
constexpr uint64_t kRefillMicros = 500'000;
constexpr int kFramesPerRefill = 120, kFramesBurst = 600;
constexpr int kTransactionsPerRefill = 5, kTransactionsBurst = 30;
constexpr size_t kTransactionsKept = 256, kRangesMax = 256, kLocksMax = 200, kKeyBytesMax = 200;
constexpr size_t kStatementsMax = 50, kSlowMax = 20;
constexpr size_t kRunningMovesMax = 64, kEndedMovesMax = 32;
// Summing a store's size takes time for each of its buckets, so a large one is summed less often.
constexpr uint64_t kBytesSummedALifetime = uint64_t{64} << 30;

int64_t micros_of(runtime::Instant t) { return t.since_start.count() / 1000; }

// It may be out of date: a node without a quorum has no other.
sql::CatalogPtr catalog_of(sql::NodeServices* services) {
  return services == nullptr ? nullptr : services->catalog.last_known();
}

sql::system::KeyText key_names(const sql::CatalogSnapshot& catalog) {
  const sql::DatabaseDescriptor* database = catalog.database("postgres");
  return sql::system::KeyText(catalog, database == nullptr ? 0 : database->oid);
}

uint64_t completed_transactions(const Metrics& metrics) {
  for (const auto& sample : metrics.samples())
    if (sample.name == "quorate_client_transactions_total") return sample.value;
  return 0;
}

// Those that run come first, and then the latest.
std::vector<sql::MoveRow> latest_moves(KvNode& kv) {
  std::vector<sql::MoveRow> all = ClusterView::own_moves(kv), out;
  size_t ended = 0;
  for (auto move = all.rbegin(); move != all.rend() && ended < kEndedMovesMax; ++move) {
    ended += move->finished_at != 0;
    if (move->finished_at != 0 || out.size() < kRunningMovesMax) out.push_back(std::move(*move));
  }
  return out;
}

Json moves_json(const std::vector<sql::MoveRow>& moves) {
  Json out = Json::array();
  for (const sql::MoveRow& m : moves) {
    Json row = Json::object();
    row.set("range", m.range_id).set("kind", m.kind).set("state", m.state);
    row.set("from", m.from_node).set("to", m.to_node);
    row.set("bytes", m.size_bytes).set("copied", m.copied_bytes);
    row.set("reason", m.reason).set("detail", m.detail);
    row.set("began", m.started_at + sql::kEpochMicros);
    out.add(row.set("ended", m.finished_at == 0 ? 0 : m.finished_at + sql::kEpochMicros));
  }
  return out;
}

Json streams_json(const replication::Slots* slots, const ClockOffsets& offsets) {
  Json out = Json::array();
  if (slots == nullptr) return out;
  for (const replication::HeldSlot& held : slots->held()) {
    const auto& stream = held.holder.stream;
    if (!stream) continue;
    Json row = Json::object();
    row.set("slot", held.slot.name).set("client", stream->application);
    row.set("sent", offsets.to_wall(Timestamp(stream->sent)).micros());
    out.add(row.set("confirmed", offsets.to_wall(held.slot.position).micros()));
  }
  return out;
}

Json jobs_json(const sql::JobRunner* runner, const ClockOffsets& offsets) {
  Json out = Json::array();
  if (runner == nullptr) return out;
  for (const sql::StoredJob& job : runner->running()) {
    Json row = Json::object();
    row.set("id", job.record.id).set("command", sql::job_command(job.record.type));
    row.set("description", job.record.description).set("phase", job.progress.phase);
    row.set("state", sql::job_state_name(job.record, sql::JobRequest::kRun));
    row.set("done", job.progress.done).set("total", job.progress.total);
    row.set("left", job.micros_left().value_or(0));
    row.set("recovery_point", offsets.to_wall(job.progress.recovery_point).micros());
    out.add(row.set("error", job.progress.setback.message()));
  }
  return out;
}

}  // namespace

std::string page_address(const std::string& http, const std::string& rpc) {
  if (!http.starts_with("0.0.0.0:") && !http.starts_with("[::]:")) return http;
  return rpc.substr(0, rpc.rfind(':')) + http.substr(http.rfind(':'));
}

void add_statements(sql::Activity activity, Json* feed) {
  std::erase_if(activity.statements, [](const sql::StatementRow& s) { return s.calls == 0; });
  std::ranges::sort(activity.statements, std::greater<>(), &sql::StatementRow::total_micros);
  std::ranges::sort(activity.slow, std::greater<>(), &sql::SlowStatementRow::began);
  activity.statements.resize(std::min(activity.statements.size(), kStatementsMax));
  activity.slow.resize(std::min(activity.slow.size(), kSlowMax));
  Json statements = Json::array(), slow = Json::array();
  for (const sql::StatementRow& s : activity.statements) {
    Json row = Json::object();
    row.set("query", s.query).set("calls", s.calls).set("rows", s.rows);
    row.set("total", s.total_micros).set("max", s.max_micros);
    statements.add(row.set("retries", s.retries).set("round_trips", s.round_trips));
  }
  for (const sql::SlowStatementRow& s : activity.slow) {
    Json row = Json::object();
    row.set("time", s.began + sql::kEpochMicros).set("duration", s.micros);
    slow.add(row.set("query", s.query).set("plan", s.plan));
  }
  feed->set("statements", statements).set("slow", slow);
}

Feed::Feed(KvNode& kv, MessageTap& tap)
    : kv_(kv),
      tap_(tap),
      executor_(*kv.env().executor),
      transactions_(kTransactionsKept),
      scope_(executor_) {}

// All nodes refill at the same wall-clock time. So under load they sample the same moments, and
// both ends of a message are seen.
runtime::Task<void> Feed::sample_while_watched() {
  tap_.refill(kFramesBurst, kFramesBurst);
  while (executor_.now() < watched_until_) {
    tap_.refill(kFramesPerRefill, kFramesBurst);
    sampler.refill(kTransactionsPerRefill, kTransactionsBurst);
    const std::chrono::microseconds pause(kRefillMicros -
                                          kv_.clock().wall_micros() % kRefillMicros);
    (void)co_await runtime::sleep_for(executor_, pause);
  }
  tap_.turn_off();
  sampler.refill(0, 0);
  facts_.clear();
  busiest_ = BusiestRanges();
  sampling_ = false;
}

Json Feed::read(FeedRequest request) {
  watched_until_ = executor_.now() + kWatchedFor;
  if (!std::exchange(sampling_, true)) scope_.spawn_now(sample_while_watched());
  const range::NodeInfo& self = kv_.cluster().mutable_self();
  if (request.incarnation != self.incarnation)
    request.events = request.messages = request.transactions = 0;
  const int64_t now = micros_of(executor_.now());
  const uint64_t wall = kv_.clock().wall_micros();
  const std::shared_ptr<const ClockOffsets> offsets = kv_.clock().offsets();
  Json out = Json::object();
  out.set("cluster", kv_.identity().cluster).set("node", self.id.value);
  out.set("incarnation", self.incarnation).set("started", offsets->to_wall(self.started).micros());
  out.set("now", now).set("wall", wall).set("clock_error", kv_.clock().trouble().message());
  out.set("clients", kv_.clients()).set("completed", completed_transactions(*kv_.env().metrics));
  const std::vector<sql::MoveRow> moves = latest_moves(kv_);
  refresh_facts(listed_ranges(moves));
  out.set("store", store()).set("moves", moves_json(moves)).set("jobs", jobs_json(jobs, *offsets));
  out.set("streams", streams_json(slots, *offsets));
  out.set("nodes", nodes()).set("ranges", ranges());
  out.set("more_ranges", kv_.store().replicas().size() > kRangesMax);
  out.set("events", events(request.events)).set("messages", messages(request.messages));
  out.set("transactions", transactions(request.transactions));
  out.set("next", Json::array().add(self.incarnation, kv_.cluster().events().next(),
                                    tap_.samples().next(), transactions_.next()));
  if (request.details) out.set("locks", locks());
  return out;
}

Json Feed::store() {
  if (executor_.now() >= stored_bytes_until_) {
    stored_bytes_ = kv_.store().engine().span_stats(KeySpan::all()).bytes;
    const auto lifetimes = static_cast<int64_t>(1 + stored_bytes_ / kBytesSummedALifetime);
    stored_bytes_until_ = executor_.now() + lifetimes * kFactsLifetime;
  }
  const range::NodeInfo& self = kv_.cluster().mutable_self();
  Json out = Json::object();
  out.set("bytes", stored_bytes_).set("free", kv_.env().disk->free_bytes());
  out.set("busy", self.busy.value_or(0)).set("capacity", self.capacity);
  return out.set("replicas", kv_.store().replicas().size()).set("leases", self.leases);
}

Json Feed::nodes() {
  const range::Cluster& cluster = kv_.cluster();
  Json out = Json::array();
  for (const auto& [id, info] : cluster.nodes()) {
    if (cluster.displaced(id) || info.incarnation == 0) continue;
    Json node = Json::object();
    node.set("id", id.value).set("sql", info.sql_address).set("http", page_address(info));
    node.set("version", info.version).set("draining", info.draining);
    node.set("locality", info.locality).set("leaving", info.leaving);
    node.set("live", cluster.is_up(id));
    node.set("heard", id == kv_.id() || tap_.silence(cluster.peer(id)) < range::Cluster::kSilence);
    node.set("disk", range::space_name(range::space_at(cluster, id)));
    out.add(node);
  }
  return out;
}

// Those that move, the busiest, and then the oldest.
std::set<RangeId> Feed::listed_ranges(const std::vector<sql::MoveRow>& moves) {
  const auto& replicas = kv_.store().replicas();
  std::set<RangeId> listed;
  const auto list = [&](RangeId id) {
    const range::Replica* replica = kv_.store().find(id);
    if (replica != nullptr && replica->started()) listed.insert(id);
  };
  if (replicas.size() > kRangesMax) {
    busiest_.step(kv_.store());
    for (const sql::MoveRow& move : moves) list(RangeId(move.range_id));
    for (const RangeId id : busiest_.found()) list(id);
  }
  for (auto it = replicas.begin(); it != replicas.end() && listed.size() < kRangesMax; ++it)
    list(it->first);
  return listed;
}

void Feed::refresh_facts(const std::set<RangeId>& listed) {
  const sql::CatalogPtr catalog = catalog_of(services);
  std::optional<sql::system::KeyText> names;
  const runtime::Instant now = executor_.now();
  std::erase_if(facts_, [&listed](const auto& f) { return !listed.contains(f.first); });
  for (const RangeId id : listed) {
    const range::Replica* replica = kv_.store().find(id);
    const range::RangeDescriptor& d = replica->descriptor();
    RangeFacts& facts = facts_[id];
    const bool changed = std::exchange(facts.generation, d.generation) != d.generation;
    if (changed || (now >= facts.until && replica->leaseholder() != nullptr)) {
      const storage::SpanStats stats = kv_.store().engine().span_stats(d.span);
      facts.bytes = stats.bytes;
      facts.rows = stats.rows;
      facts.until = now + kFactsLifetime;
    }
    if (catalog == nullptr || (!changed && facts.catalog_version == catalog->version())) continue;
    if (!names) names = key_names(*catalog);
    facts.catalog_version = catalog->version();
    facts.tables = names->tables_in(d.span);
    facts.start = names->key(d.span.start).substr(0, kKeyBytesMax);
    facts.end = names->key(d.span.end).substr(0, kKeyBytesMax);
  }
}

Json Feed::ranges() {
  Json out = Json::array();
  for (const auto& [id, facts] : facts_) {
    const range::Replica& replica = *kv_.store().find(id);
    Json voters = Json::array(), others = Json::array(), row = Json::object();
    for (const range::ReplicaDescriptor& r : replica.descriptor().replicas)
      (r.votes() ? voters : others).add(r.node.value);
    const range::LeaseView lease = replica.look_at_lease(Timestamp());
    row.set("id", id.value).set("generation", facts.generation).set("replicas", voters);
    row.set("tables", facts.tables).set("start", facts.start).set("end", facts.end);
    row.set("bytes", facts.bytes).set("rows", facts.rows).set("applied", replica.applied().value);
    row.set("term", lease.term.value).set("serves", lease.held);
    row.set("non_voters", others).set("leader", lease.leaseholder_hint.value);
    if (replica.leaseholder() != nullptr) row.set("requests", replica.leaseholder()->requests());
    out.add(row);
  }
  return out;
}

// Those that somebody waits for come first.
Json Feed::locks() {
  Json out = Json::array();
  std::vector<std::pair<RangeId, range::LockInfo>> contended, others;
  for (const auto& [id, replica] : kv_.store().replicas()) {
    if (replica->leaseholder() == nullptr) continue;
    for (range::LockInfo& lock : replica->leaseholder()->locks()) {
      auto& list = lock.waiters.empty() ? others : contended;
      if (list.size() < kLocksMax / 2) list.emplace_back(id, std::move(lock));
    }
  }
  contended.insert(contended.end(), others.begin(), others.end());
  const sql::CatalogPtr catalog = catalog_of(services);
  if (catalog == nullptr || contended.empty()) return out;
  const sql::system::KeyText names = key_names(*catalog);
  const auto transaction = [](const range::TxnHeader& t) {
    return Json::array().add(t.id.to_string(), t.coordinator.value, t.began.micros());
  };
  for (const auto& [id, lock] : contended) {
    Json waiters = Json::array(), row = Json::object();
    for (const range::TxnHeader& waiter : lock.waiters) waiters.add(transaction(waiter));
    row.set("range", id.value).set("key", names.key(lock.key).substr(0, kKeyBytesMax));
    row.set("mode", range::lock_mode_name(lock.mode)).set("holder", transaction(lock.holder));
    out.add(row.set("waiters", waiters));
  }
  return out;
}

// Waits come first, then the stronger modes.
Json Feed::session_locks(const sql::Activity& activity) const {
  std::vector<std::pair<const sql::SessionRow*, sql::TableLockRow>> found;
  for (const sql::SessionRow& s : activity.sessions) {
    for (const sql::TableLockRow& lock : s.table_locks) found.emplace_back(&s, lock);
    if (s.wait_event == sql::wait_event::kAdvisoryLock.name)
      found.emplace_back(&s, sql::TableLockRow{.waits_since = s.query_start});
  }
  std::ranges::stable_sort(found, std::greater<>(), [](const auto& f) {
    return std::pair(f.second.waits_since != 0, f.second.mode);
  });
  found.resize(std::min(found.size(), kLocksMax));
  const sql::CatalogPtr catalog = catalog_of(services);
  Json out = Json::array();
  for (const auto& [session, lock] : found) {
    const sql::TablePtr table = catalog == nullptr ? nullptr : catalog->table(lock.table);
    Json row = Json::object();
    row.set("table", lock.table).set("name", table == nullptr ? "" : table->name);
    row.set("mode", sql::mode_name(static_cast<sql::TableMode>(lock.mode)));
    row.set("since", lock.waits_since == 0 ? 0 : lock.waits_since + sql::kEpochMicros);
    out.add(row.set("pid", session->pid).set("query", session->query.substr(0, kKeyBytesMax)));
  }
  return out;
}

Json Feed::events(uint64_t from) {
  const range::Events& ring = kv_.cluster().events();
  Json out = Json::array();
  for (uint64_t i = std::max(from, ring.first()); i < ring.next(); ++i) {
    const range::Event& e = ring[i];
    out.add(Json::array().add(micros_of(e.at), e.kind, e.range.value, e.subject, e.detail));
  }
  return out;
}

Json Feed::messages(uint64_t from) {
  std::map<runtime::PeerId, uint64_t> ids;
  for (const auto& [id, info] : kv_.cluster().nodes()) ids[kv_.cluster().peer(id)] = id.value;
  const auto& ring = tap_.samples();
  Json out = Json::array();
  for (uint64_t i = std::max(from, ring.first()); i < ring.next(); ++i) {
    const MessageTap::Sample& s = ring[i];
    if (!ids.contains(s.peer)) continue;
    Json row = Json::array();
    row.add(micros_of(s.at), ids[s.peer], s.digest);
    if (s.sent) {
      Json about = Json::array();
      for (const uint32_t id : s.what.ranges) about.add(id);
      row.add(frame_kind_name(s.what.kind), about, s.what.text);
    }
    out.add(row);
  }
  return out;
}

Json Feed::transactions(uint64_t from) {
  for (const pgwire::TransactionSample& t : sampler.take_finished()) {
    Json steps = Json::array();
    for (const auto& s : t.steps)
      steps.add(Json::array().add(micros_of(s.begin), micros_of(s.end), s.text, s.outcome));
    transactions_.add(
        Json::array().add(micros_of(t.begin), micros_of(t.end), t.error, steps, t.steps_left_out));
  }
  Json out = Json::array();
  for (uint64_t i = std::max(from, transactions_.first()); i < transactions_.next(); ++i)
    out.add(transactions_[i]);
  return out;
}

}  // namespace quorate::node
