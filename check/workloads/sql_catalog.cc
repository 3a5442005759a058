#include "check/workloads/sql_catalog.h"

#include <fmt/format.h>

namespace quorate::check {

using runtime::Random;
using runtime::Task;

namespace {

constexpr runtime::Duration kChangeTimeout = std::chrono::seconds(20);

struct TenantChange {
  const char* sql;
  const char* columns;  // of its tables afterwards
};
constexpr TenantChange kTenantChanges[] = {
    {"CREATE TABLE a_{0} (x int)", "a.x"},
    {"CREATE TABLE b_{0} (y int)", "a.x b.y"},
    {"ALTER TABLE a_{0} ADD z int", "a.x a.z b.y"},
    {"ALTER TABLE a_{0} RENAME TO c_{0}; ALTER TABLE b_{0} RENAME TO a_{0}; ALTER TABLE c_{0} "
     "RENAME TO b_{0}",
     "a.y b.x b.z"},
    {"DROP TABLE a_{0}", "b.x b.z"},
    {"DROP TABLE b_{0}; INSERT INTO tenants VALUES ({0})", ""}};

// By a query that can't fail for a name: that would make the node look for a newer catalog.
std::string columns_of_tenant(uint64_t tenant) {
  return fmt::format(
      "SELECT string_agg(t || '.' || attname, ' ' ORDER BY t, attname) FROM unnest(ARRAY['a', "
      "'b']) t, "
      "pg_attribute WHERE attrelid = to_regclass(t || '_{}') AND attnum > 0",
      tenant);
}

}  // namespace

// Those whose tables are gone again.
std::vector<std::string> SqlCatalog::tables() const {
  return {"CREATE TABLE tenants (id int PRIMARY KEY)"};
}

Task<void> SqlCatalog::step(SqlClient* client, Random* random) {
  (void)co_await migrate(client, random);
}

Task<Status> SqlCatalog::migrate(SqlClient* observer, Random* random) {
  // It neither cancels nor sets a timeout, which would end the wait for the other nodes.
  SqlClient admin(env(), login());
  std::string address = addresses()[random->below(addresses().size())];
  CO_RETURN_IF_ERROR(co_await admin.connect(std::move(address), kChangeTimeout));
  const uint64_t tenant = ++tenants_;
  for (const TenantChange& change : kTenantChanges) {
    if (stopped()) break;
    const std::string sql = fmt::format(fmt::runtime(change.sql), tenant);
    CO_RETURN_IF_ERROR(co_await admin.query(sql, kChangeTimeout));
    const std::string look = columns_of_tenant(tenant);
    CO_ASSIGN_OR_RETURN(const SqlAnswer seen, co_await once(observer, look));
    const std::string columns = seen.rows.at(0).at(0).value_or("");
    if (columns != change.columns && real_time())
      violated(
          fmt::format("after {}, {} shows the columns \"{}\"", sql, observer->address(), columns));
  }
  co_return Status();
}

Task<Result<std::string>> SqlCatalog::judge(SqlClient* client) {
  const std::string text =
      "SELECT relname FROM pg_class, tenants WHERE substr(relname, 2) = '_' || id";
  CO_ASSIGN_OR_RETURN(const SqlAnswer left, co_await insist(client, text));
  if (left.rows.empty()) co_return std::string();
  co_return "a dropped table is still there: " + left.rows[0].at(0).value_or("");
}

}  // namespace quorate::check
