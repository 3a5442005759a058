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

}  // namespace

void serve_catalog_notices(KvNode* node, sql::CatalogManager* catalog) {
  catalog->notify_by(
      [node](NodeId to, uint64_t version) { return send_notice(node, to, version); });
  node->rpc().handle(range::Method::kCatalog, [catalog](runtime::PeerId, Bytes request) {
    return on_notice(catalog, std::move(request));
  });
}

}  // namespace quorate::node
