#include "node/job_session.h"

#include <absl/cleanup/cleanup.h>

#include "sql/session/discarding_sink.h"
#include "sql/session/session_impl.h"

namespace quorate::node {
namespace {

// Whatever the defaults of the cluster, the database and the role are.
constexpr std::pair<const char*, const char*> kJobSessionSettings[] = {
    {"application_name", "quorate job"},
    {"default_transaction_read_only", "off"},
    {"search_path", "pg_catalog"},
    {"statement_timeout", "0"},
    {"lock_timeout", "0"}};

}  // namespace

runtime::Task<Status> run_job_statement(sql::NodeServices* services, pgwire::CancelRegistry* pids,
                                        sql::Oid database, std::string text,
                                        runtime::CancelToken cancel) {
  CO_ASSIGN_OR_RETURN(sql::CatalogPtr catalog, co_await services->catalog.acquire(cancel));
  const sql::DatabaseDescriptor* found = sql::database_by_oid(*catalog, database);
  if (found == nullptr)
    co_return not_found("the database was dropped", sqlstate::kInvalidCatalogName);
  sql::SessionOptions options;
  options.user = sql::role_name(*catalog, sql::kPostgresRole);
  options.database = found->name;
  options.settings.emplace_back("client_encoding", found->encoding());
  for (const auto& setting : kJobSessionSettings)
    options.settings.emplace_back(setting.first, setting.second);
  catalog.reset();
  const pgwire::CancelKey key = pids->reserve();
  const absl::Cleanup release = [pids, key] { pids->release(key); };
  options.backend_pid = static_cast<int32_t>(key.pid);
  sql::DiscardingSink sink;
  const auto session = std::make_unique<sql::SessionImpl>(services, options, sql::MovedSession());
  const Status started = co_await session->start(options, sql::kPostgresRole);
  if (started.sqlstate() == sqlstate::kInvalidCatalogName)
    co_return unavailable("the database was renamed while the job logged in");
  CO_RETURN_IF_ERROR(started);
  runtime::CancelHook on_cancel;
  const auto stop = [](void* running) {
    static_cast<sql::SessionImpl*>(running)->cancel(cancelled("the job was interrupted"));
  };
  (void)on_cancel.hook(cancel, stop, session.get());
  CO_RETURN_IF_ERROR(cancel.status());
  co_return co_await session->run_query(text, &sink);
}

}  // namespace quorate::node
