// Keys and nodes in the words of traces, logs and errors.
#pragma once

#include "sql/catalog/key_owners.h"
#include "sql/catalog/privileges.h"

namespace quorate::sql {

// Shows the values of a key only if the role may read all its columns.
class RowNames {
 public:
  RowNames(CatalogPtr catalog, Rights rights, const IoContext& io)
      : owners_(std::move(catalog)), rights_(std::move(rights)), io_(io) {}

  // The bare name of the key's table, or empty.
  std::string table(BytesView key) const;
  // "accounts", "index accounts_owner_idx", "the catalog".
  std::string relation(BytesView key) const;
  // "accounts id=7", "a row of accounts". Of a key's prefix, the values that it has.
  std::string row(BytesView key) const;
  // Whether row-level security may hide the row.
  bool is_hidden(BytesView key) const {
    return rights_.is_under_policies(owners_.catalog(), owners_.owner(key).table);
  }
  // "balance, owner", for slots of a row's value. Empty for an entry of a secondary index.
  std::string columns(BytesView key, const std::vector<uint64_t>& slots) const;

 private:
  KeyOwners owners_;
  Rights rights_;
  const IoContext& io_;
};

// "node 1", "nodes 1, 2 and 3".
std::string nodes_text(std::vector<NodeId> nodes);
// "transaction 1a2b3c4d on node 2", or as much of it as is known.
std::string transaction_text(TxnId txn, NodeId node);
// "1 row", "2 rows".
std::string counted_text(uint64_t count, std::string_view noun);

}  // namespace quorate::sql
