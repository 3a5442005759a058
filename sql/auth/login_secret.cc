#include "sql/auth/login_secret.h"

#include "range/keys.h"
#include "runtime/env.h"
#include "sql/catalog/reserved_tables.h"
#include "values/types/password.h"

namespace quorate::sql {
namespace {

constexpr runtime::Duration kLoginSecretPatience = std::chrono::seconds(2);
constexpr int kLoginSecretAttempts = 10;

runtime::Task<Result<Bytes>> read_or_make_secret(txn::Client* client, runtime::CancelToken cancel) {
  const auto txn = client->begin({});
  txn->set_cancel(cancel);
  txn->begin_statement();
  const Bytes key = range::keys::index_prefix(reserved_table::kLoginSecret, IndexId(1));
  std::vector<Bytes> keys(1, key);
  txn::ReadOptions options;
  options.lock = txn::LockMode::kExclusive;
  CO_ASSIGN_OR_RETURN(const range::RowSet found, co_await txn->get(std::move(keys), options));
  Bytes secret(scram::kKeyBytes, '\0');
  if (found.present(0)) {
    secret = found.value(0);
  } else {
    client->env().entropy(secret.data(), secret.size());
    CO_RETURN_IF_ERROR(txn->put(key, secret, range::kAllColumns, found.ts(0)));
  }
  CO_RETURN_IF_ERROR(co_await txn->commit());
  co_return secret;
}

}  // namespace

runtime::Task<Result<Bytes>> login_secret(txn::Client* client) {
  runtime::Executor* const executor = client->env().executor;
  runtime::CancelSource limit;
  const runtime::CancelToken token = limit.token();
  const runtime::TimerId timer = executor->schedule_after(kLoginSecretPatience, [limit]() mutable {
    limit.cancel(unavailable("its range did not answer in time"));
  });
  Result<Bytes> secret = co_await read_or_make_secret(client, token);
  for (int i = 1; i < kLoginSecretAttempts && secret.status().code() == StatusCode::kAborted; ++i)
    secret = co_await read_or_make_secret(client, token);
  if (!token.cancelled()) executor->cancel_timer(timer);
  co_return secret;
}

}  // namespace quorate::sql
