// A client of PostgreSQL's protocol: simple queries, and COPY in either direction or both.
//
// Errors of the connection are kUnavailable. Those that the server tells have its SQLSTATE and
// fields. What the server sends is not trusted: a malformed message gives 08P01.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "pgwire/codec.h"
#include "runtime/env.h"

namespace quorate::pgwire {

struct Answer {
  using Row = std::vector<std::optional<std::string>>;
  std::vector<Row> rows;  // of the last statement with any
  std::string tag;
  std::string copied;  // of COPY TO STDOUT
};

// Who connects, and how.
struct Login {
  std::string user = "postgres", database = "postgres";
  std::string search_path;  // empty: the server's default
  std::string password;
  // Runs the TLS handshake. Empty: no TLS.
  std::function<runtime::Task<Result<std::unique_ptr<runtime::Stream>>>(
      std::unique_ptr<runtime::Stream>, runtime::CancelToken)>
      encrypt;
  bool tls_optional = false;  // a server without TLS is accepted
  // More of the start-up packet, such as {"replication", "database"}.
  std::vector<std::pair<std::string, std::string>> parameters;
};

class Client {
 public:
  using Token = runtime::CancelToken;
  explicit Client(runtime::Env& env) : env_(env) {}

  // A server that sends nothing for so long, while it is waited for, is given up. Zero: never.
  runtime::Duration silence_max{0};
  // Sees each error that the server tells, and may replace it.
  std::function<Status(Status)> on_error;
  // What the next COPY FROM STDIN is answered with: whole messages.
  Bytes copy_input;
  // Gets the payloads of notifications. Null: they are dropped.
  std::vector<std::string>* notifications = nullptr;

  runtime::Task<Status> connect(std::string address, const Login* login, Token token);
  bool connected() const { return stream_ != nullptr; }
  void close();
  runtime::Env& env() const { return env_; }
  CancelKey key() const { return key_; }
  int server_version() const { return server_version_; }  // the major one

  // 54000 for an answer above 256 MiB.
  runtime::Task<Result<Answer>> query(std::string text, Token token);
  // The same for whole messages of the extended protocol, up to and with one Sync.
  runtime::Task<Result<Answer>> exchange(Bytes messages, Token token);

  // --- COPY TO STDOUT and START_REPLICATION, a message at a time ---
  runtime::Task<Status> begin_copy(std::string text, Token token);
  // The next CopyData, valid until the next read. None: the copy has ended, and the connection takes
  // queries again. A cancelled call loses nothing.
  runtime::Task<Result<std::optional<BytesView>>> read_copy(Token token);
  // The same if it has arrived already.
  std::optional<BytesView> take_copy();
  // May run beside a read.
  runtime::Task<Status> write_copy(Bytes data, Token token);
  // Ends a copy in both directions, and drops what is still on its way.
  runtime::Task<Status> end_copy(Token token);

 private:
  runtime::Task<Status> send(char type, Bytes body, Token token);
  runtime::Task<Result<Frame>> receive(Token token);
  // Up to and with ReadyForQuery, or the start of a copy if `streams`.
  runtime::Task<Result<Answer>> receive_answer(bool streams, Token token);
  Status note(const Frame& message);
  Status told_error(BytesView body) const;
  runtime::Task<Status> start_tls(const Login* login, Token token);
  runtime::Task<Status> authenticate(const Login* login, Token token);
  runtime::Task<Status> prove_password(const Login* login, Token token);
  runtime::Task<Result<Bytes>> receive_request(uint32_t* method, Token token);

  runtime::Env& env_;
  std::unique_ptr<runtime::Stream> stream_;
  Bytes in_;
  size_t taken_ = 0;  // of in_
  char copy_ = 0;     // the message that has begun the copy under way
  CancelKey key_;
  int server_version_ = 0;
};

}  // namespace quorate::pgwire
