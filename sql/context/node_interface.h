// All that SQL asks of the node around it, apart from transactions.
//
// This class answers as where there is no node, in tests of a session alone. node/sql_interface.h
// has the real answers. Each reactor has its own, and calls only that.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "runtime/cancel.h"
#include "runtime/task.h"
#include "sql/catalog/descriptor.h"

namespace quorate::sql {

class Backups;            // sql/context/backups.h
class ClusterActivity;    // sql/system/activity.h
class ClusterInfo;        // sql/system/cluster_info.h
class ConsensusInfo;      // sql/monitor/consensus_info.h
class DemoControl;        // sql/system/demo_control.h
class Feeds;              // sql/context/feeds.h
struct PublisherAnswer;   // sql/context/publishers.h
struct PublisherRequest;  // likewise
struct StoredJob;         // sql/jobs/job_table.h

class NodeInterface {
 public:
  virtual ~NodeInterface() = default;

  // --- by subject; null where there is none ---
  virtual ClusterInfo* cluster() { return nullptr; }
  virtual ClusterActivity* activity() { return nullptr; }
  virtual ConsensusInfo* consensus() { return nullptr; }
  virtual DemoControl* demo() { return nullptr; }
  virtual Feeds* feeds() { return nullptr; }
  virtual Backups* backups() { return nullptr; }

  // --- jobs ---
  // As JobRunner::wait(), for at most `limit`.
  virtual runtime::Task<Result<StoredJob>> await_job(uint64_t id, runtime::Duration limit,
                                                     runtime::CancelToken cancel);
  // After a commit that has created one.
  virtual runtime::Task<Status> wake_jobs();
  virtual runtime::Task<Result<PublisherAnswer>> ask_publisher(const PublisherRequest* request,
                                                               runtime::CancelToken cancel);

  // --- storage ---
  // An estimate, for the planner.
  virtual double table_rows(const TableDescriptor&) { return 1000; }
  // Whether the last one counted all of the table's ranges. It knows only those on this node.
  virtual bool counted_whole(const TableDescriptor&) { return true; }
  // An estimate of the bytes under an index_prefix(). None: this node can't tell at once.
  virtual std::optional<uint64_t> local_bytes(BytesView /*prefix*/) { return std::nullopt; }
  // The sum for several, wherever they are stored.
  virtual runtime::Task<Result<uint64_t>> index_bytes(std::vector<Bytes> /*prefixes*/,
                                                      runtime::CancelToken) {
    co_return uint64_t{0};
  }
  // Ranges begin at these keys when it returns. After a cancel, some of them may.
  virtual runtime::Task<Status> split_at(std::vector<Bytes> /*keys*/, runtime::CancelToken) {
    co_return unimplemented("SPLIT AT on this server");
  }
  // Ranges that begin at these keys, or anywhere in `all`, may merge from now on.
  virtual runtime::Task<Status> unsplit(std::vector<Bytes> /*keys*/, KeySpan /*all*/,
                                        runtime::CancelToken) {
    co_return unimplemented("UNSPLIT on this server");
  }

  // --- sessions ---
  // The messages are those of sql/session/delegate_messages.h. Empty: the node was not asked.
  virtual runtime::Task<Result<Bytes>> delegate(NodeId, Bytes /*request*/, runtime::CancelToken) {
    co_return Bytes();
  }
  // Has every node read its rules and certificates again. An error names one that has not.
  virtual runtime::Task<Status> reload_access(runtime::CancelToken) { co_return Status(); }
  // Cancels or terminates one that is on another reactor of this node, soon.
  virtual void stop_session(int32_t /*pid*/, bool /*terminates*/) {}
  virtual bool writes_spans() const { return false; }
  virtual void write_span(std::string /*json*/) {}
};

}  // namespace quorate::sql
