// A connection from its first byte through the TLS hand-over to the password, in pieces cut where
// the input says. The handshake itself is a stand-in. What could go wrong: bytes that came in the
// clear count as encrypted, TLS starts twice, a proof passes, or the connection does not end.
#include "pgwire/connection.h"
#include "runtime/sim/sim_env.h"
#include "runtime/start_tls.h"
#include "tests/fuzz/fuzz_target.h"
#include "tests/fuzz/input_reader.h"

namespace quorate::pgwire::startup_fuzz {

using runtime::CancelToken;
using runtime::Task;

constexpr uint8_t kHandshakeFails = 1, kClientFallsSilent = 2, kCleartextPassword = 4;

class ScriptedClient final : public runtime::Stream, public runtime::StartsTls {
 public:
  ScriptedClient(runtime::Executor& executor, BytesView input)
      : executor_(executor), in_(input), flags_(in_.byte()) {}

  Task<Status> read(Bytes& into, size_t, CancelToken token) override {
    return next_piece(&into, std::move(token));
  }
  Task<Status> write(BytesView bytes, CancelToken) override {
    answers_.append(bytes);
    co_return Status();
  }
  void close() override { closed_ = true; }
  std::string peer_address() const override { return "client:1"; }

  Task<Result<runtime::TlsClient>> start_tls(runtime::TlsService service, Bytes received,
                                             CancelToken) override {
    CHECK(!encrypted_);
    if (service == runtime::TlsService::kDirectSql) {
      // All that has come belongs to the handshake.
      CHECK(answers_.empty() && sent_ == received.size());
    } else {
      // So far only requests for encryption have come: eight bytes each, answered with one.
      CHECK(received.empty() && answers_.ends_with('S') && sent_ == 8 * answers_.size());
    }
    closed_ = (flags_ & kHandshakeFails) != 0;
    if (closed_) co_return unavailable("handshake failed");
    encrypted_ = true;
    runtime::TlsClient client;
    client.binding = "certificate hash";
    co_return client;
  }

  Task<Result<std::unique_ptr<sql::Session>>> log_in(sql::SessionOptions options) {
    CHECK(!closed_ && options.channel.encrypted == encrypted_);
    const auto verifier = sql::scram::Verifier::of("pencil", "salt", 1);
    const bool cleartext = (flags_ & kCleartextPassword) != 0;
    CO_ASSIGN_OR_RETURN(const bool knows, co_await options.ask_password(&verifier, cleartext));
    CHECK(!knows || cleartext);
    co_return invalid_argument("no sessions here");
  }

  // A failed check inside the connection reaches the client as XX000.
  void check_end() const { CHECK(closed_ && answers_.find(kDefect) == Bytes::npos); }

 private:
  static constexpr BytesView kDefect{"\0VFATAL\0CXX000", 14};

  Task<Status> next_piece(Bytes* into, CancelToken token) {
    while (!in_.done()) {
      const BytesView piece = in_.text();
      into->append(piece);
      sent_ += piece.size();
      if (!piece.empty()) co_return Status();
    }
    if ((flags_ & kClientFallsSilent) == 0) co_return not_found("end of stream");
    co_return co_await runtime::sleep_for(executor_, std::chrono::hours(1), token);
  }

  runtime::Executor& executor_;
  fuzz::InputReader in_;
  const uint8_t flags_;
  Bytes answers_;
  size_t sent_ = 0;
  bool encrypted_ = false, closed_ = false;
};

FUZZ_TARGET(startup) {
  runtime::SimWorld world(1);
  runtime::SimNodeEnv node(world, "n1");
  auto stream = std::make_unique<ScriptedClient>(node.executor(), input);
  ScriptedClient* client = stream.get();
  SessionFactory factory = [client](sql::SessionOptions o) { return client->log_in(std::move(o)); };
  CancelRegistry cancels(node.env());
  const ConnectionOptions options{};
  Connection connection(node.env(), std::move(stream), &factory, &cancels, options);
  runtime::TaskScope scope(node.executor());
  scope.spawn(connection.run());
  world.run_for(2 * options.startup_limit);
  CHECK(scope.size() == 0);
  client->check_end();
}

FUZZ_SEEDS(startup) {
  using namespace std::string_literals;
  return {"\0\10\0\0\0\10\4\322\26\57\20\0\0\0\20\0\3\0\0user\0u\0\0"s};
}

}  // namespace quorate::pgwire::startup_fuzz
