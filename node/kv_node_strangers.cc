// Keeps a node from serving a cluster of its own where a member of another one belongs
// (safety: one-cluster; docs/decisions/0119-claimed-addresses.md).
//
// A node with peers needs them for a quorum, so it cannot serve by mistake. A node that is alone in
// its cluster can. Therefore only such a node waits for --join's answer, and gives way to a claim.
#include "node/kv_node.h"
#include "runtime/sync.h"

namespace quorate::node {
namespace {

// It keeps a supervisor's restarts from serving until the claim has come again.
constexpr const char* kClaimFile = "claimed";

Status claimed_error(const std::string& claim) {
  return failed_precondition(claim).with_hint(fmt::format(
      "To rejoin that cluster, start with an empty data directory and --join instead of --single. "
      "To keep this one, give it another --rpc address or run `quorate node remove` in that "
      "cluster, and then delete the file \"{}\" in the data directory.",
      kClaimFile));
}

}  // namespace

bool KvNode::is_alone() const {
  const auto is_gone = [this](NodeId node) { return node == id() || version_.removed(node); };
  return std::ranges::all_of(cluster_->identity().homes, is_gone, &range::Identity::Home::node) &&
         std::ranges::all_of(cluster_->nodes(), [&](const auto& n) { return is_gone(n.first); });
}

NodeId KvNode::member_at(const std::string& address) const {
  if (cluster_ == nullptr) return {};
  for (const range::Identity::Home& home : cluster_->identity().homes) {
    if (home.address == address && !cluster_->displaced(home.node)) return home.node;
  }
  return {};
}

runtime::Task<Status> KvNode::check_unclaimed() {
  const std::string file = kClaimFile;
  const Result<Bytes> claim = co_await env_.disk->read_file(file);
  if (claim.ok()) co_return claimed_error(*claim);
  co_return claim.status().code() == StatusCode::kNotFound ? Status() : claim.status();
}

runtime::Task<Status> KvNode::confirm_cluster(bool founded, runtime::CancelToken token) {
  scope_.spawn(yield_to_claim());
  if (founded) {
    if (!options_.single || options_.claim_wait == runtime::Duration(0)) co_return Status();
    co_return co_await runtime::sleep_for(*env_.executor, options_.claim_wait, token);
  }
  const auto is_other = [this](const std::string& address) { return address != options_.address; };
  if (std::ranges::none_of(options_.join, is_other)) co_return Status();
  if (is_alone()) CO_RETURN_IF_ERROR(co_await membership_.confirm(options_.join, options_.address));
  scope_.spawn(keep_confirming());
  co_return Status();
}

// The nodes of --join may be down at first.
runtime::Task<void> KvNode::keep_confirming() {
  constexpr runtime::Duration kPause = std::chrono::milliseconds(250);
  for (;;) {
    const Status same = co_await membership_.confirm(options_.join, options_.address);
    if (same.code() == StatusCode::kFailedPrecondition) report_failure(same);
    if (!same.ok() || !is_alone()) co_return;
    const Status slept = co_await runtime::sleep_for(*env_.executor, kPause);
    if (!slept.ok()) co_return;
  }
}

runtime::Task<void> KvNode::yield_to_claim() {
  const Result<range::NodeVersion::Claim> claim = co_await version_.claim();
  if (!claim.ok() || !is_alone()) co_return;
  const std::string file = kClaimFile;
  const Bytes text =
      fmt::format("the address {} belongs to node {} of another cluster, says the node at {}",
                  options_.address, claim->member.value, claim->by);
  const Status saved = co_await env_.disk->write_file(file, text);
  if (!saved.ok()) env_.log.warning("could not write {}: {}", file, saved.message());
  report_failure(claimed_error(text));
}

}  // namespace quorate::node
