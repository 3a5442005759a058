// Functions on replication slots and LSNs. No rollback undoes what they do.
#include "base/work_meter.h"
#include "runtime/fiber.h"
#include "sql/context/feeds.h"
#include "sql/exec/spill/kept_rows.h"
#include "sql/services/functions.h"
#include "values/functions/row_list.h"
#include "values/types/array.h"
#include "values/types/type_ops.h"

namespace quorate::sql {

using runtime::Task;

namespace {

Result<Feeds*> feeds_of(const SessionServices& services) {
  if (Feeds* feeds = services.node.server->feeds()) return feeds;
  return unimplemented("logical replication on this server");
}

Task<Result<Datum>> as_lsn_value(Task<Result<Timestamp>> work) {
  CO_ASSIGN_OR_RETURN(const Timestamp position, co_await work);
  co_return lsn_value(position.packed);
}

Task<Result<Datum>> as_void_value(Task<Status> work) {
  CO_RETURN_IF_ERROR(co_await work);
  co_return void_value();
}

Result<Datum> current_lsn(SessionServices& services, Args) {
  Feeds* feeds = services.node.server->feeds();
  if (feeds == nullptr) return lsn_value(services.node.client.now().packed);
  return services.session.await(as_lsn_value(feeds->current_position()));
}

RowsResult slot_and_position(SessionContext& session, const Datum& name,
                             Task<Result<Timestamp>> work) {
  ASSIGN_OR_RETURN(Datum lsn, session.await(as_lsn_value(std::move(work))));
  return std::unique_ptr<RowGenerator>(
      std::make_unique<RowList>(std::vector<Datum>{name.own(), std::move(lsn)}, 2));
}

RowsResult create_logical_slot(SessionServices& services, Args args) {
  ASSIGN_OR_RETURN(Feeds * feeds, feeds_of(services));
  if (args.size() > 3 && args[3].as_bool()) return unimplemented("a two-phase replication slot");
  NewSlot slot{std::string(args[0].as_bytes()), std::string(args[1].as_bytes()),
               args.size() > 2 && args[2].as_bool()};
  return slot_and_position(services.session, args[0],
                           feeds->create_slot(&services.session, std::move(slot)));
}

RowsResult advance_logical_slot(SessionServices& services, Args args) {
  ASSIGN_OR_RETURN(Feeds * feeds, feeds_of(services));
  return slot_and_position(
      services.session, args[0],
      feeds->advance_slot(&services.session, std::string(args[0].as_bytes()), lsn_number(args[1])));
}

Result<Datum> drop_logical_slot(SessionServices& services, Args args) {
  ASSIGN_OR_RETURN(Feeds * feeds, feeds_of(services));
  return services.session.await(
      as_void_value(feeds->drop_slot(&services.session, std::string(args[0].as_bytes()), false)));
}

// Beyond work_mem they stand in a temporary file.
class SlotChanges final : public RowGenerator {
 public:
  explicit SlotChanges(SessionContext& session) : session_(session) {
    session.runner.fill_exec(&exec_, {});
    exec_.system.catalog = nullptr;
  }

  Status read(Feeds& feeds, SlotReading reading) {
    return session_.await(feeds.read_slot(&session_, std::move(reading), &rows_));
  }

  bool waits() const override { return true; }
  Result<bool> next(std::vector<Datum>* row) override {
    if (given_ == rows_.rows()) return false;
    if (in_batch_ == batch_.rows()) {
      batch_.reset(kWidth);
      in_batch_ = 0;
      RETURN_IF_ERROR(session_.await(rows_.read(given_, &batch_)));
    }
    row->clear();
    for (const Datum& value : batch_.row(in_batch_++)) row->push_back(value.own());
    ++given_;
    return true;
  }

 private:
  static constexpr uint32_t kWidth = 3;

