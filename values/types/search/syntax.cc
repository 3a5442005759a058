#include "values/types/search/syntax.h"

#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/types/scan.h"
#include "values/types/text/letters.h"

namespace quorate::sql::search {
namespace {

bool begins_with_class(LetterClass k, std::string_view text) {
  size_t size = 0;
  return !text.empty() && is_in_class(k, first_character(text, &size));
}

// Turns infix order into postfix order.
class WaitingOperators {
 public:
  explicit WaitingOperators(QueryBuilder* out) : out_(out) {}

  void add(NodeKind kind, int distance = 0) {
    if (kind != NodeKind::kNot) release(precedence(kind));
    wait({kind, distance, precedence(kind)});
  }
  void open_parenthesis() { wait({}); }
  // False if none was open. All operators have been passed on then.
  bool close_parenthesis() {
    release(precedence(NodeKind::kOr));
    if (waiting_.empty()) return false;
    waiting_.pop_back();
    return true;
  }

 private:
  struct Entry {
    NodeKind kind = {};
    int distance = 0, precedence = 0;
  };
  void wait(Entry entry) {
    if (waiting_.size() >= kQueryNodesMax) throw Refusal(query_too_large());
    waiting_.push_back(entry);
  }
  void release(int weakest) {
    for (; !waiting_.empty() && waiting_.back().precedence >= weakest; waiting_.pop_back())
      out_->add_operator(waiting_.back().kind, waiting_.back().distance);
  }

