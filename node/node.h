// A whole node: the key-value half, the catalog, sessions, and the listener for clients.
//
//   start() ──► serving ──► drain() ──► destroy
//
// An object like any other: a process may hold several, each on its own environment
// (server/demo/). Everything runs on the environment's executor; start(), drain() and the
// destructor too. Only sessions may spread to further ones (node/session_reactors.h).
#pragma once

#include <memory>
#include <string>

#include "backup/service.h"
#include "node/access_service.h"
#include "node/activity_service.h"
#include "node/admin.h"
#include "node/cancel_forwarder.h"
#include "node/catalog_policies.h"
#include "node/cluster_view.h"
#include "node/delegation_service.h"
#include "node/http.h"
#include "node/kv_node.h"
#include "node/page/live_page.h"
#include "node/recovery_command.h"
#include "node/session_reactors.h"
#include "objects/store.h"
#include "pgwire/listener.h"
#include "sql/catalog/catalog_manager.h"
#include "sql/context/backups.h"
#include "sql/jobs/job_runner.h"
#include "sql/session/session.h"
#include "sql/system/demo_control.h"

namespace quorate::backup {
class AttachedReader;
}

namespace quorate::node {

struct NodeOptions {
  KvNodeOptions kv;
  std::string sql_listen;   // where clients connect
  std::string http_listen;  // empty: no HTTP
  bool insecure = false;    // the live page warns of --insecure
  sql::StatementSpace space;
  sql::CatalogOptions catalog;
  sql::JobRunnerOptions jobs;
  backup::Options backup;
  replication::SubscriberOptions subscriber;
  std::function<void(std::string)> write_span;  // takes a line of JSON, on any reactor
  runtime::Duration drain_wait{0};              // for load balancers to notice that /health fails
  bool keep_quorum = false;                     // a drain waits while a range needs this node
  objects::Stores* stores = nullptr;            // for backups; outlives the node
  std::optional<sql::RestoreRequest> restore_from;  // backup/restore/restore_at_start.h
  sql::AuthConfig auth;
  // Whether a verifier is of the same password as auth.first_verifier. Empty if that is.
  std::function<bool(const std::string&)> is_first_password;
  sql::SettingValues settings;       // defaults of sessions, below those of ALTER SYSTEM
  runtime::Cores* cores = nullptr;   // null: one reactor
  sql::DemoControl* demo = nullptr;  // null outside `quorate demo`
};

class Node {
 public:
  Node(runtime::Env& env, NodeOptions options);
  ~Node();
  Node(const Node&) = delete;

  // Returns when clients are served; that may wait for `quorate init` at another node, for a
  // quorum, for a migration, or for any node's `restore_from`. No part of the SQL layer exists before the
  // binary's oldest cluster version is active.
  runtime::Task<Status> start(runtime::CancelToken token);
  bool serving() const { return serving_; }
  // Ok once the node takes clients; else why it refuses them.
  Status health() const;
  // The same for /health, which also fails while the node stops, lacks the quorum that any statement
  // needs, or has not caught up since its start.
  Status readiness() const;
  // Lets clients finish, hands over the leases, writes a checkpoint. Bounded by `limit`; what is
  // not done by then is done by recovery.
  runtime::Task<Status> drain(runtime::Duration limit);

  KvNode& kv() { return kv_; }
  SessionReactors* reactors() { return reactors_.get(); }
  std::string sql_address() const {
    return listener_ == nullptr ? options_.sql_listen : listener_->local_address();
  }

 private:
  KvNodeOptions kv_options();
  backup::Context backup_context();
  runtime::Task<Status> may_join(runtime::PeerId member);
  runtime::Task<Status> follow_restore(runtime::CancelToken token);
  runtime::Task<void> watch_for_restore();
  void start_admin();
  Status listen_for_clients();
  void serve_operators();
  runtime::Task<Result<Bytes>> on_drain();
  runtime::Task<Result<Bytes>> on_undrain(Bytes request);
  runtime::Task<Result<Bytes>> on_admin(Bytes request);
  runtime::Task<Result<Bytes>> on_restore_target();
  runtime::Task<void> give_back_catalog();
  runtime::Task<Status> leave();
  runtime::Task<void> leave_when_emptied();

  runtime::Env& env_;
  NodeOptions options_;
  MessageTap tap_{env_};
  CatalogPolicies policies_;
  KvNode kv_;
  AccessService access_{kv_, options_};
  LivePage page_{kv_, tap_, options_};
  std::unique_ptr<sql::CatalogManager> catalog_;
  std::unique_ptr<ClusterView> view_;
  std::unique_ptr<Admin> admin_;
  std::unique_ptr<RecoveryCommand> recovery_;
  bool serving_ = false, stopping_ = false, leaving_ = false;
  bool restoring_ = options_.restore_from.has_value();  // clients are refused
  bool restore_announced_ =
      false;                   // a node with `restore_from` has asked before there was a cluster
  sql::Oid restore_seen_ = 0;  // the catalog's floor of OIDs, which each restore raises
  std::unique_ptr<replication::Slots> slots_;
  std::unique_ptr<sql::JobRunner> jobs_;
  std::unique_ptr<backup::Service> backups_;
  std::unique_ptr<backup::AttachedReader> attached_;
  std::unique_ptr<sql::NodeServices> services_;
  std::unique_ptr<replication::Subscriber> subscriber_;
  std::unique_ptr<ActivityService> activity_;
  std::unique_ptr<DelegationService> delegation_;
  std::unique_ptr<SqlInterface> server_;
  std::unique_ptr<pgwire::PgListener> listener_;
  std::unique_ptr<CancelForwarder> cancel_forwarder_;
  std::unique_ptr<SessionReactors> reactors_;
  std::unique_ptr<HttpServer> http_;
  runtime::TaskScope scope_;  // last: its tasks use the rest
};

}  // namespace quorate::node
