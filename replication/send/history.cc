#include "replication/send/history.h"

#include "range/interleaving.h"
#include "range/large_gets.h"
#include "replication/send/positions.h"
#include "sql/catalog/catalog_store.h"
#include "sql/catalog/large_value_reader.h"
#include "txn/history/change_reader.h"

namespace quorate::replication {

using runtime::Task;

struct History::Changes {
  std::vector<KeySpan> spans;
  Timestamp after, upto;
  std::optional<txn::ChangeReader> reader;  // made and used on the store's reactor
};

namespace {

using PastRead = std::unique_ptr<txn::Transaction>;

constexpr size_t kFeedAheadBytes = 4u << 20;
constexpr size_t kKeysOfPastGet = 512;
constexpr runtime::Duration kPastReadPause = std::chrono::milliseconds(200);

History::Rows next_versions(range::RangeRouter* router, std::shared_ptr<History::Changes> c,
                            runtime::CancelToken token) {
  if (!c->reader)
    c->reader.emplace(*router, std::move(c->spans), c->after, c->upto, kFeedAheadBytes);
  co_return co_await c->reader->next(token);
}

History::Rows get_first_keys(PastRead txn, std::span<const Bytes> keys) {
  txn::ReadOptions options;
  options.caller_splits = true;
  keys = keys.first(std::min(keys.size(), kKeysOfPastGet));
  range::RowSet in_place;
  if (txn->try_get(keys, options, &in_place)) co_return std::move(in_place);
  for (size_t count = keys.size();; count = (count + 7) / 8) {
    std::vector<Bytes> first(keys.data(), keys.data() + count);
    Result<range::RowSet> rows = co_await txn->get(std::move(first), options);
    if (count == 1 || !range::is_get_too_large(rows.status())) co_return std::move(rows);
  }
}

History::Rows scan_chunk(PastRead txn, KeySpan* rest) {
  txn::ScanOptions options;
  options.span = *rest;
  KeySpan left;
  Result<range::RowSet> rows = co_await txn->scan(options, &left);
  if (rows.ok()) *rest = std::move(left);
  co_return std::move(rows);
}

Task<Result<CatalogVersion>> load_catalog_version(PastRead txn, CatalogVersion earlier) {
  namespace store = sql::catalog_store;
  CO_ASSIGN_OR_RETURN(const store::HeadRow row,
                      co_await store::read_head(txn.get(), txn::LockMode::kNone));
  if (earlier != nullptr && earlier->version() == row.head.version) co_return std::move(earlier);
  CO_ASSIGN_OR_RETURN(sql::CatalogData data,
                      co_await store::load_after(txn.get(), row, earlier.get()));
  co_return std::make_shared<const sql::CatalogData>(std::move(data));
}

}  // namespace

template <class Attempt>
std::invoke_result_t<Attempt> History::insist(Attempt attempt) const {
  for (const runtime::Instant began = store_.here->now();;) {
    auto trying = attempt();
    auto result = co_await trying;
    const StatusCode code = result.status().code();
    const bool passes = code == StatusCode::kUnavailable || code == StatusCode::kDeadlineExceeded;
    if (!passes || store_.here->now() - began >= patience_) co_return std::move(result);
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*store_.here, kPastReadPause, token_));
  }
}

PastRead History::begin(Timestamp at) const {
  PastRead txn = client_.begin({.read_only = true, .as_of = at});
  txn->set_cancel(token_);
  txn->begin_statement();
  return txn;
}

std::shared_ptr<History::Changes> History::changes(std::vector<KeySpan> spans, Timestamp after,
                                                   Timestamp upto) {
  return std::make_shared<Changes>(Changes{std::move(spans), after, upto, std::nullopt});
}

History::Rows History::next(std::shared_ptr<Changes> changes) const {
  return insist([=, this] { return store_.call(token_, next_versions, store_.router, changes); });
}

History::Rows History::get(std::span<const Bytes> keys, Timestamp at) const {
  return insist([=, this] { return get_first_keys(begin(at), keys); });
}

History::Rows History::scan(KeySpan* rest, Timestamp at) const {
  return insist([=, this] { return scan_chunk(begin(at), rest); });
}

History::Rows History::get_pieces(Timestamp at, std::vector<Bytes> keys) const {
  co_return co_await get(keys, at);
}

Task<Result<Bytes>> History::whole_row(BytesView key, BytesView value, Timestamp at) const {
  const Bytes row_key = range::keys::index_form(key);
  Task<Result<Bytes>> read =
      sql::with_large_values(std::bind_front(&History::get_pieces, this, at), row_key, value);
  co_return co_await read;
}

Task<Result<CatalogVersion>> History::catalog(CatalogVersion earlier, Timestamp at) const {
  return insist([=, this] { return load_catalog_version(begin(at), earlier); });
}

Position History::closable() const {
  return insist([this] { return store_.call(token_, closable_position, store_.router); });
}

Position History::recovered() const {
  return insist([this] { return store_.call(token_, recovery_mark, store_.router); });
}

}  // namespace quorate::replication