  QueryBuilder* out_;
  std::vector<Entry> waiting_;
};

Result<QueryNode> take_operand(SearchText& in) {
  if (in.at_one_of(":")) return in.error();
  QueryNode operand;
  ASSIGN_OR_RETURN(operand.text, in.take_lexeme());
  if (!in.take(':')) return operand;
  while (in.at_one_of("*abcdABCD")) {
    const int weight = weight_of_letter(in.take_character()[0]);
    if (weight < 0)
      operand.prefix = true;
    else
      operand.weights |= static_cast<uint8_t>(1 << weight);
  }
  return operand;
}

// <-> or <3>
Result<int> take_distance(SearchText& in) {
  if (!in.take('<')) return in.error();
  uint64_t distance = 1;
  if (!in.take('-')) {
    if (!in.at_one_of("0123456789")) return in.error();
    if (!in.take_number(10, &distance)) distance = kDistanceMax + 1;
    RETURN_IF_ERROR(check_distance(static_cast<int64_t>(distance)));
  }
  if (!in.take('>') || in.rest.empty()) return in.error();
  return static_cast<int>(distance);
}

// Whether anything follows what a web query ignores.
bool skip_web_noise(SearchText& in) {
  while (in.skip_spaces() && in.at_one_of(kOperatorCharacters)) in.take_character();
  return !in.rest.empty();
}

// As a part of a word, or at the end, "or" is no operator.
bool take_web_or(SearchText& in) {
  SearchText ahead = in;
  if (!ahead.take_word("or") || ahead.rest.empty() || ahead.at_one_of("-_") ||
      begins_with_class(LetterClass::kAlnum, ahead.rest))
    return false;
  ahead.take_character();
  return ahead.skip_spaces() && in.take_word("or");
}

std::string take_web_operand(SearchText& in) {
  std::string text;
  if (in.take('"')) {
    while (!in.rest.empty() && !in.take('"')) text += in.take_character();
    return text;
  }
  do {
    text += in.take_character();
  } while (!in.rest.empty() && !in.at_space() && !in.at_one_of(kOperatorCharacters) &&
           !in.at_one_of("\":"));
  return text;
}

}  // namespace

bool SearchText::at_space() const { return begins_with_class(LetterClass::kSpace, rest); }

bool SearchText::at_one_of(std::string_view characters) const {
  return !rest.empty() && characters.find(rest[0]) != characters.npos;
}

bool SearchText::skip_spaces() {
  count_work(kItemWork);
  while (at_space()) take_character();
  return !rest.empty();
}

std::string_view SearchText::take_character() {
  count_work(kItemWork);
  const std::string_view c = rest.substr(0, next_character(rest, 0));
  rest.remove_prefix(c.size());
  return c;
}

Result<std::string> SearchText::take_lexeme() {
  std::string text;
  const bool quoted = take('\'');
  const auto ends = [&] {
    if (quoted) return take('\'') && !at_one_of("'");
    return rest.empty() || at_space() || (at_one_of(":") && !text.empty()) ||
           (type == oid::kTsquery && at_one_of(kOperatorCharacters));
  };
  while (!ends()) {
    if (rest.empty()) return error();
    if (take('\\') && rest.empty())
      return invalid_argument(fmt::format("there is no escaped character: \"{}\"", whole),
                              sqlstate::kSyntaxError);
    text += take_character();
  }
  if (text.empty()) return error();
  return text;
}

Status SearchText::error(std::string_view what) const {
  return invalid_argument(fmt::format("{} in {}: \"{}\"", what, type_info(type).name, whole),
                          sqlstate::kSyntaxError);
}

void put_quoted_lexeme(std::string_view text, Bytes& out) {
  count_work(kByteWork * text.size());
  out += '\'';
  for (const char c : text) out.append(c == '\'' || c == '\\' ? 2 : 1, c);
  out += '\'';
}

std::string_view take_terminated(WireReader& in) {
  const std::string_view text = in.bytes(in.rest.find('\0'));
  in.bytes(1);
  return text;
}

void QueryBuilder::add_lexeme(QueryNode lexeme) {
  if (query_.nodes.size() >= kQueryNodesMax) throw Refusal(query_too_large());
  query_.push(std::move(lexeme));
  parts_.push_back({.present = true});
}

void QueryBuilder::add_operator(NodeKind kind, int distance) {
  const Part right = parts_.back();
  if (kind == NodeKind::kNot) {
    if (right.present) query_.push({kind});
    return;
  }
  parts_.pop_back();
  Part& left = parts_.back();
  if (kind != NodeKind::kPhrase) {
    if (left.present && right.present) {
      query_.push({kind});
      left = {.present = true};
    } else if (right.present || (!left.present && right.before > left.before)) {
      left = right;
    }
    return;
  }
  const int64_t gap = left.after + distance + right.before;
  if (left.present && right.present)
    query_.push({kind, static_cast<int16_t>(std::min<int64_t>(gap, kDistanceMax))});
  left = {left.present || right.present, left.present ? left.before : gap,
          right.present ? right.after : gap};
}

Status parse_query(std::string_view text, const OperandReader& read, QueryBuilder* out) {
  SearchText in(oid::kTsquery, text);
  if (!in.skip_spaces()) return {};
  WaitingOperators operators(out);
  while (in.skip_spaces()) {
    if (in.take('!')) {
      operators.add(NodeKind::kNot);
      continue;
    }
    if (in.take('(')) {
      operators.open_parenthesis();
      continue;
    }
    ASSIGN_OR_RETURN(QueryNode operand, take_operand(in));
    RETURN_IF_ERROR(read(std::move(operand)));
    while (in.skip_spaces() && in.take(')'))
      if (!operators.close_parenthesis()) return in.error();
    if (in.rest.empty()) return operators.close_parenthesis() ? in.error() : Status();
    if (in.take('&')) {
      operators.add(NodeKind::kAnd);
    } else if (in.take('|')) {
      operators.add(NodeKind::kOr);
    } else {
      ASSIGN_OR_RETURN(const int distance, take_distance(in));
      operators.add(NodeKind::kPhrase, distance);
    }
  }
  return in.error("no operand");
}

Status parse_web_query(std::string_view text, const OperandReader& read, QueryBuilder* out) {
  SearchText in(oid::kTsquery, text);
  if (!in.skip_spaces()) return {};
  WaitingOperators operators(out);
  while (true) {
    while (skip_web_noise(in) && in.take('-')) operators.add(NodeKind::kNot);
    RETURN_IF_ERROR(read({.text = take_web_operand(in)}));
    if (!skip_web_noise(in)) break;
    operators.add(take_web_or(in) ? NodeKind::kOr : NodeKind::kAnd);
  }
  operators.close_parenthesis();
  return {};
}

}  // namespace quorate::sql::search
