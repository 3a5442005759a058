#include "node/node.h"

#include "backup/attach/attached_reader.h"
#include "backup/restore/restore_at_start.h"
#include "base/proto.h"
#include "node/background_work.h"
#include "node/catalog_service.h"
#include "node/health_report.h"
#include "node/job_session.h"
#include "node/operator_audit.h"
#include "node/rolling_restart.h"
#include "node/sequence_service.h"
#include "range/wire/rpc_methods.h"
#include "runtime/contain.h"
#include "runtime/sync.h"
#include "sql/services/ordered_sequences.h"
#include "sql/system/system_tables.h"

namespace quorate::node {

namespace {
constexpr runtime::Duration kLeaseDrainLimit = std::chrono::seconds(4);
constexpr runtime::Duration kGiveBackLimit = std::chrono::milliseconds(300);
constexpr runtime::Duration kLeaveLimit = std::chrono::seconds(30);
constexpr runtime::Duration kRestoreTargetTimeout = std::chrono::seconds(5);
constexpr runtime::Duration kRestorePoll = std::chrono::milliseconds(500);

runtime::Task<void> stop_catalog(runtime::Env* env, sql::CatalogManager* catalog,
                                 std::shared_ptr<runtime::Event> done) {
  const Status s = co_await runtime::contained(env, "giving back the catalog", catalog->stop());
  if (!s.ok()) env->log.debug("could not give back the catalog's leases: {}", s.message());
  done->set();
}

sql::SettingValues with_address(sql::SettingValues settings, const std::string& address) {
  const size_t colon = address.rfind(':');
  if (colon == std::string::npos) return settings;
  settings["listen_addresses"] = address.substr(0, colon);
  settings["port"] = address.substr(colon + 1);
  return settings;
}

runtime::Task<Result<std::unique_ptr<sql::Session>>> open_session(Status health,
                                                                  sql::NodeServices* services,
                                                                  sql::SessionOptions options) {
  if (!health.ok()) co_return health;
  co_return co_await sql::Session::open(services, std::move(options));
}

using AuditRecord = std::function<void(const Result<Bytes>& answer)>;

runtime::Task<Result<Bytes>> audited(runtime::Task<Result<Bytes>> command, AuditRecord record) {
  Result<Bytes> answer = co_await command;
  record(answer);
  co_return std::move(answer);
}

// A node that is down has no objection.
runtime::Task<Status> ask_restore_target(KvNode* node, runtime::PeerId member) {
  const runtime::Instant deadline = node->env().executor->now() + kRestoreTargetTimeout;
  const Result<Bytes> answer =
      co_await node->rpc().call(member, range::Method::kRestoreTarget, Bytes(), deadline);
  co_return answer.status().code() == StatusCode::kUnavailable ? Status() : answer.status();
}
}  // namespace

KvNodeOptions Node::kv_options() {
  KvNodeOptions kv = options_.kv;
  if (options_.cores != nullptr) kv.engine.session_reactors = options_.cores->limit();
  // The simulator may bring its own.
  if (auto& source = kv.upkeep.placement.policy_source; !source)
    source = [this] { return policies_.now(catalog_.get()); };
  kv.upkeep.placement.lead_of_key = [this](BytesView key) {
    return policies_.lead_of(catalog_.get(), key);
  };
  return kv;
}

backup::Context Node::backup_context() {
  return {.env = env_,
          .clock = kv_.clock(),
          .rpc = kv_.rpc(),
          .cluster = kv_.cluster(),
          .router = kv_.router(),
          .client = kv_.txn(),
          .catalog = *catalog_,
          .stores = options_.stores,
          .ranges = [this] { return view_->ranges(); },
          .options = options_.backup,
          .split = [this](Bytes key) { return view_->split_unpinned(std::move(key)); },
          .run_sql =
              [this](sql::Oid database, std::string text, runtime::CancelToken cancel) {
                return run_job_statement(services_.get(), &listener_->cancels(), database,
                                         std::move(text), std::move(cancel));
              }};
}

Node::Node(runtime::Env& env, NodeOptions options)
    : env_(env), options_(std::move(options)), kv_(env, kv_options()), scope_(*env.executor) {
  kv_.clients = [this] { return listener_ == nullptr ? 0 : listener_->connections(); };
  kv_.on_emptied = [this] { scope_.spawn(leave_when_emptied()); };
  kv_.membership().may_join = std::bind_front(&Node::may_join, this);
  kv_.rpc().handle(range::Method::kRestoreTarget,
                   [this](runtime::PeerId, Bytes) { return on_restore_target(); });
  serve_operators();
}

runtime::Task<Status> Node::may_join(runtime::PeerId member) {
  // First, so that a member without the flag hears of the restore before `quorate init`.
  if (restoring_) CO_RETURN_IF_ERROR(co_await ask_restore_target(&kv_, member));
  co_return co_await access_.check_against(member);
}

void Node::serve_operators() {
  const auto audit = std::make_shared<OperatorAudit>(env_, options_.auth.audit);
  const auto record_as = [audit](runtime::PeerId from, const char* command) -> AuditRecord {
    return [=](const Result<Bytes>& answer) { audit->record(from, command, answer.status()); };
  };
  kv_.membership().on_init_command = [audit](runtime::PeerId from, const Status& outcome) {
    audit->record(from, "init", outcome);
  };
  kv_.rpc().handle(range::Method::kDrain, [this, record_as](runtime::PeerId from, Bytes) {
    return audited(on_drain(), record_as(from, "node drain"));
  });
  kv_.rpc().handle(range::Method::kUndrain, [this, record_as](runtime::PeerId from, Bytes request) {
    // A recommission has its record at the node that has taken the command.
    if (!request.empty()) return on_undrain(std::move(request));
    return audited(on_undrain(Bytes()), record_as(from, "node undrain"));
  });
  kv_.rpc().handle(range::Method::kAdmin, [this, audit](runtime::PeerId from, Bytes request) {
    return audited(on_admin(request), [=](const Result<Bytes>& answer) {
      if (AdminRequest asked; proto::decode(request, asked).ok())
        audit->record(from, asked, answer);
    });
  });
}

// From the outside in: clients first, then what serves them.
Node::~Node() {
  scope_.cancel_all();
  if (jobs_ != nullptr) jobs_->stop();
  kv_.rpc().stop();
  http_.reset();
  if (reactors_ != nullptr) reactors_->stop();
  listener_.reset();
  activity_.reset();
  delegation_.reset();
  reactors_.reset();
  subscriber_.reset();
  recovery_.reset();
  services_.reset();
  server_.reset();
  attached_.reset();
  backups_.reset();
  jobs_.reset();
  slots_.reset();
  view_.reset();
  catalog_.reset();
}

Status Node::health() const {
  if (!kv_.clock().standing().ok()) return kv_.clock().standing();
  RETURN_IF_ERROR(kv_.migration());
  if (restoring_ && serving()) return unavailable("the cluster is being restored from a backup");
  if (serving()) return Status();
  if (catalog_ != nullptr)
    return unavailable("not serving yet: this node waits for a quorum to read the schema");
  if (kv_.id() != NodeId())
    return unavailable("not serving yet: this node is checking its clock and opening its store");
  return unavailable("not serving yet: this node has not joined a cluster; its log says why");
}

// The schema lease is renewed by a commit, so it proves a quorum, and no statement runs without it.
Status Node::readiness() const {
  if (stopping_) return unavailable("draining");
  RETURN_IF_ERROR(kv_.clock().trouble());
  RETURN_IF_ERROR(health());
  if (catalog_->snapshot() == nullptr)
    return unavailable("no quorum: this node cannot renew its schema lease");
  if (kv_.is_catching_up()) return unavailable("catching up: this node's replicas are behind");
  return Status();
}

void Node::start_admin() {
  if (admin_ != nullptr) return;
  view_ = std::make_unique<ClusterView>(kv_);
  admin_ = std::make_unique<Admin>(kv_, *view_);
  admin_->leave = [this] { return leave(); };
}

// Until the node serves, a client is refused with the error of health().
Status Node::listen_for_clients() {
  if (listener_ != nullptr) return Status();
  auto listener = std::make_unique<pgwire::PgListener>(env_, [this](sql::SessionOptions o) {
    return open_session(health(), services_.get(), std::move(o));
  });
  listener->cancels().set_node(kv_.id());
  listener->planted = options_.kv.planted;
  RETURN_IF_ERROR(listener->listen(options_.sql_listen));
  listener_ = std::move(listener);
  return Status();
}

runtime::Task<Status> Node::start(runtime::CancelToken token) {
  CO_RETURN_IF_ERROR(co_await access_.check_directory());
  if (!options_.http_listen.empty()) {
    http_ = std::make_unique<HttpServer>(env_, [this] { return readiness(); });
    http_->notices = [this] {
      const storage::Space space = kv_.store().engine().space();
      return space == storage::Space::kPlenty
                 ? std::string()
                 : "disk space is " + std::string(range::space_name(space)) + "\n";
    };
    http_->page = [this](HttpRequest request) { return page_.answer(std::move(request)); };
    co_await page_.load_token();
    CO_RETURN_IF_ERROR(http_->listen(options_.http_listen));
  }
  // A migration may wait for the operator, who needs the commands and the clients' error for that.
  kv_.on_migration = [this] {
    start_admin();
    return listen_for_clients();
  };
  CO_RETURN_IF_ERROR(co_await kv_.start(token));
  scope_.spawn(report_health(&kv_));
  sql::CatalogOptions catalog = options_.catalog;
  catalog.max_clock_offset_micros = kv_.clock().max_offset_micros();
  catalog_ = std::make_unique<sql::CatalogManager>(kv_.txn(), kv_.id(), catalog);
  recovery_ = std::make_unique<RecoveryCommand>(kv_, *catalog_);
  CO_RETURN_IF_ERROR(co_await catalog_->start(token, kv_.cluster().nodes().size() == 1));
  CO_RETURN_IF_ERROR(co_await access_.check_membership(catalog_.get()));
  if (catalog.notices) serve_catalog_notices(&kv_, catalog_.get());
  start_admin();
  scope_.spawn(catch_up(&kv_, view_.get()));
  // Temporary files end where the store would begin to spare its disk.
  sql::StatementSpace space = options_.space;
  const storage::EngineOptions& engine = options_.kv.engine;
  space.disk_kept_free += engine.disk_reserve_bytes + 2 * engine.segment_bytes;
  services_ = std::make_unique<sql::NodeServices>(kv_.txn(), *catalog_, space);
  serve_sequences(&kv_, &services_->sequences.ordered().server());
  services_->auth = options_.auth;
  access_.start(&scope_, *catalog_, *services_->defaults);
  if (options_.kv.witness) options_.jobs.takes_over = false;
  jobs_ = std::make_unique<sql::JobRunner>(*catalog_, options_.jobs);
  backups_ = std::make_unique<backup::Service>(backup_context(), *jobs_);
  subscriber_ = std::make_unique<replication::Subscriber>(
      replication::SubscriberContext{env_, *services_, options_.subscriber}, *jobs_);
  attached_ = std::make_unique<backup::AttachedReader>(backups_->context());
  kv_.txn().set_attached_rows(attached_.get());
  slots_ =
      std::make_unique<replication::Slots>(kv_.router(), kv_.txn(), *catalog_, services_->defaults);
  activity_ = std::make_unique<ActivityService>(kv_, *services_);
  delegation_ = std::make_unique<DelegationService>(kv_, *services_);
  server_ = std::make_unique<SqlInterface>(
      kv_, SqlInterface::Parts{*view_, *activity_, *delegation_, access_, *slots_, *jobs_,
                               *backups_, *subscriber_, options_.demo, options_.write_span});
  services_->server = server_.get();
  CO_RETURN_IF_ERROR(listen_for_clients());
  restoring_ |= restore_announced_ ||
                catalog_->newest()->oid_floor() != 0;  // until follow_restore() has looked
  serving_ = true;
  services_->defaults->flags = with_address(options_.settings, sql_address());
  cancel_forwarder_ = std::make_unique<CancelForwarder>(kv_, listener_->cancels());
  page_.attach(*services_, *activity_, *listener_, *jobs_, *slots_);
  if (options_.cores != nullptr)
    reactors_ =
        std::make_unique<SessionReactors>(*options_.cores, kv_, *server_, *services_, *listener_);
  activity_->set_reactors(reactors_.get());
  delegation_->set_reactors(reactors_.get());
  subscriber_->context.pids = &listener_->cancels();
  jobs_->start();
  start_background_work(&scope_, services_.get());
  if (options_.restore_from) {
    CO_RETURN_IF_ERROR(co_await backup::restore_at_start(
        &backups_->context(), jobs_.get(), &*options_.restore_from, !options_.kv.witness, token));
    restoring_ = false;
    co_return Status();
  }
  if (restoring_) CO_RETURN_IF_ERROR(co_await follow_restore(token));
  scope_.spawn(watch_for_restore());
  co_return Status();
}

// For a node without `restore_from`: refuses clients for as long as the cluster waits for its restore.
runtime::Task<Status> Node::follow_restore(runtime::CancelToken token) {
  for (std::string told;;) {
    restore_seen_ = catalog_->newest()->oid_floor();
    auto looking = runtime::contained(
        &env_, "looking for a restore",
        backup::awaited_restore(&backups_->context(), restore_announced_, token));
    const Result<std::string> awaited = co_await looking;
    if (awaited.ok() && awaited->empty()) break;
    if (awaited.ok()) {
      if (std::exchange(told, *awaited) != *awaited)
        env_.log.warning("clients are refused until {}", told);
      restoring_ = true;
      co_await activity_->terminate_all_here();
    } else if (!sql::is_passing(awaited.status())) {
      env_.log.warning("cannot tell whether a restore runs: {}", awaited.status().message());
    }
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env_.executor, kRestorePoll, token));
  }
  restoring_ = restore_announced_ = false;
  co_return Status();
}

