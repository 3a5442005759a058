// The nodes of a demo, their files and their faults. Safe for several threads.
//
// A node's slot (from 0) decides its ports, directory and locality. Users name it by its id in the
// cluster, which is slot + 1 unless a join was repeated.
#pragma once

#include <deque>
#include <filesystem>

#include "server/demo/demo_node.h"
#include "server/demo/localities.h"

namespace quorate::server {

class DemoCluster {
 public:
  explicit DemoCluster(DemoFlags flags);
  ~DemoCluster();

  // Returns when all ranges are replicated. `control` must live until stop() has returned.
  Status start_all(sql::DemoControl* control);
  void stop();
  bool running() const { return running_ && !rebuilding_; }  // between these two
  // Gives up all nodes with their directories, and makes a new cluster from the backup. If that fails,
  // the old one comes back.
  Status rebuild(const std::string& url, const DemoNode::Caller& caller);

  std::vector<DemoNode*> nodes();  // those that have joined
  Result<DemoNode*> find(uint64_t id);
  Status start(DemoNode& node, const std::string& restore_from = "");
  // False: it runs, but does not serve yet. Waits only briefly where faults are in its way.
  Result<bool> wait_serving(DemoNode& node);
  Result<DemoNode*> add(const std::string& locality, bool witness);  // empty: the next in turn

  FaultBoard::Host& host(const DemoNode& node) { return board_.hosts[node.slot()]; }
  FaultBoard::Link& link(const DemoNode& from, const DemoNode& to) {
    return host(from).to[to.slot()];
  }
  // Both ways, back to the delay of their regions.
  void heal_link(const DemoNode& a, const DemoNode& b);
  // Ends every fault, and starts the nodes that are down.
  Status heal();

  const DemoLocalities& localities() const { return localities_; }
  std::string region(const DemoNode& node) const { return localities_.region(node.slot()); }
  int sql_port(const DemoNode& node) const { return flags_.port + static_cast<int>(node.slot()); }
  std::string sql_address(const DemoNode& node) const;
  std::string http_address(const DemoNode& node) const;
  std::string page_url(const DemoNode& node) const;  // with the token, if the node needs it
  // psql's last argument: a name or a connection string.
  std::string database() const;
  // With which `quorate node` and `quorate cluster` reach the first node, quoted for a shell.
  std::string admin_flags() const;

  struct Fault {
    int64_t at_us = 0;  // Unix time
    std::string words;
  };
  int64_t record(std::string words);  // returns at_us, which is unique
  void forget(int64_t at_us);
  std::deque<Fault> history() const;  // the latest, oldest first

 private:
  std::string certs() const;
  std::filesystem::path directory(size_t slot) const;
  std::filesystem::path witness_mark(size_t slot) const;  // a file that is there for a witness
  bool hindered(const DemoNode& node);
  Status join(DemoNode& node, const std::string& restore_from = "");
  using Show = std::function<void(const std::string&)>;
  size_t first_count() const;
  Status start_nodes(size_t count, const Show& show);
  Status wait_replicated(const Show& show);
  void forget_nodes(const DemoNode::Caller& caller);
  Status move_directories(const std::filesystem::path& from, const std::filesystem::path& to);

  const DemoFlags flags_;
  const std::filesystem::path directory_;
  const std::unique_ptr<LogSink> sink_;
  DemoLocalities localities_{directory_, flags_.regions};
  sql::DemoControl* control_ = nullptr;
  std::atomic<bool> running_{false}, rebuilding_{false};
  FaultBoard board_;
  std::deque<DemoNode> slots_;  // all kDemoNodesMax
  std::mutex adding_;
  mutable std::mutex history_mutex_;
  std::deque<Fault> history_;
};

}  // namespace quorate::server
