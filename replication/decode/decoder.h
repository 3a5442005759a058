// Turns the transactions of a window into the messages of an output plugin. It waits for nothing.
//
//   begin(frame)                      for each transaction
//     begin_record(head)              for its change record
//       add_recorded(entry)
//     end_record()
//     add_net(change)                 for each row that no record describes, by rank()
//     end_net()                       after those of one timestamp
//       add_postponed(key, value)     all that they gave to Output::postpone()
//   commit()
//
// change_catalog() comes after the records of its timestamp, and before its net changes. After an
// error the decoder must not be used again.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/planted.h"
#include "replication/lsn.h"
#include "sql/catalog/catalog_data.h"
#include "sql/catalog/change_record.h"
#include "values/types/io_context.h"

namespace quorate::replication {

using CatalogVersion = std::shared_ptr<const sql::CatalogData>;

// A version and the one before it. None: there is no row.
struct StoredChange {
  BytesView key;  // in the stored form
  std::optional<BytesView> before, after;

  // Deletes, updates, inserts.
  uint8_t rank() const { return !after ? 0 : before ? 1 : 2; }
};

// What Begin and Commit tell of a transaction.
struct TransactionFrame {
  TransactionLsns lsns;
  uint32_t xid = 0;
  int64_t committed = 0;  // in microseconds since 2000-01-01
  std::string origin;     // empty: none
  Lsn origin_lsn = 0;
  bool transactional = true;  // false: a message alone, without Begin and Commit
};

using PluginOptions = std::vector<std::pair<std::string, std::optional<std::string>>>;

class Decoder {
 public:
  // Net updates of unique columns are held until all are known, up to this size. One call gives the
  // messages of at most these and one more row.
  static constexpr size_t kHeldBytesMax = 4u << 20;

  struct Message {
    Lsn lsn = 0;
    uint32_t xid = 0;
    BytesView data;
    bool describes = false;  // a Relation or Type. A stream sends it with LSN 0
  };
  class Output {
   public:
    virtual ~Output() = default;
    virtual void message(const Message& message) = 0;
    // Only beyond kHeldBytesMax, but then for any number of rows. Their order does not matter.
    virtual void postpone(BytesView key, BytesView value) = 0;
  };

  struct Setup {
    std::string plugin;
    PluginOptions options;
    bool only_local = false;  // unless an option says otherwise
    sql::Oid database = 0;
    CatalogVersion catalog;                    // just before the first change
    std::function<sql::CatalogPtr()> present;  // for a row filter that fails
    sql::IoContext io;  // the session's; only its styles, time zone and encoding are used
    std::vector<std::string> search_path;
    PlantedBugs planted;
  };

  // 58P01 if there is no such plugin.
  static Status check_plugin(std::string_view name);
  // Checks the options. `output` must outlive the decoder.
  static Result<std::unique_ptr<Decoder>> create(Setup setup, Output* output);
  virtual ~Decoder() = default;

  virtual bool is_binary() const = 0;
  // Whether it needs all net changes of a record's late tables, instead of their entries.
  virtual bool sends_unpublished() const = 0;
  // The tables whose changes are wanted while that version of the catalog holds.
  virtual std::vector<sql::TablePtr> tables(const sql::CatalogSnapshot& catalog) const = 0;
  virtual void change_catalog(CatalogVersion catalog) = 0;

  virtual void begin(TransactionFrame frame) = 0;
  virtual void begin_record(const sql::RecordHead& head) = 0;
  virtual Status add_recorded(const sql::RecordEntry& entry) = 0;
  virtual void end_record() = 0;
  // For a transaction that consists of this change.
  virtual Status add_sole(const StoredChange& change) = 0;
  // Of the tables with this new storage, before the other net changes.
  virtual Status add_net_truncation(std::span<const TableId> storage) = 0;
  virtual Status add_net(const StoredChange& change) = 0;
  virtual Status end_net() = 0;
  virtual Status add_postponed(BytesView key, BytesView value) = 0;
  // False: the transaction had no message, not even Begin.
  virtual bool commit() = 0;
};

}  // namespace quorate::replication