// A node with `restore_from` may join an empty cluster that serves already.
runtime::Task<void> Node::watch_for_restore() {
  const runtime::CancelToken never;
  for (;;) {
    co_await catalog_->wait_for_news(never);
    if (catalog_->newest()->oid_floor() != restore_seen_) (void)co_await follow_restore(never);
  }
}

// So that schema changes need not wait until this node's lease expires. Without a quorum they do.
runtime::Task<void> Node::give_back_catalog() {
  const auto done = std::make_shared<runtime::Event>(*env_.executor);
  scope_.spawn(stop_catalog(&env_, catalog_.get(), done));
  (void)co_await done->wait({}, env_.executor->now() + kGiveBackLimit);
}

runtime::Task<Status> Node::drain(runtime::Duration limit) {
  runtime::Executor& executor = *env_.executor;
  const runtime::Instant deadline = executor.now() + options_.drain_wait + limit;
  const runtime::Duration for_leases = std::min(limit / 2, kLeaseDrainLimit);
  env_.log.info("drain: moving leases away and ending sessions");
  stopping_ = kv_.cluster().mutable_self().draining = true;
  CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor, options_.drain_wait));
  bool with_all = false;
  if (options_.keep_quorum) with_all = co_await wait_until_dispensable(&kv_, deadline);
  // Leases first, while clients are still served: they follow to the other nodes without an outage.
  Status drained = co_await kv_.drain(executor.now() + for_leases);
  // A session would wait for its job until the deadline. While restoring there is none.
  if (jobs_ != nullptr && !restoring_) jobs_->stop();
  if (reactors_ != nullptr)
    co_await reactors_->drain(deadline);
  else if (listener_ != nullptr)
    co_await listener_->drain(std::max(runtime::Duration(0), deadline - executor.now()));
  if (catalog_ != nullptr && executor.now() < deadline) co_await give_back_catalog();
  // Another node may have failed while the sessions ended.
  if (options_.keep_quorum && !with_all) co_await wait_until_dispensable(&kv_, deadline);
  // Again, for what their last commits left to do.
  if (drained.ok()) drained = co_await kv_.drain(executor.now() + for_leases);
  if (!drained.ok()) env_.log.info("drain: {}", drained.message());
  co_return co_await kv_.store().engine().checkpoint_now();
}

