#include "node/access_service.h"

#include <fmt/ranges.h>

#include <sstream>

#include "base/proto.h"
#include "node/node.h"
#include "range/wire/rpc_methods.h"
#include "runtime/sync.h"
#include "sql/catalog/role.h"

namespace quorate::node {

using runtime::Task;

namespace {

constexpr runtime::Duration kAccessPatience = std::chrono::seconds(5);
constexpr runtime::Duration kReloadPoll = std::chrono::seconds(1);

// The request of a member, which is answered by a node that is still starting too.
constexpr std::string_view kAskedByMember = "member";
constexpr std::string_view kMarkHeadline = "This node does not start without --hba.\n";

// In hex digits. Comments, spacing and the numbers of lines do not count.
Bytes rules_digest(const std::vector<sql::HbaRule>& rules) {
  std::string text;
  for (const sql::HbaRule& rule : rules) {
    const sql::HbaRow& row = rule.row;
    text += fmt::format("{} {} {} {} {}", row.type, row.address, row.netmask, row.method,
                        fmt::join(row.options, ","));
    for (const auto* names : {&rule.databases, &rule.users}) {
      text += ';';
      for (const sql::HbaName& name : *names) text += fmt::format("{:?}{}", name.text, name.quoted);
    }
    text += '\n';
  }
  Bytes out;
  for (const char c : sql::scram::sha256(text))
    out += fmt::format("{:02x}", static_cast<uint8_t>(c));
  return out;
}

Status lacks_rules(std::string_view who) {
  return failed_precondition(
             fmt::format("{} with --hba, and without it this node would trust every client", who))
      .with_hint(
          "Start it with --hba and --certs. To turn authentication off, give all nodes a rule with "
          "the method trust.");
}

Status wrong_password() {
  return failed_precondition("--password-file has a password that the cluster does not accept")
      .with_hint(
          "Give this node a copy of a member's file, or no file if the members have none. To "
          "change "
          "the password, use ALTER ROLE.");
}

bool has_stored_password(const sql::CatalogPtr& catalog) {
  return !sql::find_role(*catalog, sql::kPostgresRole)->verifier.empty();
}

// Release 0.4 has neither of the two calls.
bool is_unknown_call(const Status& status) {
  return status.message().starts_with("unknown request type");
}

Task<Result<Admission>> ask_admission(KvNode* node, runtime::PeerId peer, Bytes request) {
  const runtime::Instant deadline = node->env().executor->now() + kAccessPatience;
  auto call = node->rpc().call(peer, range::Method::kAdmission, std::move(request), deadline);
  CO_ASSIGN_OR_RETURN(const Bytes answer, co_await call);
  Admission theirs;
  CO_RETURN_IF_ERROR(proto::decode(answer, theirs));
  co_return theirs;
}

}  // namespace

AccessService::AccessService(KvNode& node, const NodeOptions& options)
    : node_(node), options_(options), inbox_(*node.env().executor) {
  node.rpc().handle(range::Method::kAdmission,
                    [this](runtime::PeerId, Bytes r) { return on_admission(std::move(r)); });
  node.rpc().handle(range::Method::kReloadAccess,
                    [this](runtime::PeerId, Bytes) { return on_reload(); });
}

// --- this node's own rules and password ---

void AccessService::note_rules() {
  if (!options_.auth.rules) return;
  const auto rules = options_.auth.rules();
  if (std::exchange(noted_rules_, rules) == rules) return;
  const Bytes before = std::exchange(own_.rules, rules_digest(*rules));
  if (!before.empty() && before != own_.rules)
    own_.rules_since = std::max(node_.env().clock->wall_micros(), own_.rules_since + 1);
}

Task<Status> AccessService::write_mark() {
  // A demo has no --hba, and may run on one directory with and without --secure.
  if (!options_.auth.rules || options_.demo != nullptr) co_return Status();
  note_rules();
  const std::string file = kRulesMarkFile;
  const Bytes text =
      fmt::format("{}{} {} {}\n", kMarkHeadline, own_.rules, own_.rules_since, own_.first_verifier);
  if (std::exchange(mark_, text) == text) co_return Status();
  const Status written = co_await node_.env().disk->write_file(file, text);
  if (!written.ok()) mark_.clear();
  co_return written;
}

Task<Status> AccessService::check_directory() {
  const std::string file = kRulesMarkFile;
  const Result<Bytes> mark = co_await node_.env().disk->read_file(file);
  if (!mark.ok() && mark.status().code() != StatusCode::kNotFound) co_return mark.status();
  if (mark.ok() && !options_.auth.rules) co_return lacks_rules("the data directory has run");
  if (mark.ok()) mark_ = *mark;
  std::istringstream fields(mark_.substr(std::min(kMarkHeadline.size(), mark_.size())));
  fields >> own_.rules >> own_.rules_since >> own_.first_verifier;
  has_new_password_ = !own_.rules.empty() && !has_password_of(own_);
  if (own_.first_verifier.empty() || !has_password_of(own_))
    own_.first_verifier = options_.auth.first_verifier;
  note_rules();
  co_return Status();
}

// --- comparing them with those of other nodes ---

bool AccessService::has_password_of(const Admission& theirs) const {
  return options_.is_first_password ? options_.is_first_password(theirs.first_verifier)
                                    : theirs.first_verifier.empty();
}

Status AccessService::compare(const Admission& theirs) const {
  if (theirs.rules.empty()) return {};
  if (!options_.auth.rules) return lacks_rules("the cluster runs");
  if (theirs.rules != own_.rules) {
    return failed_precondition("the rules of --hba differ from those of the cluster")
        .with_hint(
            "Give a new node a copy of a member's file. If that file has been edited, call "
            "pg_reload_conf() first.");
  }
  if (theirs.password_is_stored || has_password_of(theirs)) return {};
  if (options_.is_first_password) return wrong_password();
  return failed_precondition("the cluster runs with --password-file, which this node lacks")
      .with_hint(
          "Give a new node a copy of a member's file, or set the password with ALTER ROLE first.");
}

Task<Status> AccessService::check_against(runtime::PeerId member) {
  auto asking = ask_admission(&node_, member, Bytes());
  const Result<Admission> theirs = co_await asking;
  if (!theirs.ok()) {
    if (!is_unknown_call(theirs.status())) co_return theirs.status();
    if (options_.auth.rules || !options_.auth.has_tls) co_return Status();
    co_return unavailable("its release cannot tell its rules, so a joining node needs --hba");
  }
  note_rules();
  const Status verdict = compare(*theirs);
  if (!verdict.ok())
    co_return verdict.with_context("cannot join " + node_.env().network->address(member));
  own_.rules_since = theirs->rules_since;
  has_new_password_ = false;
  co_return Status();
}

// Those that answer.
Task<std::vector<Admission>> AccessService::ask_peers() {
  std::vector<Task<Result<Admission>>> asks;
  for (const auto& [id, info] : node_.cluster().nodes()) {
    if (id != node_.id() && node_.cluster().alive(id))
      asks.push_back(ask_admission(&node_, node_.cluster().peer(id), Bytes(kAskedByMember)));
  }
  const std::vector<Result<Admission>> answers =
      co_await runtime::when_all(*node_.env().executor, std::move(asks));
  std::vector<Admission> out;
  for (const Result<Admission>& theirs : answers)
    if (theirs.ok()) out.push_back(*theirs);
  co_return out;
}

// In a rolling change, a node either has newer rules than its peers, or shares the old ones with one.
Status AccessService::check_rules(std::span<const Admission> peers) const {
  const auto differs = [this](const Admission& peer) { return peer.rules != own_.rules; };
  const auto is_ahead = [&](const Admission& peer) {
    return !peer.rules.empty() && differs(peer) &&
           (own_.rules.empty() || peer.rules_since > own_.rules_since);
  };
  if (std::ranges::none_of(peers, differs)) return {};
  if (!std::ranges::all_of(peers, is_ahead)) {
    node_.env().log.warning("the rules of --hba differ from those of another node");
    return {};
  }
  if (own_.rules.empty()) return lacks_rules("the cluster runs");
  return failed_precondition("the rules of --hba are out of date: all other nodes have newer ones")
      .with_hint("Give this node a copy of a member's file.");
}

// Between two nodes, the one whose file has changed is wrong. A node without a file lets nobody in.
Status AccessService::check_password(std::span<const Admission> peers) const {
  if (!options_.is_first_password) return {};
  size_t with_rules = 0, with_another = 0;
  for (const Admission& peer : peers) {
    if (has_password_of(peer)) return {};
    with_rules += !peer.rules.empty();
    with_another += !peer.first_verifier.empty();
  }
  if (with_another > 1 || (has_new_password_ && with_rules > 0)) return wrong_password();
  if (with_another > 0)
    node_.env().log.warning("the password of --password-file differs from that of another node");
  return {};
}

Task<Status> AccessService::check_membership(const sql::CatalogManager* catalog) {
  // Without certificates here, no peer has any, and so none has --hba unless it is --insecure.
  if (!options_.auth.rules && !options_.auth.has_tls) co_return Status();
  const std::vector<Admission> peers = co_await ask_peers();
  note_rules();
  CO_RETURN_IF_ERROR(check_rules(peers));
  if (!has_stored_password(catalog->last_known())) CO_RETURN_IF_ERROR(check_password(peers));
  co_return co_await write_mark();
}

Task<Result<Bytes>> AccessService::on_admission(Bytes request) {
  if (node_.id() == NodeId())
    co_return unavailable("the cluster is not initialized: run `quorate init` on one node");
  note_rules();
  Admission answer = own_;
  if (request == kAskedByMember || answer.rules.empty()) co_return proto::encode(answer);
  if (catalog_ == nullptr) co_return unavailable("this node is starting");
  answer.password_is_stored = has_stored_password(catalog_->last_known());
  if (!answer.password_is_stored && answer.first_verifier.empty()) {
    // This node may have restarted without the cluster's file.
    const std::vector<Admission> peers = co_await ask_peers();
    for (const Admission& peer : peers)
      if (!peer.first_verifier.empty()) answer.first_verifier = peer.first_verifier;
  }
  co_return proto::encode(answer);
}

// --- reloading ---

void AccessService::start(runtime::TaskScope* scope, const sql::CatalogManager& catalog,
                          const sql::ServerDefaults& defaults) {
  catalog_ = &catalog;
  defaults_ = &defaults;
  if (options_.auth.reload) scope->spawn(follow_reloads());
}

Status AccessService::reload_here() {
  if (defaults_ != nullptr) reloaded_at_ = defaults_->reloaded_at();
  return options_.auth.reload ? options_.auth.reload() : Status();
}

Task<Result<Bytes>> AccessService::on_reload() {
  const Status reloaded = reload_here();
  note_rules();
  if (!reloaded.ok()) co_return reloaded;
  co_return own_.rules;
}

Task<Status> AccessService::reload_on(NodeId id, runtime::CancelToken token) {
  Result<Bytes> answer = unavailable("its address is unknown");
  if (id == node_.id()) {
    answer = co_await on_reload();
  } else if (const runtime::PeerId peer = node_.cluster().peer(id); peer != 0) {
    const runtime::Instant deadline = node_.env().executor->now() + kAccessPatience;
    auto call = node_.rpc().call(peer, range::Method::kReloadAccess, Bytes(), deadline, token);
    answer = co_await call;
  }
  if (answer.ok() && *answer != own_.rules)
    node_.env().log.warning("the rules of --hba differ from those of node {}", id.value);
  if (answer.ok() || token.cancelled()) co_return token.status();
  const std::string what =
      fmt::format("node {} has not reloaded its rules and certificates", id.value);
  if (answer.status().sqlstate() == sqlstate::kConfigFileError)
    co_return answer.status().with_context(what);
  if (is_unknown_call(answer.status()))
    co_return unavailable(what + ": it runs an earlier release").with_hint("Send it SIGHUP.");
  co_return unavailable(what + ": " + answer.status().message())
      .with_hint(fmt::format("It reloads them when it is back. If it is gone for good, run "
                             "`quorate node remove {}`.",
                             id.value));
}

Task<Status> AccessService::reload_all(runtime::CancelToken token) {
  const range::Cluster& cluster = node_.cluster();
  std::set<NodeId> members;
  for (const auto& [id, info] : cluster.nodes())
    if (info.incarnation != 0) members.insert(id);
  for (const range::Identity::Home& home : cluster.identity().homes) members.insert(home.node);
  // This node comes first, so that the others' new rules are compared with its new ones.
  const Status here = co_await reload_on(node_.id(), token);
  std::vector<Task<Status>> reloads;
  for (const NodeId id : members)
    if (id != node_.id() && !cluster.displaced(id)) reloads.push_back(reload_on(id, token));
  const std::vector<Status> outcomes =
      co_await runtime::when_all(*node_.env().executor, std::move(reloads));
  CO_RETURN_IF_ERROR(here);
  for (const Status& outcome : outcomes) CO_RETURN_IF_ERROR(outcome);
  co_return Status();
}

Task<Status> AccessService::reload_everywhere(runtime::Executor& from, runtime::CancelToken token) {
  if (&from == node_.env().executor) return reload_all(std::move(token));
  return inbox_.call(from, std::move(token),
                     [this](runtime::CancelToken t) { return reload_all(std::move(t)); });
}

// The row of ALTER SYSTEM has the time of the last reload, and every node reads it now and then.
Task<void> AccessService::follow_reloads() {
  for (;;) {
    const Status slept = co_await runtime::sleep_for(*node_.env().executor, kReloadPoll);
    if (!slept.ok()) co_return;
    // After any reload, also by SIGHUP. A failure is tried again.
    (void)co_await write_mark();
    if (defaults_->reloaded_at() == reloaded_at_) continue;
    if (const Status reloaded = reload_here(); !reloaded.ok())
      node_.env().log.error("rules and certificates not reloaded: {}", reloaded.message());
  }
}

}  // namespace quorate::node
