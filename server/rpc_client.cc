#include "server/rpc_client.h"

#include <unistd.h>

#include <filesystem>

#include "runtime/real/real_env.h"
#include "server/auth_files.h"

namespace quorate::server {
namespace {

runtime::Task<void> run_and_stop(runtime::Task<Status> task, Status* out, runtime::RealEnv* real) {
  *out = co_await task;
  real->stop();
}

}  // namespace

Status run_as_rpc_client(const std::string& certs, const RpcClientWork& work) {
  const auto directory =
      std::filesystem::temp_directory_path() / fmt::format("quorate-client-{}", getpid());
  runtime::RealEnvOptions options;
  options.data_directory = directory.string();
  RETURN_IF_ERROR(load_certificates(certs, options));
  const auto sink = make_stderr_sink();
  if (!certs.empty()) options.log = sink.get();  // tells why a handshake fails
  options.log_least = LogLevel::kWarning;
  ASSIGN_OR_RETURN(auto real, runtime::RealEnv::open(options));
  Status outcome;
  bool hung_up = false;
  {
    runtime::Env& env = real->env();
    runtime::Rpc rpc(env);
    rpc.on_loss = [&hung_up](runtime::PeerId, bool refused) { hung_up = !refused; };
    outcome = env.network->listen("127.0.0.1:0", "");
    runtime::TaskScope scope(*env.executor);
    if (outcome.ok()) {
      scope.spawn(run_and_stop(work(&env, &rpc), &outcome, real.get()));
      real->run();
    }
  }
  real.reset();
  std::filesystem::remove_all(directory);
  if (!outcome.ok() && hung_up && certs.empty() && outcome.fields().hint.empty())
    return std::move(outcome).with_hint("If the node uses TLS, pass --certs or set QUORATE_CERTS.");
  return outcome;
}

}  // namespace quorate::server
