// What one node tells the live page, as JSON. It reads only the node's own memory, so it needs no
// quorum. Reading turns sampling on for a few seconds. page/README.md describes the fields.
#pragma once

#include <map>
#include <set>
#include <string>

#include "node/kv_node.h"
#include "node/page/busiest_ranges.h"
#include "node/page/feed_request.h"
#include "node/page/json.h"
#include "node/page/message_tap.h"
#include "pgwire/sampler.h"
#include "replication/send/slots.h"
#include "sql/jobs/job_runner.h"
#include "sql/services/node_services.h"
#include "sql/system/activity.h"
#include "sql/system/cluster_info.h"

namespace quorate::node {

// Where a browser finds the node's HTTP server; empty: it has none.
std::string page_address(const std::string& http, const std::string& rpc);
inline std::string page_address(const range::NodeInfo& node) {
  return page_address(node.http_address, node.address);
}

// Adds the costliest statements and the latest slow ones to a feed.
void add_statements(sql::Activity activity, Json* feed);

class Feed {
 public:
  Feed(KvNode& kv, MessageTap& tap);

  // The node must have started.
  Json read(FeedRequest request);
  // The table locks of the node's sessions, and their waits for advisory locks.
  Json session_locks(const sql::Activity& activity) const;

  pgwire::Sampler sampler;
  sql::NodeServices* services = nullptr;      // null until the node has read the catalog
  const replication::Slots* slots = nullptr;  // likewise
  const sql::JobRunner* jobs = nullptr;       // likewise

 private:
  // Costly to compute, so kept for a few seconds.
  struct RangeFacts {
    runtime::Instant until;
    uint64_t generation = 0, catalog_version = 0, bytes = 0, rows = 0;
    std::string tables, start, end;
  };

  runtime::Task<void> sample_while_watched();
  std::set<RangeId> listed_ranges(const std::vector<sql::MoveRow>& moves);
  void refresh_facts(const std::set<RangeId>& listed);
  Json store();
  Json nodes();
  Json ranges();
  Json locks();
  Json events(uint64_t from);
  Json messages(uint64_t from);
  Json transactions(uint64_t from);

  KvNode& kv_;
  MessageTap& tap_;
  runtime::Executor& executor_;
  runtime::Instant watched_until_;
  bool sampling_ = false;
  std::map<RangeId, RangeFacts> facts_;
  BusiestRanges busiest_;
  uint64_t stored_bytes_ = 0;
  runtime::Instant stored_bytes_until_;
  range::Ring<Json> transactions_;
  runtime::TaskScope scope_;
};

}  // namespace quorate::node
