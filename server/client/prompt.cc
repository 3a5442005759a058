// `quorate sql`: psql, or a prompt that sends SQL and prints the answers.
#include <fmt/format.h>
#include <unistd.h>

#include <iostream>

#include "server/client/connection.h"
#include "sql/parse/script_splitter.h"

namespace quorate::server {
namespace {

void print_copy(PGconn* connection) {
  char* row = nullptr;
  for (int size = 0; (size = PQgetCopyData(connection, &row, 0)) > 0; PQfreemem(row))
    std::cout.write(row, size);
}

// False after an error, which it prints.
bool run_and_print(PGconn* connection, const std::string& sql) {
  char separator[] = "|";
  const PQprintOpt table{.header = 1, .align = 1, .fieldSep = separator};
  bool ok = PQsendQuery(connection, sql.c_str()) == 1;
  while (const PqResult result{PQgetResult(connection), PQclear}) {
    switch (PQresultStatus(result.get())) {
      case PGRES_EMPTY_QUERY:
        break;
      case PGRES_TUPLES_OK:
        PQprint(stdout, result.get(), &table);
        break;
      case PGRES_COMMAND_OK:
        std::cout << PQcmdStatus(result.get()) << '\n';
        break;
      case PGRES_COPY_OUT:
        print_copy(connection);
        break;
      case PGRES_COPY_IN:
        PQputCopyEnd(connection, "this needs psql");
        break;
      default:
        ok = false;
    }
  }
  if (!ok) std::cerr << PQerrorMessage(connection);
  return ok;
}

// A script ends at its first error; a terminal goes on while the connection lives.
bool run_input(PGconn* connection) {
  const bool terminal = ::isatty(STDIN_FILENO) != 0;
  if (terminal) fmt::print("psql is not installed. End statements with a semicolon; \\q quits.\n");
  std::string sql, line;
  sql::ScriptSplitter splitter;
  while (true) {
    if (terminal) std::cout << PQdb(connection) << (sql.empty() ? "=> " : "-> ");
    if (!std::getline(std::cin, line)) return terminal || run_and_print(connection, sql);
    if (!splitter.quoted() && line.starts_with('\\')) {
      if (line == "\\q" || line == "\\q\r") return true;
      std::cerr << "backslash commands other than \\q need psql\n";
      if (!terminal) return false;
      continue;
    }
    sql += line + "\n";
    splitter.read(line);
    if (splitter.quoted() || !splitter.pending().text.empty()) continue;
    const bool ok = run_and_print(connection, sql);
    if (!ok && (!terminal || PQstatus(connection) != CONNECTION_OK)) return false;
    sql.clear();
  }
}

// Returns only if psql can't be run.
void exec_psql(const ClientFlags& flags) {
  std::vector<std::string> words = {"psql"};
  for (const std::string& command : flags.commands) words.push_back("--command=" + command);
  words.insert(words.end(), flags.psql_arguments.begin(), flags.psql_arguments.end());
  std::vector<char*> argv(words.size() + 1, nullptr);
  for (size_t i = 0; i < words.size(); ++i) argv[i] = words[i].data();
  ::execvp(argv[0], argv.data());
}

}  // namespace

Status run_sql(const ClientFlags& flags) {
  RETURN_IF_ERROR(choose_node(flags));
  exec_psql(flags);
  if (!flags.psql_arguments.empty())
    return invalid_argument("\"" + flags.psql_arguments[0] +
                            "\" needs psql, which is not installed");
  ASSIGN_OR_RETURN(const PqConnection connection, connect_to_node());
  bool ok = !flags.commands.empty() || run_input(connection.get());
  for (const std::string& command : flags.commands)
    ok = ok && run_and_print(connection.get(), command);
  return ok ? Status() : aborted("stopped after an error");
}

}  // namespace quorate::server
