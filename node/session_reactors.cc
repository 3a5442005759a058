#include "node/session_reactors.h"

#include <algorithm>

#include "node/delegation_service.h"
#include "range/route/store_port.h"
#include "runtime/branches.h"

namespace quorate::node {

using runtime::Task;

Counter* finished_counter(runtime::Env& env) {
  return &env.metrics->counter(
      "quorate_client_transactions_total",
      "Transactions that clients completed, including autocommit statements");
}

namespace {

constexpr runtime::Duration kArrivalPoll = std::chrono::milliseconds(1);
constexpr runtime::Duration kBackgroundPoll = std::chrono::milliseconds(10);

// So many reads for other nodes' sessions count as one transaction of this node's.
constexpr uint64_t kDirectReadsPerTransaction = 8;

std::unique_ptr<runtime::Network> give_branch(runtime::Env& env, runtime::Network& node) {
  std::unique_ptr<runtime::Network> branch = node.make_branch(env);
  env.network = branch.get();
  return branch;
}

std::vector<sql::SessionRow> activity_of(const sql::NodeServices& services) {
  std::vector<sql::SessionRow> rows;
  for (const sql::SessionHandle* s : services.sessions) rows.push_back(s->activity());
  return rows;
}

sql::StatementSpace space_with(sql::StatementSpace space, runtime::TemporarySpace* files) {
  space.files = files;
  return space;
}

// Attached backups are read on the store reactor.
class AttachedPort final : public txn::AttachedRows {
 public:
  AttachedPort(runtime::Executor& executor, txn::AttachedRows* rows, runtime::Inbox& store)
      : executor_(executor), rows_(rows), store_(store) {}

  runtime::Task<Result<txn::AttachedAnswer>> read(txn::AttachedRead request,
                                                  runtime::CancelToken cancel) override {
    return store_.call(executor_, std::move(cancel),
                       std::bind_front(&AttachedRows::read, rows_, std::move(request)));
  }

