#include "backup/probe.h"

#include "base/proto_codec.h"
#include "range/wire/rpc_methods.h"
#include "runtime/contain.h"

namespace quorate {
QUORATE_MESSAGE(backup::Probe);
QUORATE_MESSAGE(backup::ProbeAnswer);
}  // namespace quorate

namespace quorate::backup {
namespace {

constexpr runtime::Duration kProbePatience = std::chrono::seconds(3);

runtime::Task<Status> look_for_probe(const Context* context, Probe probe) {
  CO_ASSIGN_OR_RETURN(const auto store, context->open(probe.url));
  const runtime::CancelToken never;
  const Result<Bytes> found = co_await store->get(probe.name, 0, 1, never);
  co_return found.status();
}

runtime::Task<Result<Bytes>> answer_probe(const Context* context, Bytes request) {
  Probe probe;
  CO_RETURN_IF_ERROR(proto::decode(request, probe));
  const Status seen = co_await look_for_probe(context, probe);
  ProbeAnswer answer;
  if (!seen.ok()) answer.problem = seen.message();
  co_return proto::encode(answer);
}

runtime::Task<Status> send_probe(const Context* context, NodeId node, Probe probe,
                                 runtime::CancelToken cancel) {
  auto call = context->rpc.call(context->cluster.peer(node), range::Method::kBackupProbe,
                                proto::encode(probe), context->env.executor->now() + kProbePatience,
                                cancel);
  const Result<Bytes> reply = co_await call;
  if (!reply.ok()) co_return cancel.status();
  ProbeAnswer answer;
  CO_RETURN_IF_ERROR(proto::decode(*reply, answer));
  if (answer.problem.empty()) co_return Status();
  co_return failed_precondition(fmt::format("nodes {} and {} do not share the folder \"{}\"",
                                            context->cluster.self().value, node.value, probe.url))
      .with_detail(fmt::format("Node {} answers: {}.", node.value, answer.problem))
      .with_hint("Give all nodes one shared directory as --backup-dir, or use an s3:// URL.");
}

}  // namespace

void serve_probes(const Context* context) {
  context->rpc.handle(range::Method::kBackupProbe, [context](runtime::PeerId, Bytes request) {
    return runtime::contained(&context->env, "a probe", answer_probe(context, std::move(request)));
  });
}

runtime::Task<Status> check_shared(const Context* context, objects::Store* store,
                                   runtime::CancelToken cancel) {
  if (!store->url().starts_with("file:")) co_return Status();
  const Probe probe{store->url(), "probe-" + new_layer_id(context->env)};
  const range::Cluster& cluster = context->cluster;
  std::vector<runtime::Task<Status>> asks;
  for (const auto& [id, node] : cluster.nodes()) {
    if (id != cluster.self() && !node.witness && cluster.alive(id) && !cluster.displaced(id))
      asks.push_back(
          runtime::contained(&context->env, "a probe", send_probe(context, id, probe, cancel)));
  }
  if (asks.empty()) co_return Status();
  CO_RETURN_IF_ERROR(co_await store->create(probe.name, probe.name, cancel));
  const auto answers = co_await runtime::when_all(*context->env.executor, std::move(asks));
  const runtime::CancelToken never;
  CO_RETURN_IF_ERROR(co_await store->remove(probe.name, never));
  for (const Status& answer : answers) CO_RETURN_IF_ERROR(answer);
  co_return Status();
}

}  // namespace quorate::backup
