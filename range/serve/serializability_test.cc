// Could serving let a transaction see, or overwrite, what it must not? Many small transactions run
// beside each other over two ranges, each following the coordinator's protocol by hand, while
// leases change, answers are lost and coordinators die. Every committed one claims a timestamp;
// replayed in that order, each must have read exactly what stood there, in the columns that it
// used, and storage must hold exactly the committed writes. Each planted bug must be noticed.
#include <gtest/gtest.h>

#include "range/concurrency/deadlock.h"
#include "range/testing/local_ranges.h"

namespace quorate::range {
namespace {

using runtime::Task;
using namespace std::chrono_literals;

constexpr int kKeys = 8;  // k0..k3 in the first range, k4..k7 in the second
constexpr int kClients = 6;
constexpr int kTransactions = 25;

Bytes key_of(uint64_t i) { return "k" + std::to_string(i); }

// A row is "a,b": two columns.
Bytes column(BytesView row, size_t c) {
  if (row.empty()) return "";
  size_t comma = row.find(',');
  return Bytes(c == 0 ? row.substr(0, comma) : row.substr(comma + 1));
}

struct SeenRow {
  Bytes key, value;
  ColumnSet columns;
};

struct History {
  struct Txn {
    TxnId id;
    Bytes anchor;
    bool committed = false, unknown = false;
    Timestamp ts;
    std::vector<SeenRow> reads;
    std::map<Bytes, Bytes> writes;
  };
  std::vector<Txn> txns;
};

struct Client {
  LocalRanges& ranges;
  History& history;
  runtime::Random random;
  uint64_t number;

  // One transaction's state.
  TxnHeader header;
  std::vector<ReadSpan> reads;
  std::vector<SeenRow> seen;
  std::map<Bytes, RowWrite> writes;
  bool give_up = false;