 private:
  runtime::Executor& executor_;
  txn::AttachedRows* const rows_;
  runtime::Inbox& store_;
};

}  // namespace

sql::Activity answer_among(sql::NodeServices& services, const sql::ActivityRequest& request) {
  sql::Activity out = services.statements.answer(request);
  if (request.usage_reset) services.usage.reset(*request.usage_reset);
  if (request.usage_of != 0) out.usage = services.usage.rows(request.usage_of);
  return out;
}

bool stop_among(const sql::NodeServices& services, int32_t pid, bool terminates) {
  for (sql::SessionHandle* s : services.sessions) {
    if (s->activity().pid != pid) continue;
    if (terminates)
      s->terminate();
    else
      s->cancel(cancelled());
    return true;
  }
  return false;
}

// Made, used and destroyed on its reactor. Every member of NodeServices is set below or named here,
// which tests/house/session_move_test.cc checks:
//
//   the node's, by its constructor: directory sequences system_tables
//     table_statistics defaults
//   the reactor's own: core files sessions plans codecs advisory_locks notifications statements
//     no_server past_catalogs usage catalog_rows
struct SessionReactors::Parts {
  Parts(SessionReactors& node, runtime::Env& env, runtime::TemporarySpace* files)
      : network(give_branch(env, *node.kv_.env().network)),
        port(env, node.kv_.router(), node.store_, node.cores_.store_lock(),
             node.kv_.options().planted),
        attached(*env.executor, node.kv_.txn().attached_rows(), node.store_),
        client(port, env, node.kv_.txn()),
        catalog(client, node.services_.catalog, node.store_),
        server(node.server_, *env.executor, node.store_, node.cores_.store_lock()),
        services(client, catalog, space_with(node.services_.space, files), &node.services_),
        host(env) {
    client.set_attached_rows(&attached);
    services.server = &server;
    services.started_micros = node.services_.started_micros;
    services.auth = node.services_.auth;
    host.options = node.listener_.host().options;
    host.options.finished = finished_counter(env);
    host.start();
  }
  std::unique_ptr<runtime::Network> network;  // may be null
  range::StorePort port;
  AttachedPort attached;
  txn::NodeClient client;
  sql::CatalogManager catalog;
  SqlInterface server;
  sql::NodeServices services;
  sql::Delegates delegates{services};
  pgwire::ConnectionHost host;
};

struct SessionReactors::Reactor {
  explicit Reactor(runtime::Env& env)
      : inbox(*env.executor),
        finished(finished_counter(env)),
        delegations(&sql::delegations_counter(*env.metrics)),
        direct_reads(&runtime::branch_requests_counter(*env.metrics)) {}
  runtime::Inbox inbox;
  const Counter *const finished, *const delegations, *const direct_reads;
  std::unique_ptr<Parts> parts;
};

SessionReactors::SessionReactors(runtime::Cores& cores, KvNode& kv, SqlInterface& server,
                                 sql::NodeServices& services, pgwire::PgListener& listener)
    : cores_(cores),
      kv_(kv),
      server_(server),
      services_(services),
      listener_(listener),
      executor_(*kv.env().executor),
      in_use_(kv.env().metrics->counter(
          "quorate_session_reactors",
          "Threads that run SQL sessions; 0 if sessions share the storage thread")),
      moves_(kv.env().metrics->counter("quorate_session_moves_total",
                                       "Moves of sessions between threads")),
      store_(executor_),
      scope_(executor_) {
  listener.host().options.seating = &seating_;
  listener.host().options.finished = finished_counter(kv.env());
  listener.run_moved = [this](pgwire::Departure moved) { return run_moved(std::move(moved)); };
  listener.end_moved = [this](auto how) { tell_all([how](Parts& p) { p.host.end_all(how); }); };
  listener.cancels().cancel_moved = [this](int32_t pid) { return stop_session(pid, false); };
  services.catalog.on_new_version = [this] { tell_all([](Parts& p) { p.catalog.last_known(); }); };
  services.catalog.node_locks().ask_reactors = [this] { return blocked_claims(); };
  kv.ended_elsewhere = [this](std::vector<TxnId> txns) { return ended_among(std::move(txns)); };
  kv.snapshots_elsewhere = [this](Timestamp after) { return oldest_snapshots(after); };
  scope_.spawn(follow_spread());
}

SessionReactors::~SessionReactors() = default;

// From the outside in: connections, then what they use, then what they had asked of the store.
void SessionReactors::stop() {
  scope_.cancel_all();
  kv_.env().network->set_branches({}, 0);
  for (runtime::CoreId core = 1; core <= reactors_.size(); ++core) {
    cores_.stop(core, [reactor = reactors_[core - 1].get()] {
      reactor->inbox.close();
      reactor->parts.reset();
    });
  }
  store_.close();
  kv_.ended_elsewhere = nullptr;
  kv_.snapshots_elsewhere = nullptr;
  services_.catalog.on_new_version = nullptr;
  services_.catalog.node_locks().ask_reactors = nullptr;
}

template <class Function>
auto SessionReactors::ask_all(Function function) {
  std::vector<Task<std::invoke_result_t<Function, Parts&>>> calls;
  for (uint32_t i = 0; i < ready_; ++i) {
    Reactor* r = reactors_[i].get();
    calls.push_back(r->inbox.ask(executor_, [r, function] { return function(*r->parts); }));
  }
  return runtime::when_all(executor_, std::move(calls));
}

void SessionReactors::tell_all(const std::function<void(Parts&)>& function) {
  for (uint32_t i = 0; i < ready_; ++i) {
    Reactor* r = reactors_[i].get();
    r->inbox.executor().post([r, function] { function(*r->parts); });
  }
}

// --- spreading ---

runtime::ClientLoad SessionReactors::load() const {
  runtime::ClientLoad load{listener_.host().options.finished->value(), listener_.connections()};
  Metrics& metrics = *kv_.env().metrics;
  uint64_t direct_reads = runtime::branch_requests_counter(metrics).value();
  load.finished += sql::delegations_counter(metrics).value();
  for (const auto& reactor : reactors_) {
    load.finished += reactor->finished->value() + reactor->delegations->value();
    direct_reads += reactor->direct_reads->value();
  }
  // A leaseholder that has no clients of its own also needs its cores.
  load.finished += direct_reads / kDirectReadsPerTransaction;
  load.clients += runtime::branch_peers_counter(metrics).value();
  return load;
}

void SessionReactors::serve_direct_reads_on(uint32_t count) {
  std::vector<runtime::Network*> branches;
  for (uint32_t i = 0; i < ready_; ++i) {
    if (runtime::Network* branch = reactors_[i]->parts->network.get()) branches.push_back(branch);
  }
  const size_t serving = std::min<size_t>(count, branches.size());
  kv_.env().network->set_branches(std::move(branches), serving);
}

Task<void> SessionReactors::follow_spread() {
  for (;;) {
    Task<runtime::Spread> deciding = cores_.next_spread([this] { return load(); });
    runtime::Spread spread = co_await deciding;
    while (ready_ < spread.reactors) {
      const Status added = co_await add_reactor();
      if (added.ok()) continue;
      kv_.env().log.warning("{}", added.message());
      spread.reactors = ready_;
    }
    if (draining_) co_return;
    serve_direct_reads_on(spread.reactors);
    seating_.change(spread);
    in_use_.set(spread.reactors);
  }
}

Task<Status> SessionReactors::add_reactor() {
  CO_ASSIGN_OR_RETURN(const runtime::Cores::Core core, cores_.start());
  if (reactors_.empty()) {
    kv_.txn().share();
    scope_.spawn(report_oldest_reads());
  }
  Reactor* r = reactors_.emplace_back(std::make_unique<Reactor>(*core.env)).get();
  Task<bool> making = r->inbox.ask(executor_, [this, r, core] {
    r->parts = std::make_unique<Parts>(*this, *core.env, core.files);
    return true;
  });
  co_await making;
  ++ready_;
  co_return Status();
}

Task<pgwire::Departure> SessionReactors::run_moved(pgwire::Departure moved) {
  moves_.add();
  if (moved->to == runtime::kStoreCore)
    return listener_.host().take_in(&services_, std::move(moved));
  Reactor* r = reactors_[moved->to - 1].get();
  return r->inbox.call(executor_, {}, [r, moved = std::move(moved)](runtime::CancelToken) mutable {
    return r->parts->host.take_in(&r->parts->services, std::move(moved));
  });
}

Task<Result<Bytes>> SessionReactors::serve_delegated(Bytes request) {
  Reactor* r = reactors_[delegations_++ % in_use_.value()].get();
  return r->inbox.call(executor_, {},
                       [r, request = std::move(request)](runtime::CancelToken) mutable {
                         return node::serve_delegated(&r->parts->client.env(), &r->parts->delegates,
                                                      std::move(request));
                       });
}

// --- sessions of the whole node ---

Task<void> SessionReactors::await_arrivals(const pgwire::Seating::Freeze* freeze) {
  while (!freeze->is_still()) (void)co_await runtime::sleep_for(executor_, kArrivalPoll);
}

Task<std::vector<sql::SessionRow>> SessionReactors::sessions() {
  const pgwire::Seating::Freeze freeze(seating_);
  co_await await_arrivals(&freeze);
  std::vector<sql::SessionRow> rows = activity_of(services_);
  auto asking = ask_all([](Parts& p) { return activity_of(p.services); });
  const auto answers = co_await asking;
  for (const auto& more : answers) rows.insert(rows.end(), more.begin(), more.end());
  std::ranges::sort(rows, {}, &sql::SessionRow::pid);
  co_return std::move(rows);
}

Task<std::vector<sql::Activity>> SessionReactors::statements(const sql::ActivityRequest& request) {
  return ask_all([request](Parts& p) { return answer_among(p.services, request); });
}

Task<void> SessionReactors::stop_session(int32_t pid, bool terminates) {
  const pgwire::Seating::Freeze freeze(seating_);
  co_await await_arrivals(&freeze);
  if (stop_among(services_, pid, terminates)) co_return;
  auto asking =
      ask_all([pid, terminates](Parts& p) { return stop_among(p.services, pid, terminates); });
  co_await asking;
}

void SessionReactors::stop_soon(int32_t pid, bool terminates) {
  if (!stops_due_.lock()->emplace(pid, terminates).second) return;
  executor_.post([this, pid, terminates] { scope_.spawn(stop_as_asked(pid, terminates)); });
}

Task<void> SessionReactors::stop_as_asked(int32_t pid, bool terminates) {
  co_await stop_session(pid, terminates);
  stops_due_.lock()->erase(std::pair(pid, terminates));
}

Task<void> SessionReactors::drain(runtime::Instant deadline) {
  draining_ = true;
  serve_direct_reads_on(0);
  store_.planted_loss = kv_.options().planted.has<"lose_hop_at_shutdown">();
  co_await listener_.drain(std::max(runtime::Duration(0), deadline - executor_.now()));
  while (executor_.now() < deadline) {
    auto asking = ask_all([](Parts& p) { return p.client.background(); });
    const std::vector<size_t> left = co_await asking;
    if (std::ranges::all_of(left, [](size_t n) { return n == 0; })) break;
    (void)co_await runtime::sleep_for(executor_, kBackgroundPoll);
  }
}

// --- transactions of the whole node; none ever changes reactors ---

Task<std::vector<TxnId>> SessionReactors::ended_among(std::vector<TxnId> txns) {
  auto asking = ask_all([txns](Parts& p) {
    std::vector<TxnId> open = txns;
    std::erase_if(open, [&p](const TxnId& txn) { return !p.client.is_open(txn); });
    return open;
  });
  const auto answers = co_await asking;
  for (const std::vector<TxnId>& open : answers)
    for (const TxnId& txn : open) std::erase(txns, txn);
  co_return std::move(txns);
}

Task<std::vector<std::vector<uint64_t>>> SessionReactors::blocked_claims() {
  return ask_all([](Parts& p) { return p.catalog.table_locks().blocked_claims(); });
}

Task<std::vector<Timestamp>> SessionReactors::oldest_snapshots(Timestamp after) {
  return ask_all([after](Parts& p) { return p.client.oldest_snapshot(after); });
}

Task<void> SessionReactors::report_oldest_reads() {
  for (;;) {
    (void)co_await runtime::sleep_for(executor_, kv_.options().deadlock_step);
    auto asking = ask_all([](Parts& p) { return p.client.oldest_read(); });
    std::vector<Timestamp> reads = co_await asking;
    std::erase(reads, Timestamp());
    kv_.oldest_read_elsewhere = reads.empty() ? Timestamp() : std::ranges::min(reads);
  }
}

}  // namespace quorate::node
