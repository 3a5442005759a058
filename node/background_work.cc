#include "node/background_work.h"

#include "sql/jobs/periodic.h"
#include "sql/plan/sampled_expressions.h"
#include "sql/schema/garbage.h"
#include "sql/schema/temporary.h"
#include "sql/schema/text_rules.h"
#include "sql/services/job_kinds.h"
#include "sql/services/running_txns.h"
#include "sql/services/usage_functions.h"
#include "sql/session/slices.h"
#include "sql/statistics/background.h"

namespace quorate::node {

namespace {

constexpr runtime::Duration kGarbageInterval = std::chrono::seconds(5);
constexpr runtime::Duration kGarbageJitter = std::chrono::seconds(1);
constexpr runtime::Duration kSettingsInterval = std::chrono::seconds(5);
constexpr runtime::Duration kOrphanInterval = std::chrono::milliseconds(500);

runtime::Task<Status> remove_all_old_statuses(txn::Client* client) {
  for (bool more = true; more;) {
    CO_ASSIGN_OR_RETURN(more, co_await sql::remove_old_statuses(client));
  }
  co_return co_await sql::unlist_abandoned(client);
}

}  // namespace

void start_background_work(runtime::TaskScope* scope, sql::NodeServices* services) {
  txn::Client* client = &services->client;
  sql::CatalogManager* catalog = &services->catalog;
  runtime::Env* env = &client->env();
  const auto repeat = [scope, env](sql::PeriodicWork work) {
    scope->spawn(sql::run_periodically(env, std::move(work)));
  };
  scope->spawn(sql::follow_statistics(client, services->table_statistics.get()));
  const auto table_rows = [server = services->server](const sql::TableDescriptor& table) {
    return server->table_rows(table);
  };
  const auto analyzed = [services](sql::TablePtr table) {
    return sql::count_maintenance(services, {std::move(table)}, sql::Use::kAutoAnalyzes, {});
  };
  scope->spawn(sql::renew_statistics(catalog, services->table_statistics.get(), table_rows,
                                     sql::sampled_expressions, analyzed));
  repeat({.name = "reading the values of ALTER SYSTEM",
          .interval = kSettingsInterval,
          .at_once = true,
          .round = [services, client] { return services->defaults->read(client, {}); }});
  repeat({.name = "looking for shared storage",
          .interval = kGarbageInterval,
          .at_once = true,
          .until_done = true,
          .round = [catalog] { return sql::warn_of_shared_storage(catalog); }});
  repeat({.name = "looking for indexes of other libraries",
          .interval = kGarbageInterval,
          .at_once = true,
          .until_done = true,
          .round = [catalog] { return sql::warn_of_changed_text_rules(catalog); }});
  repeat({.name = "removing dropped tables",
          .interval = kGarbageInterval,
          .jitter = kGarbageJitter,
          .round = [catalog] { return sql::remove_garbage(catalog); }});
  repeat({.name = "removing old outcomes",
          .interval = kGarbageInterval,
          .jitter = kGarbageJitter,
          .round = [client] { return remove_all_old_statuses(client); }});
  repeat({.name = "dropping temporary schemas", .interval = kOrphanInterval, .round = [catalog] {
            return sql::drop_orphaned_schemas(catalog);
          }});
  for (const sql::JobKind* kind : sql::job_kinds()) {
    repeat({.name = "taking over jobs", .interval = kOrphanInterval, .round = [env, catalog, kind] {
              return sql::in_slices(env, sql::take_over_jobs(catalog, kind));
            }});
  }
}

}  // namespace quorate::node