runtime::Task<Status> Node::leave() {
  CO_RETURN_IF_ERROR(co_await drain(kLeaveLimit));
  co_return co_await kv_.leave();
}

runtime::Task<void> Node::leave_when_emptied() {
  if (!serving() || std::exchange(leaving_, true)) co_return;
  const Status left = co_await leave();
  if (left.ok()) co_return;
  env_.log.info("could not leave the cluster yet: {}", left.message());
  leaving_ = false;
}

runtime::Task<Result<Bytes>> Node::on_admin(Bytes request) {
  AdminRequest asked;
  CO_RETURN_IF_ERROR(proto::decode(request, asked));
  if (const Status migration = kv_.migration(); !migration.ok()) {
    if (!works_in_migration(asked.command)) co_return migration;
    co_return co_await admin_->serve(std::move(asked));
  }
  if (is_of_recovery(asked.command)) {
    if (recovery_ == nullptr) co_return unavailable("the node is starting; alone, that takes 30 s");
    AdminReply reply;
    CO_ASSIGN_OR_RETURN(reply.text, co_await recovery_->run(asked, services_.get()));
    co_return proto::encode(reply);
  }
  if (!serving()) co_return unavailable("the node is not serving yet");
  co_return co_await admin_->serve(std::move(asked));
}

