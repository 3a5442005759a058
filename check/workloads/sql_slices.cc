#include "check/workloads/sql_slices.h"

#include <fmt/format.h>

#include <algorithm>

namespace quorate::check {

using runtime::Random;
using runtime::Task;

namespace {

constexpr uint64_t kTenantsOfANode = 3, kAccountsOfATenant = 4;
constexpr std::string_view kTenantTypes[] = {"int", "text", "uuid"};

constexpr const char* kUnbalancedTenants =
    "SELECT * FROM (SELECT tenant, total, "
    "(SELECT sum(balance) FROM accounts a WHERE a.tenant = t.tenant) AS held, "
    "(SELECT coalesce(sum(amount), 0) FROM journal j WHERE j.tenant = t.tenant) AS booked "
    "FROM totals t) s WHERE held IS DISTINCT FROM total OR booked <> total";

std::string imbalance(const SqlAnswer& tenants) {
  if (tenants.rows.empty()) return {};
  const auto& row = tenants.rows[0];
  return fmt::format("tenant {} has a total of {}, {} in its accounts and {} in the journal",
                     row.at(0).value_or(""), sql_int(row.at(1)), sql_int(row.at(2)),
                     sql_int(row.at(3)));
}

}  // namespace

SqlSlices::SqlSlices(Random random)
    : SqlWorkload(random), type_(kTenantTypes[random.below(std::size(kTenantTypes))]) {
  hurry();  // the allocator needs many samples
}

std::string SqlSlices::tenant(std::string_view number) const {
  return fmt::format("lpad(({})::text, 32, '0')::{}", number, type_);
}

// They are among the definitions, because those are never interleaved.
std::vector<std::string> SqlSlices::tables() const { return {}; }

std::vector<std::string> SqlSlices::definitions() const {
  return {fmt::format("CREATE TABLE totals (tenant {} PRIMARY KEY, total bigint)", type_),
          fmt::format("CREATE TABLE accounts (tenant {}, id int, balance bigint, "
                      "PRIMARY KEY (tenant, id))",
                      type_),
          fmt::format("CREATE TABLE journal (tenant {}, amount int)", type_),
          fmt::format("INSERT INTO totals SELECT {}, 0 FROM generate_series(0, {}) n", tenant("n"),
                      addresses().size() * kTenantsOfANode - 1),
          fmt::format("INSERT INTO accounts SELECT tenant, id, 0 FROM totals, "
                      "generate_series(0, {}) id",
                      kAccountsOfATenant - 1)};
}

uint64_t SqlSlices::draw_tenant(const SqlClient& client, Random& random) const {
  const auto own =
      static_cast<uint64_t>(std::ranges::find(addresses(), client.address()) - addresses().begin());
  const uint64_t node = random.chance(0.97) ? own + turns_ : random.below(addresses().size());
  return node % addresses().size() * kTenantsOfANode + random.below(kTenantsOfANode);
}

Task<void> SqlSlices::step(SqlClient* client, Random* random) {
  turns_ += random->chance(0.001);
  if (random->chance(0.03)) {
    std::vector<std::string> texts(1, kUnbalancedTenants);
    Statements script(std::move(texts));
    std::string begin = begin_look(random);
    const Status done = co_await transact(client, random, &script, std::move(begin));
    if (const std::string fault = imbalance(script.answers[0]); done.ok() && !fault.empty())
      find(fault, script.trail);
    co_return;
  }
  const std::string payer = tenant(std::to_string(draw_tenant(*client, *random)));
  const uint64_t amount = 1 + random->below(100), fee = 1 + random->below(9);
  std::vector<std::string> texts;
  texts.push_back(
      fmt::format("UPDATE totals SET total = total + {} WHERE tenant = {}", amount + fee, payer));
  texts.push_back(
      fmt::format("UPDATE accounts SET balance = balance + {} WHERE tenant = {} AND id = {}",
                  amount + fee, payer, random->below(kAccountsOfATenant)));
  texts.push_back(
      fmt::format("INSERT INTO journal VALUES ({0}, {1}), ({0}, {2})", payer, amount, fee));
  std::swap(texts[2], texts[random->chance(0.1) ? 0 : 2]);
  Statements script(std::move(texts));
  std::string begin = "BEGIN";
  (void)co_await transact(client, random, &script, std::move(begin));
}

Task<Result<std::string>> SqlSlices::judge(SqlClient* client) {
  std::string text = kUnbalancedTenants;
  const Result<SqlAnswer> read = co_await insist(client, std::move(text));
  if (!read.ok()) co_return read.status();
  co_return imbalance(*read);
}

}  // namespace quorate::check
