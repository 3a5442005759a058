// What the sessions of one reactor share: the node's part of each service, beside NodeContext.
#pragma once

#include "sql/context/node_context.h"
#include "sql/services/advisory/node_locks.h"
#include "sql/services/notify/node_queue.h"
#include "sql/services/sequences.h"

namespace quorate::sql {

struct NodeServices : NodeContext {
  // `first`: the store reactor's, where this is a session reactor's.
  NodeServices(txn::Client& client, CatalogManager& catalog, StatementSpace space = {},
               NodeServices* first = nullptr)
      : NodeContext(client, catalog, space, first),
        sequences(client, catalog.node(), first != nullptr ? &first->sequences : nullptr),
        advisory_locks(client, catalog.node()) {}

  SequenceCache sequences;
  advisory::NodeLocks advisory_locks;
  notify::NodeQueue notifications{client};
};

}  // namespace quorate::sql
