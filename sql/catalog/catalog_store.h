// The catalog's own rows, in reserved tables (reserved_tables.h). Frozen: on disk.
//
//   table 1   index 1, one row:           CatalogHead, which every schema change writes
//             index 2, no row:            its key is locked by who changes schemas
//             index 3, key: 4 bytes       value: ChangeList; the key is its version % kChangeListsKept
//             index 4, one row:           the next OID that no node has reserved (oid_pool.h)
//             index 5, one row:           the values of ALTER SYSTEM (sql/settings/server_defaults.h)
//   table 2   key: oid, 4 bytes           value: kind byte, then the encoded descriptor
//   table 3   key: node id, 8 bytes       value: NodeLease; only earlier releases write it
//   table 4   key: sequence's oid         value: SequenceState
//             index 2, the same key       value: SequenceHolders
//   table 5   key: table id, 8 bytes      value: empty; the table's rows are to be removed
//   table 6   key: xid8, 8 bytes          value: TxnOutcome; see sql/services/txn_status.h
//   table 7   index 2 and 3, no rows      objects and names that a change locks (footprint.h)
//             index 4 and 5               table locks (locks/claims.h)
//
// Schema changes commit one at a time under that lock, each on the whole catalog as of its version.
// A lock may be lost with its leaseholder: then the head's version, which each change writes on, fails
// all changes but one.
#pragma once

#include "sql/catalog/catalog_data.h"
#include "txn/transaction.h"

namespace quorate::sql {

inline constexpr Oid kFirstUserOid = 16384;
inline constexpr Oid kPostgresDatabase = 5, kTemplate1Database = 1, kPublicSchema = 2200,
                     kPgCatalogSchema = 11;

struct CatalogHead {
  uint8_t format = 1;
  uint64_t version = 0;
  Oid next_oid = kFirstUserOid;  // where the row of index 4 begins to count
  // Since format 2. False: the catalog is still to be converted (conversion.h).
  bool table_locks = false;
  // Since format 3, which only a restore writes (backup/restore/restore_target.h).
  Oid oid_floor = 0;      // no new object gets an id below it (safety: oid-floor)
  bool restored = false;  // the cluster has got the catalog of a backup

  void raise_oid_floor(Oid floor) {
    format = 3;
    oid_floor = floor;
  }
  void use_table_locks() {
    format = 2;
    table_locks = true;
  }
  template <class A>
  void serialize(A& a) {
    a(format, version, next_oid);
    if (format >= 2) a(table_locks);
    if (format >= 3) a(oid_floor, restored);
  }
};

// The descriptors that a version has written or removed (safety: whole-change-list). Where a list is
// missing, a node reads all descriptors.
struct ChangeList {
  uint8_t format = 1;
  uint64_t version = 0;
  std::vector<Oid> objects;
  template <class A>
  void serialize(A& a) {
    a(format, version, objects);
  }
};
inline constexpr uint64_t kChangeListsKept = 64;

// The catalog versions that a node of an earlier release may be using (conversion.h).
struct NodeLease {
  uint8_t format = 1;
  std::vector<std::pair<uint64_t, Timestamp>> versions;  // version, expiry
  template <class A>
  void serialize(A& a) {
    a(format, versions);
  }
};

struct SequenceState {
  uint8_t format = 1;
  int64_t last_value = 0;
  bool is_called = false;
  template <class A>
  void serialize(A& a) {
    a(format, last_value, is_called);
  }
};

// Who may hold blocks of a sequence (sql/services/sequences.h).
struct SequenceHolders {
  uint8_t format = 1;
  Timestamp epoch;            // when the sequence was last set: older blocks are void
  std::vector<NodeId> nodes;  // that have taken a block since
  Timestamp contested;        // when blocks of another node were last made void
  template <class A>
  void serialize(A& a) {
    a(format, epoch, nodes, contested);
  }
};

enum class TxnOutcome : char { kCommitted = 'c', kAborted = 'a' };

namespace catalog_store {

Bytes head_key();
Bytes changes_key();
Bytes next_oid_key();
Bytes change_list_key(uint64_t version);
Bytes descriptor_key(Oid oid);
Bytes lease_key(NodeId node);
Bytes sequence_key(Oid oid);
Bytes sequence_holders_key(Oid oid);
Bytes garbage_key(TableId table);
Bytes status_key(uint64_t xid);
// Of all transactions with a number below `xid`.
KeySpan statuses_below(uint64_t xid);
// Of the session's running transaction, if that has a number (sql/services/running_txns.h).
Bytes running_key(uint32_t pid);
KeySpan running_span();
KeySpan descriptors_span();
KeySpan leases_span();
KeySpan garbage_span();

struct HeadRow {
  CatalogHead head;
  std::optional<Timestamp> base;  // for txn::Transaction::put
  bool present = false;
};
runtime::Task<Result<range::RowSet>> get_row(txn::Transaction* txn, Bytes key, txn::LockMode lock);
// Any number of rows, in the order of their keys in the list, with a request for each RowSet.
runtime::Task<Result<std::vector<range::RowSet>>> get_rows(txn::Transaction* txn,
                                                           std::vector<Bytes> keys);
// Of the first row.
Result<HeadRow> head_in(const range::RowSet& rows);
runtime::Task<Result<HeadRow>> read_head(txn::Transaction* txn, txn::LockMode lock);
// Waits until nobody else changes schemas; held until the transaction ends.
runtime::Task<Status> lock_changes(txn::Transaction* txn);
// All descriptors at the transaction's timestamp, without a lease. With an `earlier` stored version,
// which it consumes, it reads only those that have changed since.
runtime::Task<Result<CatalogData>> load(txn::Transaction* txn, HeadRow head,
                                        CatalogData* earlier = nullptr);
// The same from a copy of `earlier`, which may be null.
runtime::Task<Result<CatalogData>> load_after(txn::Transaction* txn, HeadRow head,
                                              const CatalogData* earlier);

Bytes encode_descriptor(const DatabaseDescriptor& d);
Bytes encode_descriptor(const SchemaDescriptor& d);
Bytes encode_descriptor(const TableDescriptor& d);
Bytes encode_descriptor(const SequenceDescriptor& d);
Bytes encode_descriptor(const ObjectDescriptor& d);
Status decode_descriptor(BytesView value, CatalogData* into);

// The rows of a new cluster: databases postgres and template1, their schemas public.
Status bootstrap(txn::Transaction* txn);

}  // namespace catalog_store
}  // namespace quorate::sql
