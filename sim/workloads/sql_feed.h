// Transfers, swaps of unique values, loads and schema changes, beside a subscriber (feed_mirror.h) that
// stops after any message, comes back on any node, confirms late and now and then begins anew
// (safety: slot-position, one-consumer, changes-described).
//
// Its tables are the cluster's at its position. A slot's snapshot has no commit that began after it.
#pragma once

#include "check/sql_workload.h"
#include "pgwire/client/client.h"
#include "sim/workloads/feed_mirror.h"

namespace quorate::sim {

class SqlFeed : public check::SqlWorkload {
 public:
  explicit SqlFeed(runtime::Random random);
  std::string_view name() const override { return "sql-feed"; }

 protected:
  std::vector<std::string> tables() const override;
  std::vector<std::string> definitions() const override;
  std::vector<std::string> table_names() const override { return {"seats", "tickets"}; }
  runtime::Task<void> step(check::SqlClient* client, runtime::Random* random) override;
  runtime::Task<Result<std::string>> judge(check::SqlClient* client) override;

 private:
  class Sale;
  using Link = pgwire::Client;

  std::vector<std::string> draw_writes(runtime::Random* random) const;
  // With events, schema changes or both around those writes.
  std::vector<std::string> draw_transaction(runtime::Random* random);
  runtime::Task<Status> dial(Link* link);
  // One connection. `until`: the position to reach and compare, or 0 for a while.
  runtime::Task<Status> visit(uint64_t until);
  runtime::Task<Status> create_slot(Link* link);
  runtime::Task<Status> start(Link* link);
  runtime::Task<Status> stream(Link* link, uint64_t until);
  runtime::Task<Status> compare(Link* link);
  std::string slot() const { return "feed_" + std::to_string(slots_tried_); }

  runtime::Random random_;  // the subscriber's
  const uint64_t seats_;
  const double schema_chance_, new_slot_chance_;
  int64_t tickets_ = 0, stories_ = 0;
  uint64_t slots_tried_ = 0, slots_made_ = 0;
  std::map<int64_t, uint64_t> slots_before_;  // that were made before a ticket's COMMIT was sent
  std::optional<FeedMirror> mirror_;
  bool visiting_ = false;
};

}  // namespace quorate::sim
