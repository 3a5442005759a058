#include "sql/auth/login.h"

#include "runtime/sync.h"
#include "sql/auth/login_secret.h"
#include "sql/catalog/catalog_manager.h"
#include "sql/catalog/privileges.h"
#include "sql/catalog/removed_password.h"
#include "sql/catalog/role.h"
#include "values/types/time/date_time.h"
#include "values/types/time/date_time_fields.h"

namespace quorate::sql {
namespace {

constexpr runtime::Duration kRefusalDelay = std::chrono::milliseconds(250);

Status not_authorized(std::string message) {
  return invalid_argument(std::move(message), sqlstate::kInvalidAuthorizationSpecification);
}

// Copied from the catalog: nobody may hold that while waiting for a client.
struct Applicant {
  RolePtr role;  // null: unknown
  HbaClient client;
  scram::Verifier verifier;
  bool has_password = false;
};

Applicant look_up(const CatalogSnapshot& catalog, const AuthConfig& config, const ClientLogin& o) {
  Applicant out{find_role(catalog, o.user),
                {o.client_addr, o.database, o.user, o.channel.encrypted, {}},
                {},
                false};
  if (!config.rules) return out;
  if (!out.role) return out;
  for (Oid role : roles_of(catalog, 0, out.role->oid, false))
    out.client.roles.push_back(role_name(catalog, role));
  if (out.role->verifier == kRemovedPassword) return out;
  const bool first = out.role->oid == kPostgresRole && out.role->verifier.empty();
  if (auto own = scram::Verifier::parse(first ? config.first_verifier : out.role->verifier)) {
    out.verifier = std::move(*own);
    out.has_password = true;
  }
  return out;
}

// The method of the first rule that matches, if that rule lets the client try.
Result<std::string> method_for(const AuthConfig& config, const HbaClient& c,
                               const ChannelSecurity& channel) {
  if (!config.rules) return std::string("trust");
  const std::string who = fmt::format("host \"{}\", user \"{}\", database \"{}\", {} encryption",
                                      c.address, c.user, c.database, c.encrypted ? "SSL" : "no");
  const auto rules = config.rules();
  for (const HbaRule& rule : *rules) {
    if (!rule.matches(c)) continue;
    if (rule.row.method == "reject")
      return not_authorized("pg_hba.conf rejects connection for " + who);
    if (rule.needs_certificate && !channel.client_name)
      return not_authorized("connection requires a valid client certificate");
    if (rule.checks_certificate_name && channel.client_name != c.user)
      return not_authorized("certificate authentication failed for user \"" + c.user + "\"");
    return rule.row.method;
  }
  return not_authorized("no pg_hba.conf entry for " + who);
}

// A role without a password gets a salt too, the same at each attempt and on each node. The secret
// is fetched whoever asks, so that the wait tells nothing. If that fails, roles can still log in.
runtime::Task<scram::Verifier> mock_verifier(txn::Client* client, AuthConfig* config,
                                             const std::string* user) {
  if (!config->secret_is_shared) {
    const Result<Bytes> shared = co_await login_secret(client);
    if (shared.ok()) {
      config->secret = *shared;
      config->secret_is_shared = true;
    } else {
      client->env().log.warning("cannot read the login secret: {}", shared.status().message());
    }
  }
  const Bytes mock = scram::hmac(config->secret, *user);
  scram::Verifier out{scram::kIterations, mock.substr(0, scram::kSaltBytes), mock, mock};
  co_return out;
}

runtime::Task<Status> examine(txn::Client* client, const Applicant* a, AuthConfig* config,
                              const ClientLogin* o, int64_t now) {
  CO_ASSIGN_OR_RETURN(const std::string method, method_for(*config, a->client, o->channel));
  if (method != "trust" && method != "cert") {
    const bool usable = a->has_password && a->role->valid_until.value_or(INT64_MAX) >= now;
    scram::Verifier verifier = co_await mock_verifier(client, config, &o->user);
    if (a->has_password) verifier = a->verifier;
    // No proof fits an empty key, and the exchange looks as it always does.
    if (!usable) verifier.server_key.clear();
    auto asking = o->ask_password(&verifier, method == "password");
    CO_ASSIGN_OR_RETURN(const bool proved, co_await asking);
    if (!proved || !usable)
      co_return invalid_argument("password authentication failed for user \"" + o->user + "\"",
                                 sqlstate::kInvalidPassword);
  }
  if (!a->role) co_return not_authorized("role \"" + o->user + "\" does not exist");
  if (!a->role->login)
    co_return not_authorized("role \"" + o->user + "\" is not permitted to log in");
  co_return Status();
}

}  // namespace

Counter& failed_logins(runtime::Env& env) {
  return env.metrics->counter("quorate_client_authentication_failures_total",
                              "Clients that failed authentication");
}

runtime::Task<Result<Oid>> authenticate(CatalogManager* manager, AuthConfig* config,
                                        const ClientLogin* client) {
  runtime::Env& env = manager->client().env();
  const runtime::CancelToken never;
  CatalogPtr catalog = config->without_lease ? manager->last_known() : nullptr;
  if (catalog == nullptr) {
    CO_ASSIGN_OR_RETURN(catalog, co_await manager->acquire(never));
  }
  const Applicant applicant = look_up(*catalog, *config, *client);
  catalog.reset();
  const int64_t now =
      config->rules ? static_cast<int64_t>(env.clock->wall_micros()) - kEpochMicros : 0;
  const Status verdict = co_await examine(&manager->client(), &applicant, config, client, now);
  if (verdict.ok()) co_return applicant.role->oid;
  // psql hangs up to ask its user for the password.
  if (verdict.sqlstate() == sqlstate::kConnectionFailure) co_return verdict;
  failed_logins(env).add();
  env.log.warning("audit: login refused user={} database={} from={} reason={}",
                  logged_text(client->user), logged_text(client->database), client->client_addr,
                  logged_text(verdict.message()));
  if (config->rules)
    CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*env.executor, kRefusalDelay, never));
  co_return verdict;
}

std::string logged_text(std::string_view text) {
  constexpr size_t kBytesMax = 2000;
  return fmt::format("{:?}", text.substr(0, kBytesMax));
}

}  // namespace quorate::sql
