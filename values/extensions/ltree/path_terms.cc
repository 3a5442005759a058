#include "values/extensions/ltree/path_terms.h"

#include "values/extensions/ltree/queries.h"
#include "values/types/array.h"
#include "values/types/text/letters.h"
#include "values/types/type_ops.h"

namespace quorate::sql::ltree {
namespace {

constexpr size_t kPrefixLevelsMax = 32;
// A search for the ancestors of a deeper path reads all rows.
constexpr size_t kAncestorsMax = 1024;

uint64_t marked_term(TermColumn column, char mark, std::string_view text) {
  return column.hashed(std::string(1, mark).append(text));
}

uint64_t rank_term(TermColumn column, std::string_view path) {
  Bytes head(path.substr(0, sizeof(uint64_t)));
  head.resize(sizeof(uint64_t));
  return column.ordered(from_big_endian(head) >> (64 - kRankBits));
}

void add_hashed_terms(TermColumn column, std::string_view path, Terms* out) {
  const Labels labels = split(path);
  out->push_back(marked_term(column, '=', path));
  for (size_t i = 0; i < labels.size(); ++i) {
    out->push_back(marked_term(column, '~', lower_text(labels[i])));
    if (i < kPrefixLevelsMax)
      out->push_back(marked_term(column, '<', joined({labels.data(), i + 1})));
  }
}

void add_path_terms(TermColumn column, const Datum& value, Terms* out) {
  add_hashed_terms(column, value.as_bytes(), out);
  out->push_back(rank_term(column, value.as_bytes()));
}

void add_element_terms(TermColumn column, const Datum& value, Terms* out) {
  const Array array = Array::open(value);
  for (const Datum& path : array.values)
    if (!path.is_null()) add_hashed_terms(column, path.as_bytes(), out);
}

TermQuery descendants_of(TermColumn column, std::string_view path) {
  const Labels labels = split(path);
  if (labels.empty()) return TermQuery::everything();
  const size_t levels = std::min(labels.size(), kPrefixLevelsMax);
  return TermQuery::term(marked_term(column, '<', joined({labels.data(), levels})));
}

TermQuery ancestors_of(TermColumn column, std::string_view path) {
  const Labels labels = split(path);
  if (labels.size() > kAncestorsMax) return TermQuery::everything();
  Terms terms;
  for (size_t n = 0; n <= labels.size(); ++n)
    terms.push_back(marked_term(column, '=', joined({labels.data(), n})));
  return TermQuery::any(std::move(terms));
}

TermQuery with_word(TermColumn column, const Word& word) {
  if (word.prefix || word.by_parts) return TermQuery::everything();
  return TermQuery::term(marked_term(column, '~', lower_text(word.text)));
}

bool is_one_label(const Level& level) {
  if (level.words.size() != 1 || level.negated || level.least != 1 || level.most != 1) return false;
  const Word& word = level.words[0];
  return !word.prefix && !word.by_parts && !word.any_case;
}

Result<TermQuery> matching_pattern(TermColumn column, std::string_view text) {
  ASSIGN_OR_RETURN(const Pattern pattern, parse_pattern(text));
  auto level = pattern.begin();
  std::string start;
  for (; level != pattern.end() && is_one_label(*level); ++level)
    start.append(start.empty() ? "" : ".").append(level->words[0].text);
  if (level == pattern.end()) return TermQuery::term(marked_term(column, '=', start));
  std::vector<TermQuery> parts = {descendants_of(column, start)};
  for (; level != pattern.end(); ++level) {
    if (level->words.empty() || level->negated || level->least == 0) continue;
    std::vector<TermQuery> choices;
    for (const Word& word : level->words) choices.push_back(with_word(column, word));
    parts.push_back(TermQuery::any(std::move(choices)));
  }
  return TermQuery::all(std::move(parts));
}

Result<TermQuery> matching_any_pattern(TermColumn column, const Array& patterns) {
  std::vector<TermQuery> parts;
  for (const Datum& pattern : patterns.values) {
    if (pattern.is_null()) return TermQuery::everything();  // for the operator to refuse
    ASSIGN_OR_RETURN(parts.emplace_back(), matching_pattern(column, pattern.as_bytes()));
  }
  return TermQuery::any(std::move(parts));
}

TermQuery compared_with(TermColumn column, ComparisonKind kind, std::string_view path) {
  using enum ComparisonKind;
  if (kind == kEqual) return TermQuery::term(marked_term(column, '=', path));
  const uint64_t term = rank_term(column, path);
  return kind == kLess || kind == kLessEqual
             ? TermQuery::between(column.ordered(0), term, true)
             : TermQuery::between(term, column.ordered(kRankMax), true);
}

Result<TermQuery> search_paths(const TermSearch& s) {
  const BytesView operand = s.operand.as_bytes();
  if (s.op.comparison != ComparisonKind::kNone)
    return compared_with(s.column, s.op.comparison, operand);
  if (s.op.name == "<@") return descendants_of(s.column, operand);
  if (s.op.name == "@>") return ancestors_of(s.column, operand);
  if (s.op.name == "~") return matching_pattern(s.column, operand);
  if (s.op.name == "?") return matching_any_pattern(s.column, Array::open(s.operand));
  ASSIGN_OR_RETURN(const BooleanQuery query, parse_text_query(operand));
  return query.terms([&](std::string_view word) { return with_word(s.column, Word::read(word)); });
}

bool answers_elements(const SearchOperator& op) {
  if (op.operand == kPath) return op.name == "<@" || op.name == "@>";
  return (op.operand == kPattern && op.name == "~") ||
         (op.operand == kPatterns && op.name == "?") ||
         (op.operand == kTextQuery && op.name == "@");
}

bool answers_paths(const SearchOperator& op) {
  return op.comparison != ComparisonKind::kNone || answers_elements(op);
}

}  // namespace

const TermOps kPathTerms{add_path_terms, answers_paths, search_paths};
const TermOps kPathArrayTerms{add_element_terms, answers_elements, search_paths};

}  // namespace quorate::sql::ltree