  SessionContext& session_;
  ExecContext exec_;
  KeptRows rows_{exec_, kWidth};
  RowBatch batch_;
  uint64_t given_ = 0;
  size_t in_batch_ = 0;
};

Status take_plugin_options(const Datum& array, SlotReading* reading) {
  if (array.is_null()) return invalid_argument("options array must not be null", SqlState("22004"));
  const Array words = Array::open(array);
  const auto refusal = [](const char* rule) {
    return invalid_argument(std::string("array must ") + rule, sqlstate::kFeatureNotSupported);
  };
  if (words.dimensions.size() > 1) return refusal("be one-dimensional");
  if (std::ranges::any_of(words.values, &Datum::is_null)) return refusal("not contain nulls");
  if (words.values.size() % 2 != 0) return refusal("have even number of elements");
  reading->options.reserve(words.values.size() / 2);
  for (size_t i = 0; i < words.values.size(); i += 2) {
    count_work(kCallWork);
    reading->options.emplace_back(words.values[i].as_bytes(), words.values[i + 1].as_bytes());
  }
  return Status();
}

template <bool kConsumes, bool kBinary>
RowsResult slot_changes(SessionServices& services, Args args) {
  ASSIGN_OR_RETURN(Feeds * feeds, feeds_of(services));
  if (args[0].is_null()) return invalid_argument("slot name must not be null", SqlState("22004"));
  SlotReading reading;
  reading.slot = args[0].as_bytes();
  reading.binary = kBinary;
  reading.consumes = kConsumes;
  if (!args[1].is_null() && lsn_number(args[1]) != 0) reading.upto_lsn = lsn_number(args[1]);
  if (!args[2].is_null() && args[2].as_int() != 0)
    reading.rows_max = static_cast<uint64_t>(std::max<int64_t>(args[2].as_int(), 0));
  if (args.size() > 3) RETURN_IF_ERROR(take_plugin_options(args[3], &reading));
  auto changes = std::make_unique<SlotChanges>(services.session);
  RETURN_IF_ERROR(changes->read(*feeds, std::move(reading)));
  return std::unique_ptr<RowGenerator>(std::move(changes));
}

RowsResult refuse_physical_slot(SessionServices&, Args) {
  return unimplemented("physical replication");
}
RowsResult refuse_slot_copy(SessionServices&, Args) {
  return unimplemented("copying a replication slot");
}

constexpr OutColumn kNewSlotColumns[] = {{"slot_name", oid::kName}, {"lsn", oid::kPgLsn}};
constexpr OutColumn kMovedSlotColumns[] = {{"slot_name", oid::kName}, {"end_lsn", oid::kPgLsn}};
template <bool kBinary>
constexpr OutColumn kSlotChangeColumns[3] = {
    {"lsn", oid::kPgLsn}, {"xid", oid::kXid}, {"data", kBinary ? oid::kBytea : oid::kText}};

template <bool kConsumes, bool kBinary>
constexpr FunctionInfo slot_changes_function(Oid oid, std::string_view name) {
  FunctionInfo f = waiting_function<slot_changes<kConsumes, kBinary>>(
      oid, name, oid::kRecord, {oid::kName, oid::kPgLsn, oid::kInt4, oid::kTextArray},
      {.strict = false, .defaults = 1, .columns = kSlotChangeColumns<kBinary>});
  f.variadic = oid::kText;
  return f;
}

constexpr FunctionInfo kSlotFunctions[] = {
    waiting_function<current_lsn>(2849, "pg_current_wal_lsn", oid::kPgLsn, {}),
    waiting_function<current_lsn>(2852, "pg_current_wal_insert_lsn", oid::kPgLsn, {}),
    waiting_function<current_lsn>(3330, "pg_current_wal_flush_lsn", oid::kPgLsn, {}),
    waiting_function<create_logical_slot>(3786, "pg_create_logical_replication_slot", oid::kRecord,
                                          {oid::kName, oid::kName, oid::kBool, oid::kBool},
                                          {.defaults = 2, .columns = kNewSlotColumns}),
    waiting_function<advance_logical_slot>(3878, "pg_replication_slot_advance", oid::kRecord,
                                           {oid::kName, oid::kPgLsn},
                                           {.columns = kMovedSlotColumns}),
    waiting_function<drop_logical_slot>(3780, "pg_drop_replication_slot", oid::kVoid, {oid::kName}),
    slot_changes_function<true, false>(3782, "pg_logical_slot_get_changes"),
    slot_changes_function<true, true>(3783, "pg_logical_slot_get_binary_changes"),
    slot_changes_function<false, false>(3784, "pg_logical_slot_peek_changes"),
    slot_changes_function<false, true>(3785, "pg_logical_slot_peek_binary_changes"),
    session_function<refuse_physical_slot>(3779, "pg_create_physical_replication_slot",
                                           oid::kRecord, {oid::kName, oid::kBool, oid::kBool},
                                           {.defaults = 2, .columns = kNewSlotColumns}),
    session_function<refuse_slot_copy>(4222, "pg_copy_logical_replication_slot", oid::kRecord,
                                       {oid::kName, oid::kName, oid::kBool, oid::kName},
                                       {.defaults = 2, .columns = kNewSlotColumns}),
};

}  // namespace

std::span<const FunctionInfo> slot_functions() { return kSlotFunctions; }

}  // namespace quorate::sql