runtime::Task<Result<Bytes>> Node::on_drain() {
  if (!serving()) co_return unavailable("the node is not serving yet");
  kv_.cluster().mutable_self().draining = true;
  Status drained = co_await kv_.drain(env_.executor->now() + std::chrono::seconds(30));
  if (!drained.ok()) {
    co_return std::move(drained).with_hint(
        "The node stays draining, and gives its leases away when it can. `quorate.ranges` shows "
        "which it holds, and `quorate node undrain` ends the drain.");
  }
  co_return Bytes();
}

// The request is not empty if it comes from a recommission.
runtime::Task<Result<Bytes>> Node::on_undrain(Bytes request) {
  if (!serving()) co_return unavailable("the node is not serving yet");
  if (stopping_) co_return failed_precondition(fmt::format("node {} is stopping", kv_.id().value));
  bool& leaving = kv_.cluster().mutable_self().leaving;
  if (leaving && request.empty()) {
    co_return failed_precondition(fmt::format("node {} is being decommissioned", kv_.id().value))
        .with_hint(fmt::format("Cancel that with `quorate node recommission {}`.", kv_.id().value));
  }
  leaving = false;
  kv_.end_drain();
  co_return Bytes();
}

// kAborted: ask again.
runtime::Task<Result<Bytes>> Node::on_restore_target() {
  if (restoring_ && options_.restore_from) co_return Bytes();
  if (kv_.id() == NodeId()) {
    restore_announced_ = true;
    co_return aborted("the cluster is not initialized: run `quorate init` on one node");
  }
  if (!serving()) co_return aborted("the node is not serving yet");
  auto checking = runtime::contained(&env_, "checking for user objects",
                                     backup::check_restore_at_start(&backups_->context()));
  const Status fit = co_await checking;
  if (fit.ok()) co_return Bytes();
  co_return fit.code() == StatusCode::kFailedPrecondition ? fit : aborted(fit.message());
}

}  // namespace quorate::node
