#include "sim/workloads/sql_settings.h"

#include <fmt/format.h>

#include "runtime/sync.h"

namespace quorate::sim {

using runtime::Random;
using runtime::Task;

namespace {
constexpr int64_t kSettingsSentMax = 200;
// Three of a node's readings.
constexpr runtime::Duration kSettingsSpread = std::chrono::seconds(15);
}  // namespace

std::vector<std::string> SqlSettings::tables() const {
  return {"CREATE TABLE visits (id int PRIMARY KEY)"};
}

Task<void> SqlSettings::add_setting(check::SqlClient* client) {
  const std::string name = fmt::format("workload.s{}", ++settings_sent_);
  for (int system = 0; system < 2; ++system) {
    const std::string text = fmt::format("{}SET {} = 1", system == 1 ? "ALTER SYSTEM " : "", name);
    const Result<check::SqlAnswer> done = co_await once(client, text);
    if (!done.ok()) co_return;
  }
  confirmed_.push_back(name);
}

Task<void> SqlSettings::step(check::SqlClient* client, Random* random) {
  if (settings_sent_ < kSettingsSentMax && random->chance(0.1))
    co_return co_await add_setting(client);
  const bool counts = random->chance(0.2);
  std::string text = "SELECT pg_reload_conf()";
  if (counts)
    text = "SELECT n_mod_since_analyze FROM pg_stat_user_tables WHERE relid = 'visits'::regclass";
  else if (random->chance(0.9))
    text = fmt::format("INSERT INTO visits VALUES ({})", ++rows_sent_);
  const Result<check::SqlAnswer> answer = co_await once(client, text);
  if (!counts || !answer.ok()) co_return;
  const int64_t counted = check::sql_int(answer->rows.at(0).at(0));
  if (counted > rows_sent_)
    violated(fmt::format("{} rows were sent, but {} are counted", rows_sent_, counted));
}

Task<Result<std::string>> SqlSettings::judge(check::SqlClient* client) {
  CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env().executor, kSettingsSpread));
  std::string names;
  for (const std::string& name : confirmed_) names += (names.empty() ? "" : ",") + name;
  const std::string text =
      "SELECT s FROM unnest('{" + names + "}'::text[]) s WHERE current_setting(s, true) IS NULL";
  for (const std::string& address : addresses()) {
    client->close();
    // If the node has left the cluster, another one answers.
    (void)co_await client->connect(address, kSettingsSpread);
    CO_ASSIGN_OR_RETURN(const check::SqlAnswer lost, co_await insist(client, text));
    if (!lost.rows.empty())
      co_return fmt::format("{} lacks the setting {}", client->address(), *lost.rows[0].at(0));
  }
  co_return std::string();
}

}  // namespace quorate::sim
