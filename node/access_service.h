// Keeps a node from admitting clients more easily than its cluster does, although each node reads
// its own files (docs/decisions/0118-access-across-nodes.md).
//
//   a join              needs the rules of the member that is asked, and the cluster's first password
//   a later start       needs --hba if the directory has run with it, or if all peers have it; and
//                       neither rules that all peers have replaced nor another first password
//   pg_reload_conf()    reloads the files on every node; one that missed it catches up
#pragma once

#include "node/admission.h"
#include "node/kv_node.h"
#include "runtime/inbox.h"

namespace quorate::sql {
class CatalogManager;
class ServerDefaults;
}  // namespace quorate::sql

namespace quorate::node {

struct NodeOptions;

// Belongs to the store reactor.
class AccessService {
 public:
  // It exists in a data directory that has run with --hba, and tells with which rules and password.
  static constexpr const char* kRulesMarkFile = "needs-hba";

  AccessService(KvNode& node, const NodeOptions& options);
  AccessService(const AccessService&) = delete;

  // In the order of a start. kFailedPrecondition: the node must not run with its flags.
  runtime::Task<Status> check_directory();
  runtime::Task<Status> check_against(runtime::PeerId member);  // before a join through that node
  // Once the node has a quorum.
  runtime::Task<Status> check_membership(const sql::CatalogManager* catalog);

  // Both outlive the tasks of `scope`, and the node's RPC.
  void start(runtime::TaskScope* scope, const sql::CatalogManager& catalog,
             const sql::ServerDefaults& defaults);

  // For any reactor; `from` is the caller's. Tries all nodes, and then returns the first error.
  runtime::Task<Status> reload_everywhere(runtime::Executor& from, runtime::CancelToken token);

 private:
  Status compare(const Admission& theirs) const;
  bool has_password_of(const Admission& theirs) const;
  Status check_rules(std::span<const Admission> peers) const;
  Status check_password(std::span<const Admission> peers) const;
  runtime::Task<std::vector<Admission>> ask_peers();
  runtime::Task<Result<Bytes>> on_admission(Bytes request);
  void note_rules();
  runtime::Task<Status> write_mark();
  Status reload_here();
  runtime::Task<Result<Bytes>> on_reload();
  runtime::Task<Status> reload_on(NodeId id, runtime::CancelToken token);
  runtime::Task<Status> reload_all(runtime::CancelToken token);
  runtime::Task<void> follow_reloads();

  KvNode& node_;
  const NodeOptions& options_;
  const sql::CatalogManager* catalog_ = nullptr;
  const sql::ServerDefaults* defaults_ = nullptr;
  Admission own_;
  std::shared_ptr<const void> noted_rules_;  // those of `own_`
  std::string mark_;                         // the text of the file
  bool has_new_password_ = false;            // another one than at the last start
  int64_t reloaded_at_ = 0;  // the last pg_reload_conf() that this node has followed
  runtime::Inbox inbox_;
};

}  // namespace quorate::node