  Task<void> run();
  Task<void> transaction(uint64_t serial);
  // Not a coroutine, and takes no temporaries: see the house's rules about GCC 12.
  template <class R>
  Task<BatchResponse> send(const Bytes& key, const R& request) {
    Request wrapped(request);
    return send_request(key, std::move(wrapped));
  }
  Task<BatchResponse> send_request(Bytes key, Request request);
  bool read_in_place(const GetRequest& get, GetResponse* out) {
    const Router::Local local = ranges.local(get.keys[0]);
    return local.leaseholder->try_get({header, NodeId(1)}, get.view(), out);
  }
  bool scan_in_place(ScanRequest scan, ScanResponse* out) {
    const Router::Local local = ranges.local(scan.span.start);
    scan.rows_max = 100;
    return local.leaseholder->try_scan({header, NodeId(1)}, scan, out);
  }
  Task<bool> move_to(Timestamp ts);
  Task<void> read(uint64_t k, ColumnSet columns);
  Task<void> scan();
  Task<void> update(uint64_t k, size_t c, Bytes value);
  Task<void> commit(History::Txn* txn);
  Task<void> commit_one_phase(History::Txn* txn);
  Task<void> commit_staged(History::Txn* txn);
  Task<BatchResponse> stage(size_t range, Timestamp attempt, Timestamp ts);
  Task<TxnStatus> finish(TxnStatus status, Timestamp ts, Timestamp attempt);
  Task<void> unlock();
  std::vector<ReadSpan> reads_in(size_t range) const;
  void remember(const Bytes& key, BytesView value, ColumnSet columns) {
    seen.push_back({key, Bytes(value), columns});
  }
};

Task<BatchResponse> Client::send_request(Bytes key, Request request) {
  BatchRequest batch;
  batch.txn = header;
  batch.now = ranges.clock().now();
  batch.requests.push_back(std::move(request));
  BatchResponse response = co_await ranges.serve(key, std::move(batch));
  co_return response;
}

std::vector<ReadSpan> Client::reads_in(size_t range) const {
  std::vector<ReadSpan> out;
  for (const ReadSpan& r : reads) {
    if (ranges.index_of(r.span.start) == range) out.push_back(r);
  }
  return out;
}

// Proves all that was read so far up to `ts`.
Task<bool> Client::move_to(Timestamp ts) {
  for (size_t i = 0; i < ranges.size(); ++i) {
    std::vector<ReadSpan> part = reads_in(i);
    if (part.empty()) continue;
    RefreshRequest refresh;
    refresh.reads = part;
    refresh.to = ts;
    Bytes key = part[0].span.start;
    BatchResponse response = co_await send(key, refresh);
    if (response.outcome != Outcome::kOk ||
        !std::get<RefreshResponse>(response.responses[0]).unchanged) {
      give_up = true;
      co_return false;
    }
  }
  for (ReadSpan& r : reads) r.from = std::max(r.from, ts);
  header.read_ts = std::max(header.read_ts, ts);
  header.uncertainty = header.read_ts;
  co_return true;
}

Task<void> Client::read(uint64_t k, ColumnSet columns) {
  GetRequest get;
  get.keys.push_back(key_of(k));
  get.columns = columns;
  for (int i = 0; i < 20 && !give_up; ++i) {
    if (GetResponse here; random.chance(0.5) && read_in_place(get, &here)) {
      remember(get.keys[0], here.rows.value(0), columns);
      reads.push_back(ReadSpan{KeySpan::point(get.keys[0]), header.read_ts, columns});
      co_return;
    }
    BatchResponse response = co_await send(get.keys[0], get);
    if (response.outcome == Outcome::kNeedTimestamp) {
      (void)co_await move_to(response.need);
      continue;
    }
    if (response.outcome != Outcome::kOk) break;
    const RowSet& rows = std::get<GetResponse>(response.responses[0]).rows;
    remember(get.keys[0], rows.value(0), columns);
    reads.push_back(ReadSpan{KeySpan::point(get.keys[0]), header.read_ts, columns});
    co_return;
  }
  give_up = true;
}

Task<void> Client::scan() {
  const size_t range = random.below(2);
  ScanRequest scan;
  scan.span.start = key_of(range * 4);
  scan.span.end = key_of(range * 4 + 4);
  scan.reverse = random.chance(0.5);
  scan.columns = column_bit(random.below(2));
  for (int i = 0; i < 20 && !give_up; ++i) {
    ScanResponse here;
    const bool in_place = random.chance(0.5) && scan_in_place(scan, &here);
    BatchResponse response;
    if (!in_place) response = co_await send(scan.span.start, scan);
    if (response.outcome == Outcome::kNeedTimestamp) {
      (void)co_await move_to(response.need);
      continue;
    }
    if (response.outcome != Outcome::kOk) break;
    const RowSet& rows = in_place ? here.rows : std::get<ScanResponse>(response.responses[0]).rows;
    std::map<Bytes, Bytes> found;
    for (size_t r = 0; r < rows.size(); ++r) found[Bytes(rows.key(r))] = Bytes(rows.value(r));
    for (size_t k = range * 4; k < range * 4 + 4; ++k)
      remember(key_of(k), found[key_of(k)], scan.columns);
    reads.push_back({scan.span, header.read_ts, scan.columns});
    co_return;
  }
  give_up = true;
}

Task<void> Client::update(uint64_t k, size_t c, Bytes value) {
  if (writes.contains(key_of(k))) co_return;
  if (header.anchor.empty()) header.anchor = key_of(k);
  GetRequest get;
  get.keys.push_back(key_of(k));
  get.lock = LockMode::kExclusive;
  get.columns = column_bit(c);
  for (int i = 0; i < 20 && !give_up; ++i) {
    BatchResponse response = co_await send(get.keys[0], get);
    if (response.outcome == Outcome::kNeedTimestamp) {
      (void)co_await move_to(response.need);
      continue;
    }
    if (response.outcome != Outcome::kOk) break;
    const RowSet& rows = std::get<GetResponse>(response.responses[0]).rows;
    Bytes old(rows.value(0));
    remember(get.keys[0], old, kAllColumns);
    RowWrite w;
    w.key = key_of(k);
    w.base = rows.ts(0);
    w.changed = rows.present(0) ? column_bit(c) : kAllColumns;
    w.value = c == 0 ? value + "," + column(old, 1) : column(old, 0) + "," + value;
    writes[w.key] = w;
    co_return;
  }
  give_up = true;
}

Task<void> Client::commit_one_phase(History::Txn* txn) {
  CommitRequest commit;
  commit.attempt = ranges.clock().now();
  const size_t range = ranges.index_of(header.anchor);
  for (auto& [key, w] : writes) commit.writes.push_back(w);
  commit.refresh = reads_in(range);
  const bool alone = commit.refresh.size() == reads.size();
  const bool lose_answer = random.chance(0.2);
  for (int i = 0; i < 20; ++i) {
    commit.commit_ts = alone ? Timestamp::max() : header.read_ts;
    BatchResponse response = co_await send(header.anchor, commit);
    if (lose_answer && response.outcome == Outcome::kOk) {
      txn->unknown = true;
      (void)co_await runtime::sleep_for(ranges.executor(), 3ms);
      response = co_await send(header.anchor, commit);
    }
    if (response.outcome == Outcome::kNeedTimestamp) {
      const bool moved = co_await move_to(response.need);
      if (!moved) co_return;
      commit.refresh = reads_in(range);
      continue;
    }
    txn->unknown = false;
    if (response.outcome != Outcome::kOk) co_return;
    txn->committed = true;
    txn->ts = std::get<CommitResponse>(response.responses[0]).commit_ts;
    co_return;
  }
}

Task<BatchResponse> Client::stage(size_t range, Timestamp attempt, Timestamp ts) {
  CommitRequest commit;
  const bool anchor = ranges.index_of(header.anchor) == range;
  commit.kind = anchor ? CommitKind::kStageAnchor : CommitKind::kStage;
  commit.attempt = attempt;
  commit.commit_ts = ts;
  Bytes key;
  for (auto& [k, w] : writes) {
    if (anchor) commit.all_keys.push_back(k);
    if (ranges.index_of(k) != range) continue;
    key = k;
    commit.writes.push_back(w);
  }
  BatchResponse response = co_await send(key, commit);
  co_return response;
}

Task<void> Client::commit_staged(History::Txn* txn) {
  for (int i = 0; i < 20; ++i) {
    const Timestamp ts = header.read_ts;
    const Timestamp attempt = ranges.clock().now();
    // A slow coordinator: recovery may come between its two halves.
    const bool slow = random.chance(0.1);
    const bool dies_between = random.chance(0.05);
    const size_t first = random.below(2);
    txn->unknown = true;
    BatchResponse a = co_await stage(first, attempt, ts);
    if (dies_between) co_return;
    if (slow) (void)co_await runtime::sleep_for(ranges.executor(), 1500ms);
    BatchResponse b = co_await stage(1 - first, attempt, ts);
    if (a.outcome == Outcome::kOk && b.outcome == Outcome::kOk) {
      txn->unknown = false;
      txn->committed = true;
      txn->ts = ts;
      if (random.chance(0.1)) co_return;  // dies: others finish
      (void)co_await finish(TxnStatus::kCommitted, ts, attempt);
      co_return;
    }
    txn->unknown = false;
    const bool errors = a.outcome == Outcome::kError || b.outcome == Outcome::kError;
    bool moved = false;
    const Timestamp target = std::max(ts, std::max(a.need, b.need));
    if (!errors) moved = co_await move_to(target);
    if (!moved) {
      // A recovery may have been first, and have found all there: an intent of an earlier attempt
      // counts, and the second range then meets the transaction's own version. The record knows.
      const TxnStatus ended = co_await finish(TxnStatus::kAborted, ts, attempt);
      txn->committed = ended == TxnStatus::kCommitted;
      txn->ts = ts;
      co_return;
    }
  }
}

// The record first, then the intents.
Task<TxnStatus> Client::finish(TxnStatus status, Timestamp ts, Timestamp attempt) {
  EndTxnRequest end;
  end.commit = status == TxnStatus::kCommitted;
  end.commit_ts = ts;
  end.attempt = attempt;
  BatchResponse response = co_await send(header.anchor, end);
  if (response.outcome != Outcome::kOk) co_return TxnStatus::kUnknown;
  status = std::get<EndTxnResponse>(response.responses[0]).status;
  ts = std::get<EndTxnResponse>(response.responses[0]).commit_ts;
  if (status != TxnStatus::kCommitted && status != TxnStatus::kAborted) co_return status;
  for (size_t i = 0; i < 2; ++i) {
    ResolveRequest resolve;
    resolve.txn = header.id;
    resolve.status = status;
    resolve.commit_ts = ts;
    for (auto& [k, w] : writes) {
      if (ranges.index_of(k) == i) resolve.keys.push_back(k);
    }
    if (resolve.keys.empty()) continue;
    Bytes key = resolve.keys[0];
    (void)co_await send(key, resolve);
  }
  co_return status;
}

Task<void> Client::unlock() {
  for (size_t i = 0; i < 2; ++i) {
    Bytes key = key_of(i * 4);
    UnlockRequest request;
    (void)co_await send(key, request);
  }
}

Task<void> Client::commit(History::Txn* txn) {
  size_t ranges_written = 0;
  for (size_t i = 0; i < 2; ++i) {
    for (auto& [k, w] : writes) {
      if (ranges.index_of(k) == i) {
        ++ranges_written;
        break;
      }
    }
  }
  if (ranges_written == 0) {
    txn->committed = true;
    txn->ts = header.read_ts;
  } else if (ranges_written == 1) {
    co_await commit_one_phase(txn);
  } else {
    co_await commit_staged(txn);
  }
}

Task<void> Client::transaction(uint64_t serial) {
  header = TxnHeader();
  reads.clear();
  seen.clear();
  writes.clear();
  give_up = false;
  header.id = {serial, random.next()};
  header.read_ts = ranges.clock().now();
  header.uncertainty = header.read_ts;
  header.began = header.read_ts;
  const uint64_t steps = 1 + random.below(4);
  for (uint64_t i = 0; i < steps && !give_up; ++i) {
    const uint64_t k = random.below(kKeys);
    const size_t c = random.below(2);
    const uint64_t what = random.below(10);
    Bytes value = std::to_string(serial);
    if (what < 4) {
      co_await read(k, column_bit(c));
    } else if (what < 5) {
      co_await scan();
    } else {
      co_await update(k, c, value);
    }
    if (random.chance(0.3)) {
      const auto pause = runtime::Duration(random.below(3'000'000));
      (void)co_await runtime::sleep_for(ranges.executor(), pause);
    }
  }
  History::Txn txn;
  txn.id = header.id;
  txn.anchor = header.anchor;
  if (!give_up) co_await commit(&txn);
  co_await unlock();
  txn.reads = seen;
  for (auto& [k, w] : writes) txn.writes[k] = w.value;
  history.txns.push_back(std::move(txn));
}

Task<void> Client::run() {
  for (uint64_t i = 0; i < kTransactions; ++i) co_await transaction(number * 1000 + i);
}

// Finds deadlocks, changes leases, until told to stop.
Task<void> disturb(LocalRanges* ranges, runtime::Random random, const bool* stop) {
  while (!*stop) {
    (void)co_await runtime::sleep_for(ranges->executor(), 20ms);
    std::vector<LockInfo> locks;
    for (size_t i = 0; i < ranges->size(); ++i) {
      for (LockInfo& l : ranges->leaseholder(i).locks()) locks.push_back(std::move(l));
    }
    for (const Deadlock& deadlock : find_deadlocks(locks)) {
      for (size_t i = 0; i < ranges->size(); ++i)
        ranges->leaseholder(i).abort_waits(deadlock.victim(), deadlock.error());
    }
    if (random.chance(0.2)) {
      const bool hand_over = random.chance(0.5);
      ranges->change_lease(random.below(2), hand_over);
    }
  }
}

// The story of the first contradiction; empty: none.
std::string check(const History& history, const MemoryEngine& engine) {
  std::map<Bytes, std::map<Timestamp, const History::Txn*>> versions;
  for (const auto& t : history.txns) {
    if (!t.committed) continue;
    for (const auto& [key, value] : t.writes) {
      if (!versions[key].emplace(t.ts, &t).second) return "two writes of " + key + " at one time";
    }
  }
  for (const auto& t : history.txns) {
    if (!t.committed) continue;
    for (const SeenRow& r : t.reads) {
      const History::Txn* last = nullptr;
      for (const auto& [ts, writer] : versions[r.key]) {
        if (ts <= t.ts && writer != &t) last = writer;
      }
      const Bytes stood = last == nullptr ? Bytes() : last->writes.at(r.key);
      for (size_t c = 0; c < 2; ++c) {
        if ((r.columns & column_bit(c)) != 0 && column(stood, c) != column(r.value, c))
          return t.id.to_string() + " at " + t.ts.to_string() + " read " + r.key + " as " +
                 r.value + " where " + stood + " stood";
      }
    }
  }
  for (const auto& [key, stored] : engine.rows()) {
    const auto& expected = versions[key];
    if (stored.size() != expected.size()) return "storage has other versions of " + key;
    size_t i = 0;
    for (const auto& [ts, writer] : expected) {
      if (stored[i].ts != ts || stored[i].value != writer->writes.at(key))
        return "storage has another version of " + key + " at " + ts.to_string();
      ++i;
    }
  }
  return "";
}

struct Outcome1 {
  std::string contradiction;
  size_t committed = 0, aborted = 0;
};

Outcome1 run_seed(uint64_t seed, PlantedBugs planted) {
  LocalRanges ranges(seed, {"", "k4"}, planted);
  for (size_t i = 0; i < 2; ++i) ranges.replica(i).delay_max = 500us;
  History history;
  bool stop = false;
  std::vector<std::unique_ptr<Client>> clients;
  runtime::Random random(seed);
  runtime::TaskScope scope(ranges.executor());
  for (uint64_t c = 0; c < kClients; ++c) {
    clients.push_back(std::make_unique<Client>(
        Client{ranges, history, random.fork("client" + std::to_string(c)), c + 1}));
    scope.spawn(clients.back()->run());
  }
  runtime::TaskScope disturbance(ranges.executor());
  disturbance.spawn(disturb(&ranges, random.fork("disturb"), &stop));
  CHECK_MSG(ranges.world().run_until([&] { return scope.size() == 0; }, 10min), "clients hang");
  stop = true;
  ranges.world().run_for(1s);
  Outcome1 out;
  for (auto& t : history.txns) {
    if (t.anchor.empty() || t.writes.size() < 2) continue;
    // What others must finish, and what the coordinator could not know.
    Task<Result<TxnRecord>> ask = ranges.pusher().outcome(t.id, t.anchor, true, {});
    Result<TxnRecord> record = runtime::run_task(ranges.world(), ranges.executor(), std::move(ask));
    CHECK(record.ok());
    if (t.unknown) {
      t.committed = record->status == TxnStatus::kCommitted;
      t.ts = record->commit_ts;
    } else if (t.committed != (record->status == TxnStatus::kCommitted)) {
      out.contradiction = "T" + std::to_string(t.id.high) + " was told " +
                          (t.committed ? "commit" : "abort") + " and its record says otherwise";
    }
    for (auto& [key, value] : t.writes) {
      ResolveRequest resolve;
      resolve.txn = t.id;
      resolve.keys = {key};
      resolve.status = record->status;
      resolve.commit_ts = record->commit_ts;
      BatchRequest batch;
      batch.requests.emplace_back(resolve);
      BatchResponse resolved =
          runtime::run_task(ranges.world(), ranges.executor(), ranges.serve(key, std::move(batch)));
      CHECK_MSG(resolved.outcome == Outcome::kOk, resolved.error.to_string());
    }
  }
  for (const auto& t : history.txns) ++(t.committed ? out.committed : out.aborted);
  if (out.contradiction.empty()) out.contradiction = check(history, ranges.engine());
  return out;
}

// A recovery asks for a staged write that its slow coordinator has not sent yet; then it is sent.
Outcome stage_after_query(PlantedBugs planted) {
  LocalRanges ranges(1, {"", "k4"}, planted);
  const TxnId id{1, 1};
  const Bytes key = "k5";
  const Timestamp ts = ranges.clock().now();
  QueryIntentRequest query;
  query.txn = id;
  query.key = key;
  query.ts = ts;
  BatchRequest ask;
  ask.requests.emplace_back(query);
  BatchResponse asked =
      runtime::run_task(ranges.world(), ranges.executor(), ranges.serve(key, std::move(ask)));
  CHECK(asked.outcome == Outcome::kOk);
  CHECK(!std::get<QueryIntentResponse>(asked.responses[0]).found);
  CommitRequest stage;
  stage.kind = CommitKind::kStage;
  stage.attempt = ts;
  stage.commit_ts = ts;
  RowWrite write;
  write.key = key;
  write.base = Timestamp();
  stage.writes.push_back(write);
  BatchRequest late;
  late.txn.id = id;
  late.txn.anchor = "k1";
  late.txn.read_ts = ts;
  late.requests.emplace_back(stage);
  return runtime::run_task(ranges.world(), ranges.executor(), ranges.serve(key, std::move(late)))
      .outcome;
}

TEST(Recovery, what_was_found_missing_can_not_land_later) {
  EXPECT_EQ(stage_after_query({}), Outcome::kNeedTimestamp);
}

TEST(Serializability, transactions_agree_with_their_timestamps) {
  size_t committed = 0, aborted = 0;
  for (uint64_t seed = 1; seed <= 40; ++seed) {
    Outcome1 out = run_seed(seed, {});
    ASSERT_EQ(out.contradiction, "") << "seed " << seed;
    committed += out.committed;
    aborted += out.aborted;
  }
  RecordProperty("committed", static_cast<int>(committed));
  RecordProperty("aborted", static_cast<int>(aborted));
  EXPECT_GT(committed, aborted);
}

#ifdef QUORATE_PLANTED_BUGS
bool found(PlantedBugs planted) {
  for (uint64_t seed = 1; seed <= 60; ++seed) {
    if (!run_seed(seed, planted).contradiction.empty()) return true;
  }
  return false;
}
TEST(Serializability, planted_forget_reads_is_found) {
  const PlantedBugs p = PlantedBugs::only("forget_reads");
  EXPECT_TRUE(found(p));
}
TEST(Serializability, planted_skip_refresh_is_found) {
  const PlantedBugs p = PlantedBugs::only("skip_refresh");
  EXPECT_TRUE(found(p));
}
TEST(Serializability, planted_commit_twice_is_found) {
  const PlantedBugs p = PlantedBugs::only("commit_twice");
  EXPECT_TRUE(found(p));
}
TEST(Serializability, planted_ignore_lost_locks_is_found) {
  const PlantedBugs p = PlantedBugs::only("ignore_lost_locks");
  EXPECT_TRUE(found(p));
}
TEST(Recovery, planted_recover_without_prevent_is_found) {
  const PlantedBugs p = PlantedBugs::only("recover_without_prevent");
  EXPECT_EQ(stage_after_query(p), Outcome::kOk);
}
#endif

}  // namespace
}  // namespace quorate::range
