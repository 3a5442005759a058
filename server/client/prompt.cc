// `quorate sql`: psql, or a prompt that sends SQL and prints the answers.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <iostream>

#include "server/client/connection.h"

namespace quorate::server {
namespace {

// Follows quotes, comments and parentheses over lines, to tell whether the input ends a statement.
class StatementEnd {
 public:
  void read(std::string_view line) {
    while (!line.empty()) line.remove_prefix(std::min(step(line), line.size()));
  }
  bool quoted() const { return !quote_.empty() || comments_ > 0; }
  bool reached() const { return !quoted() && parentheses_ <= 0 && last_ == ';'; }

 private:
  static size_t word_end(std::string_view text, bool with_dollar) {
    size_t end = 0;
    for (const unsigned char c : text) {
      if (!std::isalnum(c) && c != '_' && c < 0x80 && (c != '$' || !with_dollar)) break;
      ++end;
    }
    return end;
  }

  // These return the number of bytes that they have read.
  size_t step(std::string_view text) {
    if (!quote_.empty()) return step_in_quote(text);
    if (text.starts_with("/*") || (comments_ > 0 && text.starts_with("*/"))) {
      comments_ += text[0] == '/' ? 1 : -1;
      return 2;
    }
    if (comments_ > 0 || std::isspace(static_cast<unsigned char>(text[0]))) return 1;
    if (text.starts_with("--")) return text.size();
    last_ = text[0];
    escapes_ = text.starts_with("E'") || text.starts_with("e'");
    if (escapes_) {
      quote_ = text.substr(1, 1);
      return 2;
    }
    if (last_ == '(') ++parentheses_;
    if (last_ == ')') --parentheses_;
    if (last_ == '\'' || last_ == '"') quote_ = last_;
    if (last_ == '$') {
      const size_t end = 1 + word_end(text.substr(1), false);
      if (text.substr(end).starts_with('$')) quote_ = text.substr(0, end + 1);
    }
    return quote_.empty() ? std::max<size_t>(1, word_end(text, true)) : quote_.size();
  }

  size_t step_in_quote(std::string_view text) {
    if (escapes_ && (text[0] == '\\' || text.starts_with("''"))) return 2;
    if (!text.starts_with(quote_)) return 1;
    const size_t size = quote_.size();
    quote_.clear();
    return size;
  }

  std::string quote_;  // what closes the open quote
  bool escapes_ = false;
  int comments_ = 0, parentheses_ = 0;
  char last_ = ';';
};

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
  StatementEnd end;
  while (true) {
    if (terminal) std::cout << PQdb(connection) << (sql.empty() ? "=> " : "-> ");
    if (!std::getline(std::cin, line)) return terminal || run_and_print(connection, sql);
    if (!end.quoted() && line.starts_with('\\')) {
      if (line == "\\q" || line == "\\q\r") return true;
      std::cerr << "backslash commands other than \\q need psql\n";
      if (!terminal) return false;
      continue;
    }
    sql += line + "\n";
    end.read(line);
    if (!end.reached()) continue;
    const bool ok = run_and_print(connection, sql);
    if (!ok && (!terminal || PQstatus(connection) != CONNECTION_OK)) return false;
    sql.clear();
    end = {};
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
