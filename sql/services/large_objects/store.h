// Reads and writes the large objects of one database in one transaction. It checks no privileges.
//
// Every change locks and rewrites the object's own row. So writers of one object wait for each other,
// and its pages need no locks, just as the index entries of a table's row need none.
//
// All calls wait, so they must be made on a fiber. Reads see the writes that were made before the
// transaction's current statement began.
#pragma once

#include "sql/catalog/large_objects.h"
#include "sql/catalog/row_codec.h"
#include "txn/transaction.h"

namespace quorate::sql::large_objects {

// The row of an object.
struct Header {
  Oid oid = 0;
  Ownership ownership;
  int64_t size = 0;
  int64_t stamp = 0;  // a random number that changes with the contents
  bool exists = false;
  Timestamp version;  // at which the row, or its absence, was read
};

class Store {
 public:
  // `roles` tells which roles exist.
  Store(txn::Transaction* txn, const LargeObjectTables& tables, CatalogPtr roles);

  Result<Header> find(Oid oid);
  // The same under an exclusive lock. What follows needs a new statement, to see the pages that the
  // last holder has written.
  Result<Header> lock(Oid oid);
  // Calls `visit` for each object in the order of OIDs.
  Status for_each(const std::function<Status(const Header&)>& visit);
  // These bytes must lie within the object.
  Result<Bytes> read(Oid oid, int64_t offset, int64_t length);

  // --- for an object that is locked. write() and truncate() also put its header ---
  Status put(const Header& object);
  Status write(Header object, int64_t offset, BytesView data);
  Status truncate(Header object, int64_t size);
  Status remove(const Header& object);
  Status set_comment(Oid oid, std::string_view text);  // empty: none

  // Of one object, or of all.
  Result<std::vector<std::pair<Oid, std::string>>> comments(std::optional<Oid> oid);

 private:
  using Visitor = std::function<Status(BytesView key, std::span<const Datum> row)>;
  Result<Header> get(Oid oid, txn::ReadOptions options);
  Header header_of(std::span<const Datum> row) const;
  // With `keys_only`, the visitor gets no row.
  Status scan(const RowCodec& codec, KeySpan span, bool keys_only, const Visitor& visit);
  // The keys of the pages from `first` to `last`.
  KeySpan pages(Oid oid, int64_t first, int64_t last) const;
  Result<Bytes> stored_page(const Header& object, int64_t page);
  Status put_page(Oid oid, int64_t page, BytesView data);
  Status remove_pages(Oid oid, int64_t first);
  Status relieve();

  txn::Transaction* const txn_;
  const std::shared_ptr<const RowCodec> objects_, pages_, comments_;
  const CatalogPtr roles_;
};

}  // namespace quorate::sql::large_objects
