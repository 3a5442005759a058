// For tests that freeze the rows of a reserved table by literal bytes.
#pragma once

#include "txn/testing/map_client.h"

namespace quorate::sql {

// The newest version of each row as "key=value" in hex, with blanks between rows.
inline std::string stored_rows(const txn::MapClient& client) {
  std::string out;
  for (const auto& [key, versions] : client.rows)
    out += (out.empty() ? "" : " ") + to_hex(key) + "=" + to_hex(versions.rbegin()->second.value);
  return out;
}

inline std::unique_ptr<txn::Transaction> begin_with_statement(txn::MapClient& client) {
  auto txn = client.begin({});
  txn->begin_statement();
  return txn;
}

}  // namespace quorate::sql
