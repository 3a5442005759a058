// The defaults that a node's flags and ALTER SYSTEM give to sessions.
//
// One system row holds those of ALTER SYSTEM. Its writer tells the nodes
// that it reaches, and each node also reads it now and then. A session takes the defaults at its
// login, and again after each pg_reload_conf().
#pragma once

#include <atomic>
#include <functional>

#include "base/shared.h"
#include "sql/settings/settings.h"
#include "txn/transaction.h"

namespace quorate::sql {

// Frozen: on disk.
struct SystemSettings {
  static constexpr uint8_t kFormat = 1;
  static constexpr size_t kBytesMax = size_t{64} << 10;
  uint8_t format = kFormat;
  int64_t reloaded_at = 0;  // microseconds since 2000-01-01; 0: never
  SettingValues values;
  template <class A>
  void serialize(A& a) {
    a(format, reloaded_at, values);
  }
};

// One a node; safe for several threads.
class ServerDefaults {
 public:
  // The row as it was at a time.
  struct Known {
    Timestamp at;  // zero: it has not been read yet
    SystemSettings row;
  };
  using Change = std::function<void(SystemSettings*)>;

  SettingValues flags;  // set before the first session

  Known known() const { return *known_.lock(); }
  int64_t reloaded_at() const { return reloaded_at_.load(std::memory_order_acquire); }
  // Gives the reload that the session has now followed.
  int64_t apply_to(Settings* settings) const;

  // Keeps the later one.
  void learn(Timestamp at, BytesView row);
  runtime::Task<Status> read(txn::Client* client, runtime::CancelToken cancel);
  // In a transaction of its own. 54000 above kBytesMax.
  runtime::Task<Status> write(txn::Client* client, const Change* change,
                              runtime::CancelToken cancel);

 private:
  runtime::Task<Status> write_once(txn::Client* client, txn::Transaction* txn,
                                   const Change* change);

  Guarded<Known> known_;
  std::atomic<int64_t> reloaded_at_{0};
};

// Backups hold no system row, so the row's values have a copy among the rows of the catalog. Each
// write of the row keeps it up to date. Frozen: on disk and in backups, as a SystemSettings.
Bytes settings_copy_key();
// For values that were set before there were copies.
runtime::Task<Status> copy_system_settings(txn::Transaction* txn, txn::Client* client);
// Adds the values of a backup's copy to the row. Those that this cluster has set stay.
runtime::Task<Status> restore_system_settings(txn::Transaction* txn, txn::Client* client,
                                              Bytes copy);

}  // namespace quorate::sql
