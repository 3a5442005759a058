// PL/pgSQL by recursive descent over PostgreSQL's scanner (docs/decisions/0019-routines.md).
//
//   parser.cc             tokens, embedded SQL, declarations
//   parser_control.cc     blocks, branches, loops
//   parser_statements.cc  the other statements
//
// The first error is kept and moves the parser to the end of the text, where every loop ends.
#pragma once

#include "sql/routine/program.h"

namespace quorate::sql::routine {

class Parser {
 public:
  Parser(Program* program, int scope, AnalyzeContext& context)
      : p_(*program), source_(program->routine->body), context_(context), scope_(scope) {}
  Status run();

 private:
  struct Token {
    enum class Kind : uint8_t { kWord, kQuotedWord, kString, kOther, kEnd } kind = Kind::kEnd;
    std::string text;  // of a word: the name that it means
    size_t start = 0, end = 0;
    int line = 1;
  };
  using Words = std::initializer_list<std::string_view>;

  // --- parser.cc ---
  Status scan();
  const Token& token(size_t i) const { return tokens_[std::min(i, tokens_.size() - 1)]; }
  const Token& peek(size_t ahead = 0) const { return token(error_.ok() ? at_ + ahead : SIZE_MAX); }
  bool at_end() const { return peek().kind == Token::Kind::kEnd; }
  bool is(std::string_view word, size_t ahead = 0) const;
  bool is_any(Words words, size_t ahead = 0) const;
  bool is_name(size_t ahead = 0) const;
  bool accept(std::string_view word);
  void expect(std::string_view word);
  std::string name();
  std::string string_value();
  // The dotted name that begins here.
  std::vector<std::string> peek_parts() const;
  void fail(Status error);
  // At the present token.
  void fail(std::string message, SqlState state = sqlstate::kSyntaxError, std::string hint = {});
  void fail_near(std::string_view message = "syntax error");
  // The text from that token up to the present one.
  std::string text_from(size_t first) const;
  // Moves to the first of `ends` outside parentheses.
  void skip_to(Words ends, const char* what);
  Sql* make_sql(Sql::Kind kind, const std::string& prefix, const std::string& text, size_t first);
  Sql* expression(Words ends);
  Sql* query(Words ends);
  void options();
  // `collation` gets the one that %TYPE copies.
  std::optional<Type> copied_type(Oid* collation);
  Type data_type(Oid* collation);
  std::string new_name();
  void declaration(Step* block);
  void cursor_declaration(Declaration* d);
  bool scroll_option();

  // --- parser_control.cc ---
  Steps statements();
  void statement(Step* s);
  std::string label();
  void end_label(const std::string& label);
  void block(Step* s);
  void handlers(Step* s);
  void if_statement(Step* s);
  void case_statement(Step* s);
  void loop(Step* s);
  void for_control(Step* s);
  void foreach_control(Step* s);
  void exit_statement(Step* s);

  // --- parser_statements.cc ---
  void simple_statement(Step* s);
  Reference target();
  void targets(Step* s);
  void assignment(Step* s);
  void sql_statement(Step* s);
  void execute(Step* s);
  // A query, or EXECUTE with USING, up to `end`.
  void row_source(Step* s, std::string_view end);
  void return_statement(Step* s);
  void raise(Step* s);
  std::vector<SqlState> condition(std::string* text);
  void diagnostics(Step* s);
  void cursor_variable(Step* s);
  void cursor_arguments(Step* s);
  void open(Step* s);
  void fetch(Step* s);

  Program& p_;
  const std::string& source_;
  AnalyzeContext& context_;
  std::vector<Token> tokens_;
  size_t at_ = 0;
  int scope_;
  std::vector<const Step*> enclosing_;  // blocks and loops
  size_t depth_ = 0;
  Status error_;
};

}  // namespace quorate::sql::routine
