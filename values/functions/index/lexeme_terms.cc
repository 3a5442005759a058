// Terms of full-text search.
//
//   tsvector   ordered: 6 bits for each of a lexeme's first 7 characters, then 16 of its hash. So
//              the lexemes with a prefix are a range of terms
//   tsquery    hashed: each lexeme, or the empty text if there is none
#include "values/functions/index/terms.h"
#include "values/types/search/ts_query.h"
#include "values/types/text/letters.h"

namespace quorate::sql {
namespace {

constexpr int kLexemeLetterBits = 6, kLexemeHashBits = 16;

// The terms of all lexemes that begin so.
TermQuery lexemes_from(TermColumn column, std::string_view prefix) {
  uint64_t rank = 0;
  int open_bits = kRankBits;
  for (size_t size = 0; !prefix.empty() && open_bits > kLexemeHashBits;
       prefix.remove_prefix(size)) {
    const char32_t c = first_character(prefix, &size);
    // Digits would fall on the letters from p on.
    const uint64_t code = (c >= '0' && c <= '9' ? c - 32 : c) % (1 << kLexemeLetterBits);
    open_bits -= kLexemeLetterBits;
    rank |= code << open_bits;
  }
  const uint64_t first = column.ordered(rank);
  return TermQuery::between(first, first | ((uint64_t{1} << open_bits) - 1));
}

uint64_t lexeme_term(TermColumn column, std::string_view text) {
  constexpr uint64_t kPrime = 65521;  // the last below 2^16
  return lexemes_from(column, text).low | column.hashed(text) % kPrime;
}

void add_tsvector_terms(TermColumn column, const Datum& value, Terms* out) {
  for (const search::Lexeme& lexeme : search::lexemes_of(value))
    out->push_back(lexeme_term(column, lexeme.text));
}

// A chain of one operator is one level, however long it is. Weights, distances and negations are
// left to the check of the row.
TermQuery lexeme_query(TermColumn column, const search::TsQuery& query, size_t root, size_t depth) {
  using enum search::NodeKind;
  const search::QueryNode& node = query.nodes[root];
  if (node.kind == kLexeme)
    return node.prefix ? lexemes_from(column, node.text)
                       : TermQuery::term(lexeme_term(column, node.text));
  if (node.kind == kNot || depth == kQueryDepthMax) return TermQuery::everything();
  const bool any = node.kind == kOr;
  std::vector<TermQuery> parts;
  for (std::vector<size_t> open = {root}; !open.empty();) {
    const size_t at = open.back();
    open.pop_back();
    const search::NodeKind kind = query.nodes[at].kind;
    if (any ? kind == kOr : kind == kAnd || kind == kPhrase) {
      open.push_back(query.right(at));
      open.push_back(query.left(at));
    } else {
      parts.push_back(lexeme_query(column, query, at, depth + 1));
    }
  }
  return any ? TermQuery::any(std::move(parts)) : TermQuery::all(std::move(parts));
}

Result<TermQuery> search_tsvector(const TermSearch& s) {
  const search::TsQuery query = search::TsQuery::open(s.operand);
  if (query.empty()) return TermQuery::nothing();
  if (query.nodes.size() > 2 * kQueryLeavesMax) return TermQuery::everything();
  return lexeme_query(s.column, query, query.root(), 0);
}

Terms tsquery_lexeme_terms(TermColumn column, const Datum& value) {
  const search::TsQuery query = search::TsQuery::open(value);
  Terms out;
  for (const search::QueryNode& node : query.nodes)
    if (node.kind == search::NodeKind::kLexeme) out.push_back(column.hashed(node.text));
  return out;
}

void add_tsquery_terms(TermColumn column, const Datum& value, Terms* out) {
  const Terms terms = tsquery_lexeme_terms(column, value);
  out->insert(out->end(), terms.begin(), terms.end());
  if (terms.empty()) out->push_back(column.hashed(""));
}

Result<TermQuery> search_tsquery(const TermSearch& s) {
  Terms terms = tsquery_lexeme_terms(s.column, s.operand);
  if (s.op.name == "@>") return TermQuery::all(std::move(terms));
  terms.push_back(s.column.hashed(""));
  return TermQuery::any(std::move(terms));
}

bool answers_tsvector(const SearchOperator& op) { return op.name == "@@" || op.name == "@@@"; }
bool answers_tsquery(const SearchOperator& op) { return op.name == "@>" || op.name == "<@"; }

}  // namespace

const TermOps kTsvectorTerms{add_tsvector_terms, answers_tsvector, search_tsvector};
const TermOps kTsqueryTerms{add_tsquery_terms, answers_tsquery, search_tsquery};

}  // namespace quorate::sql
