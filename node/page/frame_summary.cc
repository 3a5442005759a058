#include "node/page/frame_summary.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/proto.h"
#include "raft/driver/raft_frame.h"
#include "range/api.h"
#include "range/cluster/relayed_frame.h"
#include "range/keys.h"
#include "range/wire/rpc_methods.h"
#include "runtime/rpc_frames.h"

namespace quorate::node {

using raft::MessageType;
using runtime::Channel;

namespace {

constexpr size_t kAskedMost = 50'000;
constexpr size_t kMessagesTold = 6;

FrameKind kind_of(MessageType type) {
  switch (type) {
    case MessageType::kAppend:
      return FrameKind::kAppend;
    case MessageType::kAppendResp:
    case MessageType::kHeartbeatResp:
      return FrameKind::kAck;
    case MessageType::kHeartbeat:
      return FrameKind::kHeartbeat;
    case MessageType::kPreVote:
    case MessageType::kPreVoteResp:
    case MessageType::kVote:
    case MessageType::kVoteResp:
      return FrameKind::kVote;
    case MessageType::kSnapshot:
      return FrameKind::kSnapshot;
    case MessageType::kTimeoutNow:
      return FrameKind::kHandOver;
    case MessageType::kReadIndex:
    case MessageType::kReadIndexResp:
      return FrameKind::kReadIndex;
    case MessageType::kRelease:
    case MessageType::kReleaseResp:
    case MessageType::kSupportQuery:
      return FrameKind::kSupport;
  }
  return FrameKind::kOther;
}

int weight(FrameKind kind) {
  switch (kind) {
    case FrameKind::kHandOver:
    case FrameKind::kSnapshot:
      return 5;
    case FrameKind::kVote:
      return 4;
    case FrameKind::kSupport:
      return 3;
    case FrameKind::kAppend:
      return 2;
    case FrameKind::kReadIndex:
    case FrameKind::kAck:
      return 1;
    default:
      return 0;
  }
}

std::string tell(const raft::Message& m) {
  std::string out =
      fmt::format("r{} {} term {}", m.range.value, message_type_name(m.type), m.term.value);
  switch (m.type) {
    case MessageType::kAppend:
      if (m.entries.empty())
        return out + fmt::format(", after {}, commit {}", m.index.value, m.commit.value);
      return out + fmt::format(", entries {}..{}, commit {}", m.entries.front().index.value,
                               m.entries.back().index.value, m.commit.value);
    case MessageType::kAppendResp:
      return out + (m.reject ? fmt::format(", refused at {}, has {}", m.index.value, m.hint.value)
                             : fmt::format(", has up to {}", m.index.value));
    case MessageType::kVote:
    case MessageType::kPreVote:
      return out + (m.hand_over ? ", handed over" : "") +
             fmt::format(", log ends {} in term {}", m.index.value, m.log_term.value);
    case MessageType::kVoteResp:
    case MessageType::kPreVoteResp:
      return out + (m.reject ? ", refused" : ", granted");
    case MessageType::kHeartbeat:
      return out + fmt::format(", commit {}", m.commit.value);
    default:
      return out;
  }
}

std::string_view method_name(runtime::RpcMethod method) {
  if (method == range::Method::kSnapshot) return "snapshot chunk";
  if (method == range::Method::kJoin) return "join";
  if (method == range::Method::kInit) return "init";
  if (method == range::Method::kCluster) return "cluster?";
  if (method == range::Method::kLockWaits) return "wait-for graph";
  if (method == range::Method::kOpenTransactions) return "open transactions?";
  if (method == range::Method::kClosable) return "oldest snapshot?";
  if (method == range::Method::kLedChanges) return "changes?";
  if (method == range::Method::kPromise) return "may I serve reads?";
  if (method == range::Method::kReturnPromise) return "stop serving reads";
  if (method == range::Method::kDelegate) return "run statements";
  if (method == range::Method::kDescribe) return "describe range";
  if (method == range::Method::kDescriptor) return "descriptor?";
  if (method == range::Method::kDamaged) return "damaged?";
  if (method == range::Method::kVersionPromise) return "version promise";
  if (method == range::Method::kHistory) return "how far have you seen my log?";
  if (method == range::Method::kSequence) return "sequence values";
  return "request";
}

struct Name {
  std::string_view operator()(const range::GetRequest& r) const {
    return r.lock == range::LockMode::kNone ? "Get" : "Lock";
  }
  std::string_view operator()(const range::ScanRequest&) const { return "Scan"; }
  std::string_view operator()(const range::RefreshRequest&) const { return "Refresh"; }
  std::string_view operator()(const range::CommitRequest& r) const {
    return r.kind == range::CommitKind::kOnePhase ? "Commit" : "Stage";
  }
  std::string_view operator()(const range::EndTxnRequest& r) const {
    return r.commit ? "End: commit" : "End: abort";
  }
  std::string_view operator()(const range::ResolveRequest&) const { return "Resolve"; }
  std::string_view operator()(const range::PushRequest&) const { return "Push"; }
  std::string_view operator()(const range::QueryIntentRequest&) const { return "QueryIntent"; }
  std::string_view operator()(const range::QueryPartRequest&) const { return "QueryPart"; }
  std::string_view operator()(const range::HeartbeatRequest&) const { return "Heartbeat"; }
  std::string_view operator()(const range::LayRunRequest&) const { return "LayRun"; }
  std::string_view operator()(const range::ResolveRunsRequest&) const { return "ResolveRuns"; }
  std::string_view operator()(const range::KeepPendingRequest&) const { return "KeepPending"; }
  std::string_view operator()(const range::ClearRequest&) const { return "Clear"; }
  std::string_view operator()(const range::MergeRequest&) const { return "Merge"; }
  std::string_view operator()(const range::CloseRequest&) const { return "Close"; }
  std::string_view operator()(const range::ChangesRequest&) const { return "Changes"; }
  std::string_view operator()(const range::SplitRequest&) const { return "Split"; }
  std::string_view operator()(const range::TransferLeaseRequest&) const { return "TransferLease"; }
  std::string_view operator()(const range::UnlockRequest&) const { return "Unlock"; }
  std::string_view operator()(const range::GcRequest&) const { return "Collect garbage"; }
};

// Every node polls the catalog.
bool reads_catalog(const range::BatchRequest& batch) {
  if (batch.requests.empty()) return false;
  BytesView key, rest;
  if (const auto* scan = std::get_if<range::ScanRequest>(&batch.requests[0]))
    key = scan->span.start;
  const auto* get = std::get_if<range::GetRequest>(&batch.requests[0]);
  if (get != nullptr && !get->keys.empty()) key = get->keys[0];
  TableId table;
  IndexId index;
  return range::keys::parse_table_key(key, table, index, rest) &&
         table < range::keys::kFirstUserTable;
}

std::string tell_outcome(const range::BatchResponse& response) {
  switch (response.outcome) {
    case range::Outcome::kOk:
      return ": done";
    case range::Outcome::kError:
      return ": " + response.error.to_string();
    case range::Outcome::kNotLeaseholder:
      return response.leaseholder
                 ? fmt::format(": not the leaseholder, node {} is", response.leaseholder.value)
                 : std::string(": not the leaseholder");
    case range::Outcome::kRangeMismatch:
      return ": range mismatch";
    case range::Outcome::kNeedTimestamp:
      return ": needs a later timestamp";
  }
  return {};
}

}  // namespace

std::string_view frame_kind_name(FrameKind kind) {
  static constexpr std::string_view kNames[] = {
      "heartbeat", "append",   "ack",    "vote",    "hand-over", "snapshot", "read index",
      "support",   "liveness", "gossip", "request", "reply",     "other"};
  return kNames[static_cast<size_t>(kind)];
}

FrameSummary FrameReader::read(Channel channel, BytesView payload) {
  switch (channel) {
    case Channel::kRaft:
      return read_raft(payload);
    case Channel::kRpcRequest:
      return read_request(payload);
    case Channel::kRpcReply:
      return read_reply(payload);
    case Channel::kLiveness:
      return {FrameKind::kLiveness, {}, "liveness: support asked for or given"};
    case Channel::kGossip:
      return {FrameKind::kGossip, {}, "gossip: node addresses"};
    case Channel::kRefusal:
      return {FrameKind::kGossip, {}, "refusal of a greeting"};
    case Channel::kRelay:
      if (const auto relayed = range::relayed_frame_in(payload)) {
        FrameSummary summary = read(relayed->channel, relayed->payload);
        summary.text += " (relayed)";
        return summary;
      }
      break;
    case Channel::kPiece:
      break;  // the network joins them
  }
  return {};
}

FrameSummary FrameReader::read_raft(BytesView payload) const {
  raft::RaftFrame frame;
  FrameSummary out;
  if (!proto::decode(payload, frame).ok()) return out;
  if (frame.messages.empty()) return {FrameKind::kLiveness, {}, "log positions, after a restart"};
  int most = -1;
  size_t told = 0;
  for (const raft::Message& m : frame.messages) {
    const FrameKind kind = kind_of(m.type);
    if (weight(kind) > most) {
      most = weight(kind);
      out.kind = kind;
    }
    const auto range = static_cast<uint32_t>(m.range.value);
    if (std::find(out.ranges.begin(), out.ranges.end(), range) == out.ranges.end())
      out.ranges.push_back(range);
    if (told++ >= kMessagesTold) continue;
    if (!out.text.empty()) out.text += "\n";
    out.text += tell(m);
  }
  if (told > kMessagesTold) out.text += fmt::format("\nand {} more", told - kMessagesTold);
  return out;
}

FrameSummary FrameReader::read_request(BytesView payload) {
  runtime::RpcRequestFrame request;
  FrameSummary out{FrameKind::kRequest, {}, ""};
  if (!proto::decode(payload, request).ok()) return out;
  out.text = method_name(request.method);
  range::BatchRequest batch;
  if (request.method == range::Method::kBatch && proto::decode(request.body, batch).ok()) {
    out.ranges.push_back(static_cast<uint32_t>(batch.range.value));
    out.text = fmt::format("r{}", batch.range.value);
    size_t told = 0;
    for (const auto& one : batch.requests) {
      if (told++ == kMessagesTold) break;
      out.text += fmt::format("{} {}", told == 1 ? "" : ",", std::visit(Name(), one));
    }
    if (batch.requests.size() > kMessagesTold) out.text += " …";
    if (reads_catalog(batch)) out.text += " (catalog)";
  }
  if (asked_.size() > kAskedMost) asked_.clear();
  asked_[request.id] = out;
  return out;
}

FrameSummary FrameReader::read_reply(BytesView payload) {
  runtime::RpcReplyFrame reply;
  FrameSummary out{FrameKind::kReply, {}, "answer"};
  if (!proto::decode(payload, reply).ok()) return out;
  if (auto known = asked_.find(reply.id); known != asked_.end()) {
    out.ranges = known->second.ranges;
    out.text = "answer to " + known->second.text;
  }
  range::BatchResponse batch;
  if (!reply.status.ok()) {
    out.text += ": " + reply.status.to_string();
  } else if (!out.ranges.empty() && proto::decode(reply.body, batch).ok()) {
    out.text += tell_outcome(batch);
  }
  return out;
}

}  // namespace quorate::node
