#include "node/catalog_service.h"

#include "base/proto.h"
#include "node/catalog_notice.h"
#include "range/wire/rpc_methods.h"

namespace quorate::node {
namespace {

constexpr runtime::Duration kNoticeTimeout = std::chrono::seconds(2);

runtime::Task<Status> send_notice(KvNode* node, NodeId to, uint64_t version) {
  const runtime::PeerId peer = node->cluster().peer(to);
  if (peer == 0) co_return unavailable("the node's address is not known");
  const CatalogNotice notice{version};
  auto call = node->rpc().call(peer, range::Method::kCatalog, proto::encode(notice),
                               node->env().executor->now() + kNoticeTimeout);
  const Result<Bytes> answer = co_await call;
  co_return answer.status();
}

runtime::Task<Result<Bytes>> on_notice(sql::CatalogManager* catalog, Bytes request) {
  CatalogNotice notice;
  CO_RETURN_IF_ERROR(proto::decode(request, notice));
  CO_RETURN_IF_ERROR(co_await catalog->follow(notice.version));
  co_return Bytes();
}

runtime::Task<Result<sql::locks::Answer>> ask_about_claims(KvNode* node, NodeId to,
                                                           uint64_t sequence) {
  const runtime::PeerId peer = node->cluster().peer(to);
  if (peer == 0) co_return unavailable("the node's address is not known");
  const ClaimsQuestion question{sequence};
  auto call = node->rpc().call(peer, range::Method::kClaims, proto::encode(question),
                               node->env().executor->now() + kNoticeTimeout);
  CO_ASSIGN_OR_RETURN(const Bytes reply, co_await call);
  sql::locks::Answer answer;
  CO_RETURN_IF_ERROR(proto::decode(reply, answer));
  co_return std::move(answer);
}

runtime::Task<Result<Bytes>> on_claims_question(sql::CatalogManager* catalog, Bytes request) {
  ClaimsQuestion question;
  CO_RETURN_IF_ERROR(proto::decode(request, question));
  auto asking = catalog->node_locks().ask(*catalog->client().env().executor, catalog->node(),
                                          question.sequence);
  CO_ASSIGN_OR_RETURN(const sql::locks::Answer answer, co_await asking);
  co_return proto::encode(answer);
}

// About 100 reads a second in all, but at least one of each node.
size_t polls_a_read(const range::Cluster& cluster) {
  if (cluster.misses_a_peer()) return 1;  // and so that peer's notices
  const auto is_alive = [&](const auto& known) { return cluster.alive(known.first); };
  return std::clamp<size_t>(std::ranges::count_if(cluster.nodes(), is_alive) / 10, 1, 10);
}

}  // namespace

void serve_catalog_notices(KvNode* node, sql::CatalogManager* catalog) {
  catalog->polls_a_read = [node] { return polls_a_read(node->cluster()); };
  catalog->notify_by(
      [node](NodeId to, uint64_t version) { return send_notice(node, to, version); });
  node->rpc().handle(range::Method::kCatalog, [catalog](runtime::PeerId, Bytes request) {
    return on_notice(catalog, std::move(request));
  });
  catalog->node_locks().send = [node](NodeId to, uint64_t sequence) {
    return ask_about_claims(node, to, sequence);
  };
  node->rpc().handle(range::Method::kClaims, [catalog](runtime::PeerId, Bytes request) {
    return on_claims_question(catalog, std::move(request));
  });
}

}  // namespace quorate::node
