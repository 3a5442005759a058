// Reads the text of a tsvector or tsquery, and builds queries.
#pragma once

#include <functional>

#include "values/types/search/ts_query.h"

namespace quorate::sql::search {

inline constexpr std::string_view kOperatorCharacters = "!&|()<";

// Consumes UTF-8 from the front.
struct SearchText : TextReader {
  SearchText(Oid type, std::string_view text) : TextReader{text}, type(type), whole(text) {}

  bool at_space() const;
  bool at_one_of(std::string_view characters) const;
  // Whether anything follows them.
  bool skip_spaces();
  std::string_view take_character();
  // With or without quotes. A tsquery's ends at an operator.
  Result<std::string> take_lexeme();
  // 42601 `<what> in tsquery: "<the text>"`.
  Status error(std::string_view what = "syntax error") const;

  Oid type;
  std::string_view whole;
};

void put_quoted_lexeme(std::string_view text, Bytes& out);
// Of a binary form: the bytes before the next zero, which is consumed too.
std::string_view take_terminated(WireReader& in);

// Takes a query in postfix order. Stop words leave it with their operators, and widen the phrases
// that they stood in. Throws a Refusal beyond kQueryNodesMax.
class QueryBuilder {
 public:
  void add_lexeme(QueryNode lexeme);
  void add_stop_word() { parts_.emplace_back(); }
  void add_operator(NodeKind kind, int distance = 1);
  // Not even a stop word was added.
  bool is_blank() const { return parts_.empty(); }
  const TsQuery& query() const { return query_; }

 private:
  struct Part {
    bool present = false;
    // How many positions stop words take at its ends. If it is not present, both are its width.
    int64_t before = 0, after = 0;
  };
  std::vector<Part> parts_;
  TsQuery query_;
};

// Adds one subtree to the builder for an operand as it was written.
using OperandReader = std::function<Status(QueryNode operand)>;
// The syntax of tsquery and to_tsquery().
Status parse_query(std::string_view text, const OperandReader& read, QueryBuilder* out);
// That of websearch_to_tsquery(), which has no errors.
Status parse_web_query(std::string_view text, const OperandReader& read, QueryBuilder* out);

}  // namespace quorate::sql::search
