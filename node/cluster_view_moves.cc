// quorate.moves, and the moves that SQL asks for.
#include <fmt/format.h>

#include "node/cluster_view.h"
#include "range/allocator/calls.h"
#include "range/store/call_node.h"
#include "range/wire/rpc_methods.h"

namespace quorate::node {
namespace {

using range::MoveRecord;
using range::placement::Order;

constexpr auto kMovePoll = std::chrono::milliseconds(100);
constexpr auto kDescribePatience = std::chrono::seconds(2);
// For the allocator to take a move, and for a range that does not answer.
constexpr auto kMoveStartPatience = std::chrono::seconds(10);

std::string kind_of(const Order& order) {
  if (order.kind == Order::Kind::kTransferLease) return "transfer lease";
  if (order.kind == Order::Kind::kSplit) return "split";
  if (order.kind == Order::Kind::kMerge) return "merge";
  if (order.kind == Order::Kind::kAddNonVoter) return "add read replica";
  if (order.kind == Order::Kind::kRemove) return "remove replica";
  return order.from ? "move replica" : "add replica";
}

sql::MoveRow row_of(const MoveRecord& move) {
  constexpr const char* kStates[] = {"running", "done", "canceled", "failed"};
  const Order& order = move.order;
  const bool copies = order.kind == Order::Kind::kAddLearner || order.kind == Order::Kind::kPromote;
  const bool copied = copies && move.state == MoveRecord::State::kDone;
  return {.range_id = order.range.value,
          .kind = kind_of(order),
          .from_node = order.from.value,
          .to_node = order.to.value,
          .state = kStates[static_cast<size_t>(move.state)],
          .size_bytes = move.bytes,
          // A snapshot also holds old versions.
          .copied_bytes = copied ? move.bytes : std::min(move.sent_bytes, move.bytes),
          .reason = order.reason,
          .detail = move.detail,
          .started_at = to_postgres_time(move.began_micros),
          .finished_at = move.ended_micros == 0 ? 0 : to_postgres_time(move.ended_micros)};
}

}  // namespace

std::vector<sql::MoveRow> ClusterView::own_moves(KvNode& node) {
  std::vector<sql::MoveRow> rows;
  if (!node.started()) return rows;  // it is finishing a migration
  for (const MoveRecord& move : node.upkeep().orders().moves()) rows.push_back(row_of(move));
  return rows;
}

runtime::Task<Result<std::vector<sql::MoveRow>>> ClusterView::moves() {
  std::vector<sql::MoveRow> rows;
  CO_ASSIGN_OR_RETURN(const std::vector<Bytes> answers,
                      co_await ask_all_live(range::Method::kMoves));
  for (const Bytes& answer : answers) {
    std::vector<sql::MoveRow> part;
    if (proto::decode(answer, part).ok()) rows.insert(rows.end(), part.begin(), part.end());
  }
  std::ranges::stable_sort(rows, {}, &sql::MoveRow::started_at);
  co_return std::move(rows);
}

runtime::Task<Result<range::RangeDescriptor>> ClusterView::newest_descriptor(uint64_t range) {
  range::RangeDescriptor descriptor;
  for (const range::RangeStatus& s : co_await statuses()) {
    if (s.descriptor.id.value == range && s.descriptor.generation >= descriptor.generation)
      descriptor = s.descriptor;
  }
  if (!descriptor.id)
    co_return invalid_argument("range " + std::to_string(range) + " does not exist");
  co_return descriptor;
}

runtime::Task<Status> ClusterView::transfer_lease(uint64_t range, uint64_t node) {
  CO_ASSIGN_OR_RETURN(const range::RangeDescriptor descriptor, co_await newest_descriptor(range));
  node_.router().learn(descriptor);
  range::BatchRequest batch =
      batch_to(node_, descriptor, range::TransferLeaseRequest{NodeId(node)});
  range::BatchResponse response = co_await node_.router().send(std::move(batch), {});
  if (response.outcome == range::Outcome::kError) co_return response.error;
  if (response.outcome != range::Outcome::kOk)
    co_return unavailable("the range has changed; try again");
  // Without an allocator there is nobody to tell.
  const range::AllocatorRequest hold{range::AllocatorCommand::kHold, {}, descriptor.id};
  (void)co_await range::ask_allocator(&node_.store(), hold);
  co_return Status();
}

// The newest that these nodes have. One in a joint change gives none.
runtime::Task<Result<range::RangeDescriptor>> ClusterView::describe(RangeId range,
                                                                    std::vector<NodeId> nodes) {
  range::RangeDescriptor newest;
  for (const NodeId node : nodes) {
    if (!node_.cluster().alive(node)) continue;
    runtime::Task<Result<Bytes>> call = range::call_node(
        &node_.store(), node, range::Method::kDescribe, proto::encode(range), kDescribePatience);
    const Result<Bytes> answer = co_await call;
    range::RangeDescriptor theirs;
    if (answer.ok() && proto::decode(*answer, theirs).ok() && theirs.generation > newest.generation)
      newest = std::move(theirs);
  }
  if (!newest.id) co_return unavailable("range " + range.to_string() + " does not answer");
  co_return newest;
}

runtime::Task<Status> ClusterView::move_replica(uint64_t range, uint64_t from, uint64_t to) {
  runtime::Executor& executor = *node_.env().executor;
  const range::AllocatorRequest request{
      range::AllocatorCommand::kMove, {NodeId(from), NodeId(to)}, RangeId(range)};
  range::RangeDescriptor before;
  runtime::Instant deadline = executor.now() + kMoveStartPatience;
  for (;;) {
    CO_ASSIGN_OR_RETURN(before, co_await newest_descriptor(range));
    const Result<range::AllocatorAnswer> begun =
        co_await range::ask_allocator(&node_.store(), request);
    if (begun.ok()) break;
    if (begun.status().code() != StatusCode::kUnavailable || executor.now() >= deadline)
      co_return begun.status();
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor, kMovePoll));
  }
  std::vector<NodeId> nodes{NodeId(to)};
  for (const range::ReplicaDescriptor& r : before.replicas) nodes.push_back(r.node);
  for (deadline = executor.now() + kMoveStartPatience;;) {
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(executor, kMovePoll));
    const Result<range::RangeDescriptor> now = co_await describe(request.range, nodes);
    const range::ReplicaDescriptor* added =
        now.ok() ? range::replica_on(*now, NodeId(to)) : nullptr;
    if (added != nullptr && added->role == range::ReplicaRole::kLearner) {
      deadline = executor.now() + kMoveStartPatience;
    } else if (added != nullptr && range::replica_on(*now, NodeId(from)) == nullptr) {
      co_return Status();
    } else if (executor.now() >= deadline) {
      CO_RETURN_IF_ERROR(now.status());
      co_return failed_precondition(fmt::format("the replica of range {} has not moved", range))
          .with_hint("quorate.moves tells why.");
    }
  }
}

}  // namespace quorate::node
