#include "server/assess/dump_reader.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>

#include "server/assess/report_text.h"
#include "server/client/connection.h"
#include "sql/parse/tokens.h"

namespace quorate::server {
namespace {

using ConnectionOptions = std::unique_ptr<PQconninfoOption, decltype(&PQconninfoFree)>;

bool is_dump_archive(const std::string& path) {
  std::error_code ignored;
  if (std::filesystem::is_directory(path, ignored)) return true;
  if (!std::filesystem::is_regular_file(path, ignored)) return false;
  std::string head(8, '\0');
  std::ifstream(path, std::ios::binary).read(head.data(), 8);
  return head.starts_with("PGDMP") || head.starts_with("toc.dat");
}

// `\connect shop`, `\c "Shop"`, or `\connect -reuse-previous=on "dbname='my shop'"`.
std::string connected_database(std::string_view line) {
  std::string name;
  if (const size_t open = line.find('"'); open != std::string_view::npos) {
    for (size_t i = open + 1; i < line.rfind('"'); i += line[i] == '"' ? 2 : 1) name += line[i];
  } else {
    line.remove_prefix(std::min(line.find_first_not_of(' ', line.find(' ')), line.size()));
    name = line.substr(0, line.find_first_of(" ;"));
  }
  const ConnectionOptions options(PQconninfoParse(name.c_str(), nullptr), PQconninfoFree);
  for (const PQconninfoOption* o = options.get(); o != nullptr && o->keyword != nullptr; ++o) {
    if (o->val != nullptr && std::string_view(o->keyword) == "dbname") return o->val;
  }
  return name;
}

// psql's commands that neither run nor change a statement. `\d` stands for all that describe objects.
bool is_harmless_command(std::string_view command) {
  constexpr std::string_view kHarmless[] = {"restrict", "unrestrict", "set",   "unset", "encoding",
                                            "echo",     "qecho",      "warn",  "pset",  "timing",
                                            "x",        "t",          "a",     "o",     "if",
                                            "elif",     "else",       "endif", "cd"};
  return command.starts_with('d') || std::ranges::count(kHarmless, command) > 0;
}

bool is_keyword(std::string_view word, std::string_view keyword) {
  return word.size() == keyword.size() &&
         ::strncasecmp(word.data(), keyword.data(), word.size()) == 0;
}

// psql ends a command at a backslash outside quotes, or at a carriage return. SQL or another command
// may follow.
bool has_more_after_command(std::string_view line) {
  char quote = 0;
  for (size_t i = 1; i < line.size(); ++i) {
    const char c = line[i];
    if (c == '\r' || (c == '\\' && quote == 0)) return true;
    if (c == '\\' && quote == '\'') {
      ++i;
    } else if (c == quote) {
      quote = 0;
    } else if (quote == 0 && (c == '\'' || c == '"' || c == '`')) {
      quote = c;
    }
  }
  return false;
}

// The token after the FROM or TO of a COPY, which names the other side. None: the text is no COPY.
struct CopySide {
  size_t start = 0, end = 0;
  bool is_source = false;
};
std::optional<CopySide> other_side_of_copy(std::string_view text) {
  const std::vector<sql::ScannedToken> tokens = sql::scan_tokens(text);
  int depth = 0;
  for (size_t i = 0; i + 1 < tokens.size(); ++i) {
    depth += (tokens[i].kind == '(') - (tokens[i].kind == ')');
    const std::string_view word = text.substr(tokens[i].start, tokens[i].end - tokens[i].start);
    const bool from = is_keyword(word, "from");
    if (depth != 0 || (!from && !is_keyword(word, "to"))) continue;
    const sql::ScannedToken& side = tokens[i + 1];
    const bool program = is_keyword(text.substr(side.start, side.end - side.start), "program") &&
                         i + 2 < tokens.size();
    return CopySide{side.start, tokens[i + 1 + program].end, from};
  }
  return std::nullopt;
}

}  // namespace

bool rows_follow(const DumpStatement& s) {
  if (s.words.empty() || s.words[0] != "copy") return false;
  const std::optional<CopySide> side = other_side_of_copy(s.text);
  return side && side->is_source &&
         is_keyword(s.text.substr(side->start, side->end - side->start), "stdin");
}

DumpReader::~DumpReader() {
  if (file_ != nullptr) gzclose(file_);
  if (child_ == 0) return;
  ::kill(child_, SIGKILL);
  ::waitpid(child_, nullptr, 0);
}

bool names_a_server(const std::string& source) {
  return (source.find("://") != std::string::npos || source.find('=') != std::string::npos) &&
         ::access(source.c_str(), F_OK) != 0;
}

Status DumpReader::open(const std::string& source) {
  if (names_a_server(source)) {
    return spawn({"pg_dump", "--schema-only", "--create", "--encoding=UTF8",
                  "--lock-wait-timeout=60s", "--dbname=" + source});
  }
  if (is_dump_archive(source))
    return spawn({"pg_restore", "--schema-only", "--create", "--file=-", "--", source});
  file_ = source == "-" ? gzdopen(::dup(STDIN_FILENO), "r") : gzopen(source.c_str(), "r");
  if (file_ != nullptr) return {};
  return not_found(fmt::format("could not open \"{}\": {}", source, std::strerror(errno)));
}

Status DumpReader::spawn(std::vector<std::string> words) {
  program_ = words[0];
  std::vector<char*> argv(words.size() + 1, nullptr);
  for (size_t i = 0; i < words.size(); ++i) argv[i] = words[i].data();
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return unavailable("could not make a pipe");
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
  const int error = ::posix_spawnp(&child_, argv[0], &actions, nullptr, argv.data(), environ);
  posix_spawn_file_actions_destroy(&actions);
  ::close(ends[1]);
  file_ = gzdopen(ends[0], "r");
  if (error == 0) return {};
  child_ = 0;
  return not_found(fmt::format("could not run {}: {}", program_, std::strerror(error)))
      .with_hint("Install PostgreSQL's client programs, or give a dump in plain SQL.");
}

bool DumpReader::next_line(size_t most) {
  line_.clear();
  ++number_;
  int c = 0;
  while ((c = gzgetc(file_)) >= 0 && c != '\n') {
    if (line_.size() < most) line_ += static_cast<char>(c);
  }
  if (line_.ends_with('\r')) line_.pop_back();
  if (number_ == 1 && line_.starts_with("\xEF\xBB\xBF")) line_.erase(0, 3);
  return c >= 0 || !line_.empty();
}

Result<std::vector<DumpStatement>> DumpReader::read_command(
    const std::function<Status(const std::string&)>& on_connect) {
  const std::string command = line_.substr(1, line_.find_first_of(" \t\\", 1) - 1);
  const bool connects = command == "c" || command == "connect";
  const bool copies = is_keyword(command, "copy");
  const bool hides_sql = has_more_after_command(line_);
  if (hides_sql || (!connects && !copies && !is_harmless_command(command))) {
    return unimplemented(fmt::format("line {}: {}\\{}", number_,
                                     hides_sql ? "more text after " : "", printable(command)));
  }
  if (connects) RETURN_IF_ERROR(on_connect(connected_database(line_)));
  if (!copies) return std::vector<DumpStatement>();
  // The server gets a COPY with the client, whatever file psql uses.
  DumpStatement copy{.text = line_.substr(1), .words = {"copy"}, .line = number_};
  if (rows_follow(copy)) RETURN_IF_ERROR(skip_rows());
  if (const std::optional<CopySide> side = other_side_of_copy(copy.text)) {
    // The name of a file need not be quoted.
    const size_t end = std::min(copy.text.find_first_of(" \t;", side->end), copy.text.size());
    copy.text.replace(side->start, end - side->start, side->is_source ? "STDIN" : "STDOUT");
  }
  return std::vector{std::move(copy)};
}

Status DumpReader::skip_rows() {
  while (next_line(4)) {
    if (line_ == "\\.") return {};
  }
  return invalid_argument("the dump ends inside the rows of a COPY");
}

Status DumpReader::check_end() {
  int error = Z_OK, status = 0;
  const char* message = gzerror(file_, &error);
  if (error != Z_OK) return invalid_argument(fmt::format("could not read {}", message));
  if (child_ != 0) ::waitpid(std::exchange(child_, 0), &status, 0);
  return status == 0 ? Status() : aborted(program_ + " failed");
}

Status DumpReader::read(const std::function<Status(const DumpStatement&)>& on_statement,
                        const std::function<Status(const std::string&)>& on_connect) {
  sql::ScriptSplitter splitter;
  bool unfinished = false;
  while (next_line(kStatementMax)) {
    if (line_.find('\0') != std::string::npos) {
      return invalid_argument(fmt::format("line {} is not SQL in UTF-8", number_))
          .with_hint("Convert UTF-16 with iconv. Give an archive by its path, not compressed.");
    }
    if (splitter.pending().text.size() + line_.size() >= kStatementMax)
      return resource_exhausted(fmt::format("line {}: a statement exceeds 256 MiB", number_));
    if (!splitter.quoted() && line_.starts_with("-- PostgreSQL database dump"))
      unfinished = !line_.ends_with("complete");
    if (!splitter.quoted() && line_.starts_with('\\')) {
      ASSIGN_OR_RETURN(const std::vector<DumpStatement> meant, read_command(on_connect));
      for (const DumpStatement& s : meant) RETURN_IF_ERROR(on_statement(s));
      continue;
    }
    // Nobody has the lines of a program's output.
    for (const DumpStatement& s : splitter.read(line_, program_.empty() ? number_ : 0)) {
      RETURN_IF_ERROR(on_statement(s));
      if (rows_follow(s)) RETURN_IF_ERROR(skip_rows());
    }
  }
  RETURN_IF_ERROR(check_end());
  if (unfinished || splitter.quoted()) return invalid_argument("the dump is cut short");
  return on_statement(splitter.pending());
}

}  // namespace quorate::server
