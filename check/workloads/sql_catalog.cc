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

struct HidingChange {
  const char* sql;
  const char* row;  // of `sign` afterwards
};
constexpr HidingChange kHidingChanges[] = {
    {"CREATE TEMPORARY TABLE spare AS SELECT 1 AS x", "(0)"},
    {"ALTER TABLE spare RENAME TO sign", "(1)"},
    {"ALTER TABLE pg_temp.sign ADD y int DEFAULT 2", "(1,2)"},
    {"TRUNCATE pg_temp.sign; INSERT INTO pg_temp.sign VALUES (3)", "(3,2)"},
    {"DROP TABLE pg_temp.sign", "(0)"},
    {"CREATE TEMPORARY VIEW sign AS SELECT 4 AS x", "(4)"},
    {"DISCARD TEMP", "(0)"}};

// By a query that can't fail for a name: that would make the node look for a newer catalog.
std::string columns_of_tenant(uint64_t tenant) {
  return fmt::format(
      "SELECT string_agg(t || '.' || attname, ' ' ORDER BY t, attname) FROM unnest(ARRAY['a', "
      "'b']) t, "
      "pg_attribute WHERE attrelid = to_regclass(t || '_{}') AND attnum > 0",
      tenant);
}

}  // namespace

// `tenants` has those whose tables are gone again.
std::vector<std::string> SqlCatalog::tables() const {
  return {"CREATE TABLE tenants (id int PRIMARY KEY)", "CREATE TABLE sign (x int PRIMARY KEY)",
          "INSERT INTO sign VALUES (0)"};
}

Task<void> SqlCatalog::step(SqlClient* client, Random* random) {
  Task<Status> work = random->chance(0.5) ? migrate(client, random) : hide_table(random);
  (void)co_await work;
}

Task<Status> SqlCatalog::hide_table(Random* random) {
  SqlClient owner(env(), login());
  std::string address = addresses()[random->below(addresses().size())];
  CO_RETURN_IF_ERROR(co_await owner.connect(std::move(address), kChangeTimeout));
  const std::string look = "SELECT s::text FROM sign s";
  for (const HidingChange& change : kHidingChanges) {
    if (stopped()) break;
    const std::string sql = change.sql;
    CO_RETURN_IF_ERROR(co_await owner.query(sql, kChangeTimeout));
    CO_ASSIGN_OR_RETURN(const SqlAnswer seen, co_await owner.query(look, kChangeTimeout));
    const std::string row = seen.rows.size() == 1 ? seen.rows[0].at(0).value_or("") : "";
    if (row != change.row && real_time())
      violated(fmt::format("after {}, its session reads \"{}\"", sql, row));
  }
  co_return Status();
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
