// Turns stored versions of rows into the messages of an output plugin. It waits for nothing.
//
//   begin(at)                        for each microsecond with a version of a row or of the catalog
//     begin_step(catalog)            for each timestamp in it
//       add(change)                  by rank()
//     end_step()
//       add_postponed(key, value)    all that the step gave to Output::postpone()
//   commit()
//
// After an error it must not be used again.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/planted.h"
#include "replication/lsn.h"
#include "sql/catalog/catalog.h"
#include "values/types/io_context.h"

namespace quorate::replication {

// A version and the one before it. None: there is no row.
struct StoredChange {
  BytesView key;  // in the stored form
  std::optional<BytesView> before, after;

  // Deletes, updates, inserts.
  uint8_t rank() const { return !after ? 0 : before ? 1 : 2; }
};

using PluginOptions = std::vector<std::pair<std::string, std::optional<std::string>>>;

class Decoder {
 public:
  // Updates of unique columns are held until all are known, up to this size. One call gives the
  // messages of at most these and one more row.
  static constexpr size_t kHeldBytesMax = 4u << 20;

  class Output {
   public:
    virtual ~Output() = default;
    // `describes`: a Relation or Type. A stream sends it with LSN 0.
    virtual void message(Lsn lsn, BytesView data, bool describes) = 0;
    // Only beyond kHeldBytesMax, but then for any number of rows. Their order does not matter.
    virtual void postpone(BytesView key, BytesView value) = 0;
  };

  struct Setup {
    std::string plugin;
    PluginOptions options;
    sql::Oid database = 0;
    sql::CatalogPtr catalog;  // just before the first change
    sql::IoContext io;        // the session's; only its styles and time zone are used
    std::vector<std::string> search_path;
    PlantedBugs planted;
  };

  // 58P01 if there is no such plugin.
  static Status check_plugin(std::string_view name);
  // Checks the options. `output` must outlive the decoder.
  static Result<std::unique_ptr<Decoder>> create(Setup setup, Output* output);
  virtual ~Decoder() = default;

  virtual bool is_binary() const = 0;
  // The tables whose primary indexes must be read while that version of the catalog holds.
  virtual std::vector<sql::TablePtr> tables(const sql::CatalogSnapshot& catalog) const = 0;

  virtual void begin(Timestamp at) = 0;
  // With the catalog that includes this timestamp. Each of its versions needs a step at its own
  // timestamp, also without rows: TRUNCATE and rewrites are told from the difference.
  virtual Status begin_step(const sql::CatalogPtr& catalog) = 0;
  // Ignores keys of other tables and indexes, and versions that repeat the one before.
  virtual Status add(const StoredChange& change) = 0;
  virtual Status end_step() = 0;
  virtual Status add_postponed(BytesView key, BytesView value) = 0;
  // False: the transaction had no message, not even Begin.
  virtual bool commit() = 0;
};

}  // namespace quorate::replication
