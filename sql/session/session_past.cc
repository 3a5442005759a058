// Reading the past: AS OF SYSTEM TIME. The transaction reads at the moment that was named, by the
// catalog as it was then, and writes nothing; versions stay for a while only (range/eval/cmd_gc).
#include <fmt/format.h>

#include <charconv>

#include "base/mark.h"
#include "sql/catalog/catalog_store.h"
#include "sql/session/session_impl.h"
#include "values/types/date_time.h"
#include "values/types/interval.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr int64_t kDaysOfMonth = 30;
constexpr SqlState kSnapshotTooOld("72000");

Status bad_moment(std::string message) {
  return invalid_argument("AS OF SYSTEM TIME: " + std::move(message),
                          sqlstate::kInvalidParameterValue);
}

}  // namespace

// '-10s' counts from now, by the clock that rows are written with; everything else is a timestamp
// with time zone.
Result<int64_t> SessionImpl::moment_of(std::string_view text) const {
  if (text.starts_with('-')) {
    ASSIGN_OR_RETURN(const Interval ago, parse_interval(text, -1, eval_.io.interval_style));
    const __int128 days = ago.days + __int128{kDaysOfMonth} * ago.months;
    const __int128 micros =
        __int128{node_.client.now().micros()} - kEpochMicros + ago.micros + days * kMicrosPerDay;
    return static_cast<int64_t>(std::clamp<__int128>(micros, INT64_MIN, INT64_MAX));
  }
  ASSIGN_OR_RETURN(const Datum moment, timestamp_input(text, -1, true, eval_.io));
  return moment.as_int();
}

Status SessionImpl::set_as_of(std::string_view text) {
  if (text.empty()) return Status();
  if (txn_ != nullptr) {
    return failed_precondition("AS OF SYSTEM TIME must be given before any query",
                               sqlstate::kActiveSqlTransaction);
  }
  ASSIGN_OR_RETURN(const int64_t micros, moment_of(text));
  if (micros <= -kEpochMicros) return bad_moment("the timestamp is too far in the past");
  // A Timestamp ends in 2112, and would wrap around.
  const auto moment = Timestamp::from_micros(
      std::min(static_cast<uint64_t>(micros) + kEpochMicros, Timestamp::max().micros()));
  if (moment >= node_.client.now()) return bad_moment("the timestamp is in the future");
  modes_.as_of = moment;
  modes_.read_only = true;
  drop_catalog();
  return Status();
}

// A snapshot's identifier is its timestamp. The exporting transaction keeps its versions alive.
Result<Datum> SessionWorld::export_snapshot() {
  txn::Transaction* open = txn != nullptr ? txn->get() : nullptr;
  if (open == nullptr || !open->read_only() ||
      open->isolation() == range::Isolation::kReadCommitted)
    return unimplemented("pg_export_snapshot() in a read-write or READ COMMITTED transaction")
        .with_hint("Use BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY.");
  open->fix_read_timestamp();
  return Datum::of_bytes(fmt::format("{:016X}", open->read_timestamp().packed));
}

Status SessionImpl::import_snapshot(const std::string& identifier) {
  if (txn_ != nullptr || modes_.as_of)
    return failed_precondition("SET TRANSACTION SNAPSHOT must be called before any query",
                               sqlstate::kActiveSqlTransaction);
  if (modes_.isolation.value_or(settings_.typed().default_isolation) ==
      range::Isolation::kReadCommitted)
    return invalid_argument(
        "a snapshot-importing transaction must have isolation level SERIALIZABLE or REPEATABLE "
        "READ",
        sqlstate::kFeatureNotSupported);
  Timestamp moment;
  std::from_chars(identifier.data(), identifier.data() + identifier.size(), moment.packed, 16);
  if (!moment || identifier != fmt::format("{:016X}", moment.packed) ||
      moment >= node_.client.now())
    return invalid_argument("invalid snapshot identifier: \"" + identifier + "\"");
  modes_.as_of = moment;
  modes_.read_only = true;
  drop_catalog();
  return Status();
}

// Before a statement of its own is analyzed; transactions are told when they begin.
Status SessionImpl::look_back(const ParsedStatement& parsed) {
  const std::string_view tag = parsed.tag();
  if (parsed.as_of().empty() || block_ == Block::kFailed || parsed.is_transaction_control() ||
      tag == "SET")
    return Status();
  if (tag != "SELECT" && tag != "EXPLAIN")
    return unimplemented("AS OF SYSTEM TIME in " + std::string(tag));
  if (block_ == Block::kExplicit) {
    return unimplemented("AS OF SYSTEM TIME of one statement in a transaction block")
        .with_hint("Begin the block with BEGIN AS OF SYSTEM TIME.");
  }
  return set_as_of(parsed.as_of());
}

Task<Result<CatalogPtr>> SessionImpl::past_catalog() {
  txn::TxnOptions options;
  options.as_of = modes_.as_of;
  std::unique_ptr<txn::Transaction> txn = node_.client.begin(options);
  txn->begin_statement();
  txn->set_cancel(cancel_.token());
  auto row = co_await catalog_store::read_head(txn.get(), txn::LockMode::kNone);
  if (!row.ok()) co_return past_error(row.status());
  if (!row->present) co_return bad_moment("the timestamp is too far in the past");
  auto loaded = co_await catalog_store::load(txn.get(), *row);
  if (!loaded.ok()) co_return past_error(loaded.status());
  co_await txn->rollback();
  const CatalogPtr known = node_.catalog.last_known();
  // The name may have been another database's.
  const DatabaseDescriptor* then = loaded->database(world_.database_name);
  const DatabaseDescriptor* now = known->database(world_.database_name);
  if (then != nullptr && (now == nullptr || now->oid != then->oid) &&
      !Rights(*known, 0, world_.roles.outer()).superuser())
    co_return denied_in_past("database", then->name);
  MARK_IF(known->version() != loaded->version(), "sql: the past is read by a catalog of its time");
  co_return CatalogPtr(std::make_shared<const CatalogData>(std::move(*loaded)));
}

// What is gone stays gone: no client should try again.
Status SessionImpl::past_error(Status failure) const {
  if (!modes_.as_of || failure.code() != StatusCode::kAborted) return failure;
  MARK("sql: the past that is asked for is gone");
  return Status(StatusCode::kFailedPrecondition, kSnapshotTooOld, "snapshot too old")
      .with_detail("Row versions at that timestamp may have been garbage collected.");
}

}  // namespace quorate::sql
