// The server's side of `quorate cluster recover`: the plan in words, what a recovery means to the catalog,
// and the check afterwards. It works before the node serves SQL.
#pragma once

#include "node/admin.h"

namespace quorate::range::recovery {
class Coordinator;
}
namespace quorate::sql {
class CatalogManager;
struct NodeServices;
}  // namespace quorate::sql

namespace quorate::node {

class RecoveryCommand {
 public:
  RecoveryCommand(KvNode& node, sql::CatalogManager& catalog);
  ~RecoveryCommand();

  // `services` is null while the node does not serve. kUnavailable: ask again.
  runtime::Task<Result<std::string>> run(AdminRequest request, sql::NodeServices* services);

 private:
  runtime::Task<Result<std::string>> show_plan(std::vector<NodeId> lost);
  runtime::Task<Result<std::string>> apply(AdminRequest request);
  runtime::Task<Result<std::string>> verify(sql::NodeServices* services);

  KvNode& node_;
  sql::CatalogManager& catalog_;
  bool catalog_recovered_ = false;  // as the last apply() has found it
  std::unique_ptr<range::recovery::Coordinator> coordinator_;
  // Without rules for logins: who may send this command may read every range anyway.
  std::unique_ptr<sql::NodeServices> trusting_;
};

}  // namespace quorate::node
