// The key by which a transaction holds an advisory lock (sql/services/advisory/gate.h). Frozen: between
// nodes.
#pragma once

#include "base/ordered_encoding.h"
#include "txn/named_lock.h"

namespace quorate::sql {

struct AdvisoryGateKey {
  uint32_t database = 0, parts = 0;
  uint64_t key = 0;

  Bytes encode() const {
    Bytes out = txn::named_locks_prefix();
    put_ordered_u32(database, out);
    put_ordered_u32(parts, out);
    put_ordered_u64(key, out);
    return out;
  }
  // False: it is another kind of key.
  bool parse(BytesView in) {
    if (!txn::is_lock_name(in)) return false;
    in.remove_prefix(txn::named_locks_prefix().size());
    return take_ordered_u32(in, database) && take_ordered_u32(in, parts) &&
           take_ordered_u64(in, key);
  }
};

}  // namespace quorate::sql
