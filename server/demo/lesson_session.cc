#include "server/demo/lesson_session.h"

#include <fmt/format.h>
#include <poll.h>

#include <algorithm>

namespace quorate::server {
namespace {

constexpr int kRowsShownMax = 100;
constexpr int kAnswerPollMs = 50;

std::string table_text(const PGresult* result) {
  const int rows = std::min(PQntuples(result), kRowsShownMax), columns = PQnfields(result);
  std::vector<std::string> lines(static_cast<size_t>(rows) + 2);
  for (int column = 0; column < columns; ++column) {
    std::vector<std::string> cells = {PQfname(result, column), ""};
    for (int row = 0; row < rows; ++row) cells.emplace_back(PQgetvalue(result, row, column));
    size_t width = 0;
    for (const std::string& cell : cells) width = std::max(width, cell.size());
    const bool last = column + 1 == columns;
    for (size_t i = 0; i < lines.size(); ++i) {
      if (i == 1)
        lines[i] += std::string(width + 2, '-') + (last ? "" : "+");
      else
        lines[i] += last ? " " + cells[i] : fmt::format(" {:<{}} |", cells[i], width);
    }
  }
  return fmt::format("{}", fmt::join(lines, "\n"));
}

std::string connection_error(std::string_view message) {
  return fmt::format("ERROR 08006: {}", message.substr(0, message.find('\n')));
}

std::string result_text(PGresult* result) {
  if (PQresultStatus(result) == PGRES_TUPLES_OK) return table_text(result);
  if (PQresultStatus(result) == PGRES_COMMAND_OK) return PQcmdStatus(result);
  const auto field = [result](const char* label, int code) {
    const char* text = PQresultErrorField(result, code);
    return text == nullptr ? "" : std::string(label) + text;
  };
  const std::string state = field("ERROR ", PG_DIAG_SQLSTATE);
  if (state.empty()) return connection_error(PQresultErrorMessage(result));
  return state + field(": ", PG_DIAG_MESSAGE_PRIMARY) +
         field("\nDETAIL: ", PG_DIAG_MESSAGE_DETAIL) + field("\nHINT: ", PG_DIAG_MESSAGE_HINT);
}

}  // namespace

void LessonSession::send(int port, const std::string& database, int timeout_ms,
                         const std::string& sql) {
  if (PQstatus(connection_.get()) != CONNECTION_OK) {
    // These override the user's PG* variables. A lesson writes right after a fault, where a guess
    // would turn a refusal into an unknown outcome.
    const std::string settings = fmt::format(
        "host=127.0.0.1 hostaddr=127.0.0.1 port={} user=postgres connect_timeout=5 "
        "options='-c statement_timeout={} -c quorate.guess_writes=off' "
        "gssencmode=disable sslmode=disable application_name='quorate learn' {}{}",
        port, timeout_ms, database.find('=') == database.npos ? "dbname=" : "", database);
    connection_.reset(PQconnectdb(settings.c_str()));
    if (PQstatus(connection_.get()) != CONNECTION_OK) return;
    PQsetNoticeProcessor(connection_.get(), [](void*, const char*) {}, nullptr);
  }
  PQsendQuery(connection_.get(), sql.c_str());
}

std::string LessonSession::receive(const std::function<bool()>& give_up) {
  PGconn* const connection = connection_.get();
  for (std::string text; PQstatus(connection) == CONNECTION_OK;) {
    if (PQisBusy(connection) == 0) {
      const PqResult result(PQgetResult(connection), PQclear);
      if (result == nullptr) return text;
      text = result_text(result.get());
    } else if (give_up()) {
      connection_.reset();
      return connection_error("no answer");
    } else {
      pollfd socket{PQsocket(connection), POLLIN, 0};
      if (::poll(&socket, 1, kAnswerPollMs) > 0) PQconsumeInput(connection);
    }
  }
  return connection_error(PQerrorMessage(connection));
}

}  // namespace quorate::server
