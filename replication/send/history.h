// A feed's reads of the past. Each is repeated while a range is unavailable, for as long as its patience lasts.
#pragma once

#include "replication/decode/decoder.h"
#include "replication/send/store_side.h"

namespace quorate::replication {

class History {
 public:
  using Rows = runtime::Task<Result<range::RowSet>>;

  History(const StoreSide& store, txn::Client& client, runtime::Duration patience,
          runtime::CancelToken token)
      : store_(store), client_(client), patience_(patience), token_(std::move(token)) {}

  // As txn::ChangeReader.
  struct Changes;
  static std::shared_ptr<Changes> changes(std::vector<KeySpan> spans, Timestamp after,
                                          Timestamp upto);
  Rows next(std::shared_ptr<Changes> changes) const;

  // Of as many of the first keys as fit into one answer.
  Rows get(std::span<const Bytes> keys, Timestamp at) const;
  // The next chunk, which it takes off `rest`.
  Rows scan(KeySpan* rest, Timestamp at) const;
  // See sql::with_large_values(). The key may be in either form.
  runtime::Task<Result<Bytes>> whole_row(BytesView key, BytesView value, Timestamp at) const;
  // `earlier` may be null. It is the result if nothing has changed.
  runtime::Task<Result<CatalogVersion>> catalog(CatalogVersion earlier, Timestamp at) const;
  // Of replication/send/positions.h.
  runtime::Task<Result<Timestamp>> closable() const;
  runtime::Task<Result<Timestamp>> recovered() const;

 private:
  Rows get_pieces(Timestamp at, std::vector<Bytes> keys) const;
  template <class Attempt>
  std::invoke_result_t<Attempt> insist(Attempt attempt) const;
  std::unique_ptr<txn::Transaction> begin(Timestamp at) const;

  const StoreSide& store_;
  txn::Client& client_;
  const runtime::Duration patience_;
  const runtime::CancelToken token_;
};

}  // namespace quorate::replication
