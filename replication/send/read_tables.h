// Which keys a feed reads, and at which times. A version counts only while its table is wanted, so
// what a microsecond holds does not depend on the window in which it is read.
#pragma once

#include <map>
#include <vector>

#include "base/span.h"
#include "sql/catalog/catalog.h"

namespace quorate::replication {

class ReadTables {
 public:
  // What a version of a row can be.
  enum class Version : uint8_t {
    kUnwanted,      // also a copy that a rewrite has made
    kChange,        // its RowNote tells more
    kOfNewStorage,  // written by the transaction that made the storage. Its note may be a copy
  };

  ReadTables() = default;
  // These are wanted from the beginning.
  ReadTables(sql::Oid database, const std::vector<sql::TablePtr>& tables);
  // At `at`, a version of the catalog that wants `tables` replaces `earlier`. Times ascend.
  void follow(Timestamp at, const sql::CatalogSnapshot& earlier,
              const std::vector<sql::TablePtr>& tables);

  // These take keys in the stored form.
  Version version_of(BytesView key, Timestamp at) const;
  // For a key that range::keys::is_change_record().
  bool wants_record(BytesView key, Timestamp at) const;
  // Ascending. They are few, since each costs a request, so they may hold other keys too.
  std::vector<KeySpan> spans() const;

 private:
  struct Period {
    Timestamp from, until = Timestamp::max();
    Version first = Version::kChange;  // of a version at `from`
    Timestamp seen = {};               // by follow(), last
  };
  using Periods = std::map<Bytes, std::vector<Period>, std::less<>>;  // by key prefix

  void add(const sql::TableDescriptor& table, Timestamp at, Version first);
  static const std::vector<Period>* find(const Periods& periods, BytesView key);

  sql::Oid database_ = 0;
  Periods rows_;                  // primary indexes, in the index form
  Periods records_;               // the homes of change records
  std::map<Bytes, Bytes> spans_;  // the end of each, by its start
};

}  // namespace quorate::replication
