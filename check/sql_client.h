// The workloads' client: queries over a stream of the simulated world, or of the real one.
//
// It has the patience of an application: a query that takes longer ends with the connection.
// Whether a lost COMMIT happened is then not known, and said so by Outcome.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/sqlstate.h"
#include "pgwire/client/client.h"
#include "runtime/env.h"

namespace quorate::check {

using SqlAnswer = pgwire::Answer;
using SqlLogin = pgwire::Login;

class SqlClient {
 public:
  explicit SqlClient(runtime::Env& env, SqlLogin login = {});
  bool connected() const { return client_.connected(); }
  const std::string& address() const { return address_; }  // of the last connect()
  // Errors of the connection are kUnavailable, those that the server tells carry its SQLSTATE.
  runtime::Task<Status> connect(std::string address, runtime::Duration patience);
  // `input` is what COPY FROM STDIN is told, in messages that begin and end anywhere; where
  // `breaks_off`, the client then says that the copy has failed.
  runtime::Task<Result<SqlAnswer>> query(std::string text, runtime::Duration patience,
                                         std::string input = {}, bool breaks_off = false);
  // A CancelRequest that long from now, on a connection of its own: to whatever this session does
  // then. Its end is not waited for.
  void cancel_after(runtime::Duration delay);
  void close();
  // From now on, single statements are prepared once and then executed (check/prepared_text.h).
  void prepare_statements() { prepares_ = true; }
  // The payloads that this connection has got since the last call.
  std::vector<std::string> take_notifications() { return std::exchange(notifications_, {}); }

 private:
  runtime::Task<Result<SqlAnswer>> execute(std::string text, runtime::CancelToken token);
  runtime::Task<void> send_cancel(std::string address, pgwire::CancelKey key,
                                  runtime::Duration delay);

  runtime::Env& env_;
  const SqlLogin login_;
  std::string address_;
  std::vector<std::string> notifications_;
  bool prepares_ = false;
  std::map<std::string, std::string> prepared_;  // this connection's names, by their texts
  pgwire::Client client_;
  runtime::TaskScope cancels_;
};

}  // namespace quorate::check
