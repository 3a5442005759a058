// Copies of the bank in the cluster that runs it: ATTACH BACKUP, RESTORE TABLE, RESTORE ROWS and
// RESTORE DATABASE.
#include <fmt/format.h>

#include "sim/workloads/sql_backup.h"

namespace quorate::sim {

using check::SqlAnswer;
using check::SqlClient;
using runtime::Random;
using runtime::Task;

namespace {
constexpr size_t kRestoredCopiesMax = 3;  // each makes all later backups larger
}  // namespace

SqlBackup::Copy* SqlBackup::draw_copy(Random* random, const ShownBackups& listed,
                                      std::string_view folder) {
  const auto attached = std::ranges::count(copies_, Copy::kAttached, &Copy::kind);
  const bool restores =
      copies_.size() - static_cast<size_t>(attached) < kRestoredCopiesMax && random->chance(0.6);
  Copy& copy = copies_.emplace_back();
  copy.kind = !restores ? Copy::kAttached : random->chance(0.6) ? Copy::kTables : Copy::kDatabase;
  copy.name = fmt::format("{}{}", restores ? "restored" : "attached", copies_.size());
  copy.moment = draw_moment(random, listed);
  copy.may_expire = retention_millis_ > 0 && folder == kLive;
  const std::string source =
      fmt::format("'{}' AS OF SYSTEM TIME '{}'", Bucket::url(folder), shown_time(copy.moment));
  if (copy.kind == Copy::kAttached) {
    copy.make = fmt::format("ATTACH BACKUP {} AS {}", source, copy.name);
    copy.drop = "DETACH BACKUP IF EXISTS " + copy.name;
  } else if (copy.kind == Copy::kTables) {
    copy.make = fmt::format("RESTORE TABLE {} FROM {} INTO SCHEMA {}",
                            fmt::join(table_names(), ", "), source, copy.name);
    copy.drop = fmt::format("DROP SCHEMA {} CASCADE", copy.name);
  } else {
    copy.make = fmt::format("RESTORE DATABASE postgres FROM {} INTO {}", source, copy.name);
    copy.drop = "DROP DATABASE " + copy.name;
  }
  return &copy;
}

Task<void> SqlBackup::copy_beside_traffic(SqlClient* client, Random* random) {
  const ShownBackups listed = co_await note_promises(client);
  if (listed.empty()) co_return;
  Copy* const copy = draw_copy(random, listed, kLive);
  std::vector<std::string> options;
  const bool detached = copy->kind != Copy::kAttached && random->chance(0.3);
  if (detached) options.emplace_back("detached");
  std::string text = copy->make + with(std::move(options));
  const Result<SqlAnswer> made = co_await once(client, text);
  judge_failure_of(*copy, made.status());
  copy->promised = made.ok() && !detached;
  if (made.ok() && detached) {
    text = made->rows.at(0).at(0).value();
    co_await disturb(client, random, text);
  }
  // Its logs may be merged meanwhile.
  co_await rest(random->below(2'000));
  text = copy->promised ? client->address() : addresses()[random->below(addresses().size())];
  const Result<std::string> wrong = co_await judge_copy(copy, text);
  judge_failure_of(*copy, wrong.status());
  if (wrong.ok() && !wrong->empty()) violated(*wrong);
  if (copy->kind == Copy::kTables && copy->promised) co_await replace_rows(client, copy);
  if (random->chance(0.6)) co_return;
  copy->promised = false;
  (void)co_await once(client, copy->drop);
}

Task<void> SqlBackup::replace_rows(SqlClient* client, Copy* copy) {
  const std::string text = fmt::format("RESTORE ROWS OF {0}.{1} FROM SCHEMA public", copy->name,
                                       fmt::join(table_names(), ", " + copy->name + "."));
  // It may fail or be cut off, and a restored cluster may have the rows from before.
  const Window either{.from = window_of(copy->moment).from, .to = INT64_MAX, .moment = 0};
  copy->replaced = either;
  copy->make += "; " + text;
  const int64_t began = true_time();
  const Result<SqlAnswer> done = co_await once(client, text);
  judge_failure_of(*copy, done.status());
  if (!done.ok()) co_return;
  Copy judged = *copy;
  judged.replaced = Window{.from = began, .to = true_time(), .moment = 0};
  const std::string address = client->address();
  const Result<std::string> wrong = co_await judge_copy(&judged, address);
  if (wrong.ok() && !wrong->empty()) violated(*wrong);
}

void SqlBackup::judge_failure_of(const Copy& copy, const Status& failure) {
  if (failure.ok()) return;
  const bool unreadable =
      blames_object(failure) || failure.sqlstate() == sqlstate::kInvalidParameterValue;
  if (unreadable ? !copy.may_expire : failure.code() == StatusCode::kInternal)
    violated(fmt::format("{}: {}", copy.make, failure.to_string()));
}

Task<Result<std::string>> SqlBackup::judge_copy(const Copy* copy, std::string address) {
  check::SqlLogin there = login();
  (copy->kind == Copy::kDatabase ? there.database : there.search_path) = copy->name;
  SqlClient client(env(), there);
  const Status connected = co_await client.connect(address, std::chrono::seconds(5));
  std::string text = "SELECT FROM pg_tables WHERE schemaname = current_schema()", wrong;
  size_t tables = 0;
  if (connected.ok()) {
    CO_ASSIGN_OR_RETURN(const SqlAnswer seen,
                        co_await client.query(text, std::chrono::seconds(20)));
    tables = seen.rows.size();
  } else if (connected.sqlstate() != sqlstate::kInvalidCatalogName) {
    co_return connected;
  }
  if (tables == table_names().size()) {
    // judge_state() would try again, and so hide an error that passes.
    text = "SELECT max(id) FROM ledger; SELECT count(*) FROM slips";
    CO_RETURN_IF_ERROR(co_await client.query(text, std::chrono::seconds(20)));
    const Window taken = copy->replaced.value_or(window_of(copy->moment));
    const bool writable = copy->kind != Copy::kAttached;
    CO_ASSIGN_OR_RETURN(wrong, co_await judge_state(&client, taken, writable));
    if (wrong.empty() && copy->kind == Copy::kDatabase && stopped()) {
      text = "SELECT 'quorate.verify(): ' || v::text FROM quorate.verify() v";
      CO_ASSIGN_OR_RETURN(const SqlAnswer found, co_await insist(&client, text));
      if (!found.rows.empty()) wrong = found.rows[0].at(0).value();
    }
    env().log.info("a copy is judged: {}", copy->make);
  } else if (tables > 0 || copy->promised) {
    wrong = fmt::format("{} shows {} tables", address, tables);
  }
  co_return wrong.empty() ? wrong : fmt::format("after {}: {}", copy->make, wrong);
}

Task<Result<std::string>> SqlBackup::judge_copies(SqlClient* client) {
  for (Copy& copy : copies_) {
    const bool attached = copy.kind == Copy::kAttached;
    for (int tries = 1; !(attached && copy.may_expire); ++tries) {
      const std::string address = addresses()[random_.below(addresses().size())];
      const Result<std::string> wrong = co_await judge_copy(&copy, address);
      if (wrong.ok() && wrong->empty()) break;
      if (wrong.ok()) co_return *wrong;
      if (tries == 20 || blames_object(wrong.status()))
        co_return fmt::format("after {}: {}", copy.make, wrong.status().to_string());
      co_await rest(500);
    }
    if (attached) CO_RETURN_IF_ERROR(co_await insist(client, copy.drop));
    copy.promised = false;  // a restored cluster may be older
  }
  std::erase_if(copies_, [](const Copy& copy) { return copy.kind == Copy::kAttached; });
  co_return std::string();
}

}  // namespace quorate::sim
