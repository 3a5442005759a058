// An output plugin: it chooses the tables, and gives changes their bytes. Each call appends one
// message, or none. Those with a table need a TypeScope.
#pragma once

#include "replication/decode/decoder.h"
#include "replication/decode/sent_table.h"

namespace quorate::replication {

// Of pg_logical_emit_message().
struct LogicalMessage {
  bool transactional = true;
  Lsn lsn = 0;
  BytesView prefix, content;
};

// A large value that an update has left as it was. As in PostgreSQL, it is not sent.
inline bool is_unchanged_value(const sql::Datum& value) { return value.deferred() != nullptr; }

class Plugin {
 public:
  virtual ~Plugin() = default;
  virtual bool is_binary() const = 0;
  // Whether it leaves out the transactions that have a replication origin.
  virtual bool only_local() const = 0;
  // Whether it also sends what was written to a table while that was in no publication.
  virtual bool sends_unpublished() const = 0;
  // False only if choose() would find nothing to send.
  virtual bool wants(const sql::CatalogSnapshot& catalog, const sql::TablePtr& table) const = 0;
  virtual Result<SentTable> choose(const sql::CatalogPtr& catalog,
                                   const sql::TablePtr& table) const = 0;
  // The messages that a client needs before the table's first change.
  virtual std::vector<Bytes> describe(const sql::CatalogSnapshot&, const SentTable&) const {
    return {};
  }

  // Begin, and what has to follow it at once.
  virtual std::vector<Bytes> begin(const TransactionFrame& frame) const = 0;
  virtual void commit(const TransactionFrame& frame, Bytes* out) const = 0;
  virtual void logical_message(const LogicalMessage& message, Bytes* out) const = 0;
  virtual void insert(const SentTable& t, RowValues row, Bytes* out) const = 0;
  // `old` is empty where the new row tells the identity.
  virtual void update(const SentTable& t, RowValues old, RowValues row, Bytes* out) const = 0;
  virtual void remove(const SentTable& t, RowValues old, Bytes* out) const = 0;
  virtual void truncate(std::span<const SentTable* const> tables, const sql::Truncations& how,
                        Bytes* out) const = 0;
};

// `io` must outlive them.
Result<std::unique_ptr<Plugin>> make_pgoutput(const Decoder::Setup& setup,
                                              const sql::IoContext* io);
Result<std::unique_ptr<Plugin>> make_test_decoding(const Decoder::Setup& setup,
                                                   const sql::IoContext* io);

// True without a value. None: it is no Boolean.
std::optional<bool> plugin_flag(const std::optional<std::string>& value);

}  // namespace quorate::replication
