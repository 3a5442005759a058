// A lesson's SQL client. It is an ordinary client of a node, and its answers are text for people.
#pragma once

#include <functional>
#include <string>

#include "server/client/connection.h"

namespace quorate::server {

class LessonSession {
 public:
  // Connects first where needed. `database`: a name or a connection string.
  // The timeout is set at login, because a node without a schema lease refuses SET.
  void send(int port, const std::string& database, int timeout_ms, const std::string& sql);
  // The last result: a table, a command tag, or "ERROR", the SQLSTATE and the message.
  std::string receive(const std::function<bool()>& give_up);

 private:
  PqConnection connection_{nullptr, PQfinish};
};

}  // namespace quorate::server
