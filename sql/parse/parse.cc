#include "sql/parse/parse.h"

extern "C" {
#include <pg_query/pg_query.pb-c.h>
}

#include <algorithm>
#include <array>
#include <cstring>
#include <span>

#include "base/memory.h"
#include "base/memory_account.h"
#include "base/work_meter.h"
#include "sql/parse/as_of.h"
#include "sql/parse/command_tag.h"
#include "sql/parse/grammar.h"
#include "sql/parse/length.h"
#include "sql/parse/own_statements.h"
#include "sql/parse/passphrase.h"
#include "values/types/text_io.h"

namespace quorate::sql {

// The library can't pause, and takes up to a microsecond a byte.
constexpr size_t kParsedInPlaceMax = 32 * 1024;

// What a text holds beyond PostgreSQL's grammar.
struct OwnSyntax {
  std::vector<std::pair<size_t, std::string>> moments;  // of AS OF SYSTEM TIME, by where they stood
  std::vector<OwnStatement> statements;
};

class ParseTree {
 public:
  using Memory = std::unique_ptr<std::pmr::memory_resource>;
  ParseTree(std::string source, Memory memory, PgQuery__ParseResult* result, OwnSyntax own)
      : source_(std::move(source)),
        memory_(std::move(memory)),
        result_(result),
        own_(std::move(own)) {}
  ~ParseTree() {
    if (source_.size() > kParsedInPlaceMax) discard_apart(std::move(memory_));
  }
  ParseTree(const ParseTree&) = delete;
  const std::string& source() const { return source_; }
  const PgQuery__ParseResult& result() const { return *result_; }
  const OwnSyntax& own() const { return own_; }

