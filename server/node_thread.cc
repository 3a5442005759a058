#include "server/node_thread.h"

#include "runtime/real/cpu_limit.h"
#include "runtime/real/tls_client.h"
#include "server/process_metrics.h"
#include "storage/damage.h"
#include "storage/lmdb/lmdb_env.h"
#include "storage/lmdb/lmdb_usage.h"
#include "values/search/fingerprints.h"

namespace quorate::server {

NodeThread::NodeThread(Options options) : options_(std::move(options)) {}

NodeThread::~NodeThread() {
  if (thread_.joinable()) stop(false);
}

Status NodeThread::open() {
  sql::library_fingerprints();  // now, so that no statement holds up a reactor for it
  ASSIGN_OR_RETURN(auto env, runtime::RealEnv::open(options_.env));
  ASSIGN_OR_RETURN(auto stores, open_object_storage(env->env(), options_.storage));
  {
    std::lock_guard lock(opening_);
    if (stop_before_open_) return cancelled("the node is stopping");
    env_ = std::move(env);
  }
  if (!options_.node.kv.open_checkpoint) {
    options_.node.kv.open_checkpoint = [locked = options_.locked_store_bytes](runtime::Env& env) {
      storage::LmdbOptions options;
      options.locked_bytes = locked;
      options.damage_file = "store/" + std::string(storage::kDamageFile);
      return storage::open_lmdb(env, "store/lmdb", std::move(options));
    };
  }
  options_.node.kv.engine.major_faults = storage::major_faults_of_thread;
  range::PlacementOptions& placement = options_.node.kv.upkeep.placement;
  placement.processor_time = runtime::cpu_time_of_thread;
  if (options_.env.cpu_limit > 0) placement.cores = std::min(1.0, options_.env.cpu_limit);
  if (options_.wrap_env) options_.wrap_env(env_->env());
  stores_ = std::move(stores);
  options_.node.stores = stores_.get();
  options_.node.subscriber.tls = runtime::make_tls_dialer;
  options_.node.cores = env_->cores();
  thread_ = std::thread([this] { run(); });
  adopted_.acquire();
  return Status();
}

void NodeThread::run() {
  ::pthread_setname_np(::pthread_self(), "store");
  env_->adopt();
  adopted_.release();
  {
    node::Node node(env_->env(), options_.node);
    runtime::TaskScope scope(*env_->env().executor);
    node_ = &node;
    scope_ = &scope;
    node.kv().on_failure = [this](Status why) {
      failure_ = why;
      // Not from inside the node's own call.
      env_->env().executor->post([this] { env_->stop(); });
    };
    if (options_.first) node.kv().init_here();
    if (options_.prepare) options_.prepare(node);
    scope.spawn(report_process(&env_->env(), &options_.env));
    scope.spawn(start_node(&node, &scope));
    env_->run();
    scope.cancel_all();
    if (!told_) started_.set_value(failure_.ok() ? cancelled("the node is stopping") : failure_);
    node_ = nullptr;
    scope_ = nullptr;
  }
  stores_.reset();  // its connections belong to this thread
}

runtime::Task<void> NodeThread::start_node(node::Node* node, runtime::TaskScope*) {
  Status status = co_await node->start(cancel_.token());
  sql_address_ = node->sql_address();
  if (!status.ok()) {
    failure_ = status;
    env_->env().executor->post([this] { env_->stop(); });
  }
  told_ = true;
  started_.set_value(status);
}

runtime::Task<void> NodeThread::stop_node(node::Node* node, bool drain) {
  if (drain && node->serving()) {
    Status drained = co_await node->drain(options_.drain);
    if (!drained.ok()) env_->env().log.warning("drain: {}", drained.message());
  }
  env_->stop();
}

void NodeThread::post(std::function<void(node::Node&)> work) {
  env_->env().executor->post([this, work = std::move(work)] {
    if (node_ != nullptr) work(*node_);
  });
}

void NodeThread::spawn(std::function<runtime::Task<void>(node::Node&)> make) {
  post([this, make = std::move(make)](node::Node& node) { scope_->spawn_now(make(node)); });
}

void NodeThread::request_stop(bool drain) {
  {
    std::lock_guard lock(opening_);
    if (env_ == nullptr) {
      stop_before_open_ = true;
      return;
    }
  }
  env_->env().executor->post([this, drain] {
    if (node_ == nullptr || stopping_) return;
    stopping_ = true;
    if (!node_->serving()) cancel_.cancel(cancelled("the node is stopping"));
    scope_->spawn(stop_node(node_, drain));
  });
}

void NodeThread::stop(bool drain) {
  request_stop(drain);
  if (thread_.joinable()) thread_.join();
}

Status NodeThread::join() {
  if (thread_.joinable()) thread_.join();
  return failure_;
}

std::string NodeThread::sql_address() const { return sql_address_; }

}  // namespace quorate::server
