// All replication origins: those that users have created, and one for each subscription.
#pragma once

#include "sql/catalog/catalog.h"
#include "sql/catalog/origins.h"

namespace quorate::sql {

struct ReplicationOrigin {
  uint32_t id = 0;  // that of a subscription is its OID
  std::string name;
  OriginProgress progress;

  bool is_of_subscription() const { return id > OriginRows::kOriginsMax; }
  template <class A>
  void serialize(A& a) {
    a(id, name, progress.remote, progress.local);
  }
};

// By id.
runtime::Task<Result<std::vector<ReplicationOrigin>>> list_origins(txn::Transaction* txn,
                                                                   CatalogPtr catalog);
// Its id is zero if there is none.
runtime::Task<Result<ReplicationOrigin>> find_origin(txn::Transaction* txn, CatalogPtr catalog,
                                                     std::string name);

}  // namespace quorate::sql
