#include "sql/settings/server_defaults.h"

#include "base/archive.h"
#include "base/feature.h"
#include "range/keys.h"
#include "runtime/sync.h"
#include "sql/catalog/reserved_tables.h"
#include "txn/retry.h"

namespace quorate::sql {

using runtime::Task;

namespace {

constexpr Feature kSettingsCopy{Version::kFifthRelease, "a backup of ALTER SYSTEM"};

Bytes settings_row_key() { return range::keys::system_key("settings"); }

// One that can't be decoded counts as empty: it must not keep everybody from logging in.
SystemSettings decode_settings_row(BytesView bytes) {
  SystemSettings row;
  if (!decode(bytes, row).ok() || row.format != SystemSettings::kFormat) return {};
  return row;
}

Task<Result<Bytes>> read_settings_at(txn::Transaction* txn, Bytes key) {
  txn->begin_statement();
  std::vector<Bytes> keys(1, std::move(key));
  const txn::ReadOptions options;
  CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await txn->get(std::move(keys), options));
  Bytes row;
  if (found.present(0)) row = found.value(0);
  co_return row;
}

Task<Result<Bytes>> read_settings_row(txn::Transaction* txn) {
  return read_settings_at(txn, settings_row_key());
}

Task<Status> update_settings_copy(txn::Transaction* txn, txn::Client* client,
                                  SettingValues values) {
  if (!client->active(kSettingsCopy)) co_return Status();
  const Bytes key = settings_copy_key();
  CO_ASSIGN_OR_RETURN(const Bytes before, co_await read_settings_at(txn, key));
  if (decode_settings_row(before).values == values) co_return Status();
  SystemSettings copy;
  copy.values = std::move(values);
  co_return txn->put(key, encode(copy), range::kAllColumns, std::nullopt);
}

}  // namespace

Bytes settings_copy_key() { return range::keys::index_prefix(reserved_table::kHead, IndexId(5)); }

Task<Status> copy_system_settings(txn::Transaction* txn, txn::Client* client) {
  CO_ASSIGN_OR_RETURN(const Bytes stored, co_await read_settings_row(txn));
  const SystemSettings row = decode_settings_row(stored);
  co_return co_await update_settings_copy(txn, client, row.values);
}

Task<Status> restore_system_settings(txn::Transaction* txn, txn::Client* client, Bytes copy) {
  CO_ASSIGN_OR_RETURN(const Bytes stored, co_await read_settings_row(txn));
  SystemSettings row = decode_settings_row(stored);
  row.values.merge(decode_settings_row(copy).values);
  CO_RETURN_IF_ERROR(txn->put(settings_row_key(), encode(row), range::kAllColumns, std::nullopt));
  co_return co_await update_settings_copy(txn, client, row.values);
}

int64_t ServerDefaults::apply_to(Settings* settings) const {
  const SystemSettings row = known().row;
  SettingValues values;
  for (const auto& [name, stored] : row.values) {
    // An earlier release may not have known the setting, and stored its value as written.
    const SettingInfo* info = find_setting(name);
    const Result<std::string> value =
        info != nullptr ? canonical_setting(*info, {&stored, 1}) : Result<std::string>(stored);
    // This node may lack a time zone that the writer had.
    if (value.ok()) values.emplace(name, *value);
  }
  settings->set_server_defaults(flags, values);
  return row.reloaded_at;
}

void ServerDefaults::learn(Timestamp at, BytesView row) {
  SystemSettings decoded = decode_settings_row(row);
  const auto known = known_.lock();
  if (at < known->at) return;
  *known = {at, std::move(decoded)};
  reloaded_at_.store(known->row.reloaded_at, std::memory_order_release);
}

Task<Status> ServerDefaults::read(txn::Client* client, runtime::CancelToken cancel) {
  txn::TxnOptions options;
  options.read_only = true;
  const auto txn = client->begin(options);
  txn->set_cancel(cancel);
  CO_ASSIGN_OR_RETURN(const Bytes row, co_await read_settings_row(txn.get()));
  learn(txn->read_timestamp(), row);
  co_return co_await txn->commit();
}

Task<Status> ServerDefaults::write_once(txn::Client* client, txn::Transaction* txn,
                                        const Change* change) {
  CO_ASSIGN_OR_RETURN(const Bytes before, co_await read_settings_row(txn));
  SystemSettings row = decode_settings_row(before);
  if (client->planted.has<"settings_from_copy">()) row = known().row;
  (*change)(&row);
  if (encode(row.values).size() > SystemSettings::kBytesMax)
    co_return resource_exhausted("the values of ALTER SYSTEM would exceed 64 kB",
                                 sqlstate::kProgramLimitExceeded);
  const Bytes after = encode(row);
  CO_RETURN_IF_ERROR(txn->put(settings_row_key(), after, range::kAllColumns, std::nullopt));
  CO_RETURN_IF_ERROR(co_await update_settings_copy(txn, client, row.values));
  CO_RETURN_IF_ERROR(co_await txn->commit());
  learn(txn->commit_timestamp(), after);
  co_return Status();
}

Task<Status> ServerDefaults::write(txn::Client* client, const Change* change,
                                   runtime::CancelToken cancel) {
  runtime::Env& env = client->env();
  for (uint64_t attempt = 0;; ++attempt) {
    const auto txn = client->begin({});
    txn->set_cancel(cancel);
    const Status done = co_await write_once(client, txn.get(), change);
    if (done.code() != StatusCode::kAborted || attempt == txn::kRestartsMax) co_return done;
    const runtime::Duration pause = txn::backoff(attempt, *env.random);
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env.executor, pause, cancel));
  }
}

}  // namespace quorate::sql