 private:
  std::string source_;
  Memory memory_;
  PgQuery__ParseResult* result_;
  OwnSyntax own_;
};

std::string_view ParsedStatement::source() const {
  return owner_ ? std::string_view(owner_->source()) : std::string_view();
}

std::string_view ParsedStatement::as_of() const {
  for (const auto& [at, moment] : owner_->own().moments)
    if (at >= begin_ && at < begin_ + size_) return moment;
  return {};
}

int32_t error_position(std::string_view source, int32_t byte_offset) {
  count_work(kItemWork + source.size());
  if (byte_offset < 0) return 0;
  size_t end = std::min<size_t>(source.size(), static_cast<size_t>(byte_offset));
  // Each name of a schema change asks, also in a long string of statements. Most of that is ASCII.
  size_t ascii = 0;
  for (std::array<uint64_t, 8> words{}; ascii + sizeof words <= end; ascii += sizeof words) {
    std::memcpy(words.data(), source.data() + ascii, sizeof words);
    const uint64_t bits =
        words[0] | words[1] | words[2] | words[3] | words[4] | words[5] | words[6] | words[7];
    if ((bits & 0x8080808080808080) != 0) break;
  }
  auto characters = static_cast<int32_t>(ascii);
  for (size_t i = ascii; i < end; ++i)
    if ((static_cast<unsigned char>(source[i]) & 0xc0) != 0x80) ++characters;
  return characters + 1;
}

namespace {

// "trailing junk after numeric literal" quotes the junk's first byte, be it a character's first
// one.
std::string whole_characters(std::string_view message) {
  std::string out;
  while (!message.empty()) {
    size_t size = 1;
    while (size < message.size() && (static_cast<unsigned char>(message[size]) & 0xc0) == 0x80)
      ++size;
    if (check_utf8(message.substr(0, size)).ok()) out += message.substr(0, size);
    message.remove_prefix(size);
  }
  return out;
}

// The library's default takes the aligned operator new, which knows nothing of base/memory.h.
class TreeBlocks final : public std::pmr::memory_resource {
  void* do_allocate(size_t bytes, size_t) override { return allocate_memory(bytes); }
  void do_deallocate(void* block, size_t, size_t) override { free_memory(block); }
  bool do_is_equal(const memory_resource& other) const noexcept override { return this == &other; }
};

// `written`: what the client sent, where that differs from the text for the grammar.
Result<std::shared_ptr<const ParseTree>> parse_tree(std::string source, OwnSyntax own = {},
                                                    const TreeChange& change = nullptr,
                                                    std::string_view written = {}) {
  static TreeBlocks* const blocks = new TreeBlocks;  // trees may outlive other static objects
  auto memory = std::make_unique<std::pmr::monotonic_buffer_resource>(blocks);
  ASSIGN_OR_RETURN(PgQuery__ParseResult* const result, run_grammar(source, memory.get()));
  for (size_t i = 0; change && i < result->n_stmts; ++i)
    change(result->stmts[i]->stmt, memory.get());
  return std::make_shared<const ParseTree>(
      written.empty() ? std::move(source) : std::string(written), std::move(memory), result,
      std::move(own));
}

bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\n' || c == '\r' || c == '\f'; }

std::vector<ParsedStatement> statements(const std::shared_ptr<const ParseTree>& tree) {
  std::vector<ParsedStatement> out;
  const PgQuery__ParseResult& result = tree->result();
  std::span<const OwnStatement> later = tree->own().statements;
  for (size_t i = 0; i < result.n_stmts; ++i) {
    const PgQuery__RawStmt& raw = *result.stmts[i];
    size_t begin = static_cast<size_t>(raw.stmt_location);
    size_t size =
        raw.stmt_len > 0 ? static_cast<size_t>(raw.stmt_len) : tree->source().size() - begin;
    while (size > 0 && is_blank(tree->source()[begin])) ++begin, --size;
    const OwnStatement* own = nullptr;
    for (; !later.empty() && later.front().begin < begin + size; later = later.subspan(1))
      if (raw.stmt->node_case == PG_QUERY__NODE__NODE_SELECT_STMT) own = &later.front();
    out.emplace_back(tree, raw.stmt, begin, size, own);
  }
  return out;
}

// The grammar counts the characters of the stand-ins, which are one a byte.
Status placed_in_source(Status error, std::string_view stand_ins, std::string_view source) {
  int32_t before = error.fields().position - 1;
  if (before < 0) return error;
  size_t at = 0;
  for (; at < stand_ins.size(); ++at)
    if ((static_cast<unsigned char>(stand_ins[at]) & 0xc0) != 0x80 && before-- == 0) break;
  return std::move(error).with_position(error_position(source, static_cast<int32_t>(at)));
}

// `refusal`: the grammar's of the text as it is.
Result<std::vector<ParsedStatement>> parse_with_own_syntax(std::string_view sql, Status refusal) {
  const std::optional<TextWithoutAsOf> present = without_as_of(sql);
  const std::string_view source = present ? std::string_view(present->sql) : sql;
  const OwnStatements own = parse_own_statements(source);
  if (!present && own.list.empty() && own.error.ok()) return refusal;
  OwnSyntax syntax{.moments = {}, .statements = own.list};
  if (present) syntax.moments = present->moments;
  const auto tree = parse_tree(own.stand_ins, std::move(syntax), nullptr, sql);
  if (!tree.ok()) return placed_in_source(tree.status(), own.stand_ins, sql);
  if (!own.error.ok()) return placed_in_source(own.error, source, sql);
  std::vector<ParsedStatement> list = statements(*tree);
  size_t moments = 0, ours = 0;
  for (const ParsedStatement& s : list) {
    moments += !s.as_of().empty();
    ours += s.own() != nullptr;
  }
  // AS OF stood alone, twice in one statement, or said nothing; a statement stood inside another.
  if (moments != (*tree)->own().moments.size() || ours != own.list.size()) return refusal;
  return list;
}

Result<std::vector<ParsedStatement>> parse_here(std::string_view sql) {
  RETURN_IF_ERROR(check_length(sql));
  auto tree = parse_tree(std::string(sql));
  if (tree.ok()) return statements(*tree);
  if (tree.status().sqlstate() != sqlstate::kSyntaxError) return tree.status();
  auto own = parse_with_own_syntax(sql, tree.status());
  if (!own.ok()) return without_passphrase(own.status(), sql);
  return own;
}

}  // namespace

Result<std::vector<ParsedStatement>> parse(std::string_view sql) {
  count_work(kItemWork * sql.size());
  if (sql.size() <= kParsedInPlaceMax) return parse_here(sql);
  RETURN_IF_ERROR(check_length(sql));
  ASSIGN_OR_RETURN(MemoryHold hold, hold_memory(library_bytes(sql)));
  return apart([text = copy_counted(sql), hold = std::move(hold)] { return parse_here(text); });
}

Result<ParsedStatement> parse_one(std::string_view sql, const TreeChange& change) {
  RETURN_IF_ERROR(check_length(sql));
  ASSIGN_OR_RETURN(auto tree, parse_tree(std::string(sql), {}, change));
  std::vector<ParsedStatement> list = statements(tree);
  if (list.size() != 1) return internal_error("expected exactly one statement");
  return list[0];
}

std::string_view ParsedStatement::tag() const {
  return own_ != nullptr ? own_->tag : command_tag(*node_);
}

bool ParsedStatement::is_transaction_control() const {
  return node_->node_case == PG_QUERY__NODE__NODE_TRANSACTION_STMT;
}

Status parse_error(std::string_view message, int32_t position) {
  return invalid_argument(whole_characters(message), sqlstate::kSyntaxError)
      .with_position(position);
}

bool ParsedStatement::is_call() const {
  return node_ != nullptr && (node_->node_case == PG_QUERY__NODE__NODE_CALL_STMT ||
                              node_->node_case == PG_QUERY__NODE__NODE_DO_STMT);
}

bool ParsedStatement::is_query() const {
  if (own_ != nullptr) return false;
  if (is_call()) return true;
  switch (node_->node_case) {
    case PG_QUERY__NODE__NODE_SELECT_STMT:
      return node_->select_stmt->into_clause == nullptr;
    case PG_QUERY__NODE__NODE_INSERT_STMT:
    case PG_QUERY__NODE__NODE_UPDATE_STMT:
    case PG_QUERY__NODE__NODE_DELETE_STMT:
    case PG_QUERY__NODE__NODE_MERGE_STMT:
      return true;
    default:
      return false;
  }
}

}  // namespace quorate::sql
