#include "node/access_service.h"

#include <fmt/ranges.h>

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

// Comments, spacing and the numbers of lines do not count.
Bytes rules_digest(const sql::AuthConfig& auth) {
  if (!auth.rules) return {};
  std::string text;
  const auto rules = auth.rules();
  for (const sql::HbaRule& rule : *rules) {
    const sql::HbaRow& row = rule.row;
    text += fmt::format("{} {} {} {} {}", row.type, row.address, row.netmask, row.method,
                        fmt::join(row.options, ","));
    for (const auto* names : {&rule.databases, &rule.users}) {
      text += ';';
      for (const sql::HbaName& name : *names) text += fmt::format("{:?}{}", name.text, name.quoted);
    }
    text += '\n';
  }
  return sql::scram::sha256(text);
}

Status lacks_rules(std::string_view who) {
  return failed_precondition(
             fmt::format("{} with --hba, and without it this node would trust every client", who))
      .with_hint(
          "Start it with --hba and --certs. To turn authentication off, give all nodes a rule with "
          "the method trust.");
}

// Release 0.4 has neither of the two calls.
bool is_unknown_call(const Status& status) {
  return status.message().starts_with("unknown request type");
}

Task<Result<Admission>> ask_admission(KvNode* node, runtime::PeerId peer) {
  const runtime::Instant deadline = node->env().executor->now() + kAccessPatience;
  auto call = node->rpc().call(peer, range::Method::kAdmission, Bytes(), deadline);
  CO_ASSIGN_OR_RETURN(const Bytes answer, co_await call);
  Admission theirs;
  CO_RETURN_IF_ERROR(proto::decode(answer, theirs));
  co_return theirs;
}

}  // namespace

AccessService::AccessService(KvNode& node, const NodeOptions& options)
    : node_(node), options_(options), inbox_(*node.env().executor) {
  node.rpc().handle(range::Method::kAdmission,
                    [this](runtime::PeerId, Bytes) { return on_admission(); });
  node.rpc().handle(range::Method::kReloadAccess,
                    [this](runtime::PeerId, Bytes) { return on_reload(); });
}

Task<Status> AccessService::check_directory() {
  const std::string file = kRulesMarkFile;
  const Result<Bytes> mark = co_await node_.env().disk->read_file(file);
  if (mark.status().code() != StatusCode::kNotFound) {
    if (options_.auth.rules) co_return Status();
    co_return mark.ok() ? lacks_rules("the data directory has run") : mark.status();
  }
  // A demo has no --hba, and may run on one directory with and without --secure.
  if (!options_.auth.rules || options_.demo != nullptr) co_return Status();
  const Bytes text = "This node does not start without --hba.\n";
  co_return co_await node_.env().disk->write_file(file, text);
}

Status AccessService::compare(const Admission& theirs) const {
  if (theirs.rules.empty()) return {};
  if (!options_.auth.rules) return lacks_rules("the cluster runs");
  if (theirs.rules != rules_digest(options_.auth)) {
    return failed_precondition("the rules of --hba differ from those of the cluster")
        .with_hint(
            "Give a new node a copy of a member's file. If that file has been edited, call "
            "pg_reload_conf() first.");
  }
  if (theirs.password_is_stored || !options_.is_first_password ||
      options_.is_first_password(theirs.first_verifier))
    return {};
  return failed_precondition("--password-file has a password that the cluster does not accept")
      .with_hint(
          "Give a new node a copy of a member's file, or set the password with ALTER ROLE first.");
}

Task<Status> AccessService::check_against(runtime::PeerId member) {
  const Result<Admission> theirs = co_await ask_admission(&node_, member);
  if (!theirs.ok()) {
    if (!is_unknown_call(theirs.status())) co_return theirs.status();
    if (options_.auth.rules || !options_.auth.has_tls) co_return Status();
    co_return unavailable("its release cannot tell its rules, so a joining node needs --hba");
  }
  const Status verdict = compare(*theirs);
  if (verdict.ok()) co_return verdict;
  co_return verdict.with_context("cannot join " + node_.env().network->address(member));
}

// For a node that was away when its cluster began to use --hba. That needs certificates on all nodes.
Task<Status> AccessService::check_membership() {
  if (options_.auth.rules || !options_.auth.has_tls) co_return Status();
  std::vector<Task<Result<Admission>>> asks;
  for (const auto& [id, info] : node_.cluster().nodes()) {
    if (id != node_.id() && node_.cluster().alive(id))
      asks.push_back(ask_admission(&node_, node_.cluster().peer(id)));
  }
  const std::vector<Result<Admission>> answers =
      co_await runtime::when_all(*node_.env().executor, std::move(asks));
  Status verdict;
  for (const Result<Admission>& theirs : answers) {
    if (!theirs.ok()) continue;
    if (theirs->rules.empty()) co_return Status();
    verdict = lacks_rules("the cluster runs");
  }
  co_return verdict;
}

Task<Result<Bytes>> AccessService::on_admission() {
  if (node_.id() == NodeId())
    co_return unavailable("the cluster is not initialized: run `quorate init` on one node");
  Admission own{.rules = rules_digest(options_.auth),
                .first_verifier = options_.auth.first_verifier};
  if (const sql::CatalogPtr known = catalog_ != nullptr ? catalog_->last_known() : nullptr)
    own.password_is_stored = !sql::find_role(*known, sql::kPostgresRole)->verifier.empty();
  else if (!own.rules.empty())
    co_return unavailable("this node is starting");
  co_return proto::encode(own);
}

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
  if (!reloaded.ok()) co_return reloaded;
  co_return Bytes();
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
    if (info.incarnation != 0 || id == node_.id()) members.insert(id);
  for (const range::Identity::Home& home : cluster.identity().homes) members.insert(home.node);
  std::vector<Task<Status>> reloads;
  for (const NodeId id : members)
    if (id == node_.id() || !cluster.displaced(id)) reloads.push_back(reload_on(id, token));
  const std::vector<Status> outcomes =
      co_await runtime::when_all(*node_.env().executor, std::move(reloads));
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
    if (defaults_->reloaded_at() == reloaded_at_) continue;
    if (const Status reloaded = reload_here(); !reloaded.ok())
      node_.env().log.error("rules and certificates not reloaded: {}", reloaded.message());
  }
}

}  // namespace quorate::node
