#include "values/extensions/pg_trgm/trigram_terms.h"

#include <algorithm>

#include "base/work_meter.h"
#include "values/extensions/pg_trgm/trigrams.h"
#include "values/functions/regex/regex_syntax.h"
#include "values/types/text/collation.h"

namespace quorate::sql::pg_trgm {
namespace {

// A longer pattern, a deeper group or a larger bracket expression narrows nothing.
constexpr size_t kPatternBytesMax = 16384, kPatternDepthMax = 32, kBracketMembersMax = 16;

void add_trigram_terms(TermColumn column, const Datum& text, Terms* out) {
  for (const Trigram trigram : trigrams_of(text.as_bytes(), folding_of(column.order)))
    out->push_back(column.hashed(bytes_of(trigram)));
}

// Gathers the trigrams that every match of a pattern has, whether it ignores case or not.
class PatternTerms {
 public:
  explicit PatternTerms(const TermSearch& search, TrigramReader reader = {})
      : search_(search),
        indexed_(folding_of(search.column.order)),
        matched_(find_collation(search.op.collation)),
        reader_(reader) {}

  void add(Symbol symbol) {
    count_work(kItemWork);
    if (const auto trigram = reader_.take(symbol))
      terms_.push_back(search_.column.hashed(bytes_of(*trigram)));
  }

  // A language may give these another lower case than trigrams do: Turkish I, a final sigma.
  Symbol symbol(char32_t c) const {
    const Alphabet alphabet = matched_ != nullptr ? matched_->alphabet() : Alphabet::kUnicode;
    if (c >= 0x80 && alphabet != Alphabet::kAscii && alphabet != indexed_) return kWildcard;
    if ((c == 'i' || c == 'I') && alphabet == Alphabet::kIcu &&
        matched_->lower("I\u0300") != "i\u0300")
      return kWildcard;
    return symbol_of(c, indexed_);
  }

  void add(const RegexTree& tree, const RegexNode& node, size_t depth) {
    using enum RegexNode::Kind;
    if (depth > kPatternDepthMax || node.kind == kReference ||
        (node.kind == kRepeat && node.min == 0)) {
      add(kWildcard);
    } else if (node.kind == kSet) {
      add(symbol(tree.sets[node.set]));
    } else if (node.kind == kAssertion) {
      if (node.assertion <= RegexAssertion::kLineEnd) add(kBetweenWords);
    } else if (node.kind == kChoice && node.parts.size() > 1) {
      add_choice(tree, node, depth);
    } else if (node.kind != kLook) {
      for (const RegexNodePtr& part : node.parts) add(tree, *part, depth + 1);
      if (node.kind == kRepeat && node.max != 1) add(kWildcard);
    }
  }

  TermQuery finish() {
    choices_.insert(choices_.begin(), TermQuery::all(std::move(terms_)));
    return TermQuery::all(std::move(choices_));
  }

 private:
  Symbol symbol(const LetterSet& set) const {
    const std::u32string members = set.members(kBracketMembersMax);
    const auto differs = [&](char32_t c) { return symbol(c) != symbol(members[0]); };
    return members.empty() || std::ranges::any_of(members, differs) ? kWildcard
                                                                    : symbol(members[0]);
  }

  void add_choice(const RegexTree& tree, const RegexNode& node, size_t depth) {
    std::vector<TermQuery> branches;
    for (const RegexNodePtr& part : node.parts) {
      PatternTerms branch(search_, reader_);
      branch.add(tree, *part, depth + 1);
      branches.push_back(branch.finish());
    }
    choices_.push_back(TermQuery::any(std::move(branches)));
    add(kWildcard);
  }

  const TermSearch& search_;
  const Alphabet indexed_;
  const Collation* const matched_;  // of the operator; may be null
  TrigramReader reader_;
  Terms terms_;
  std::vector<TermQuery> choices_;
};

// A pattern that is not valid narrows nothing, so the check of a row reports it.
TermQuery search_like(const TermSearch& s) {
  PatternTerms terms(s);
  bool escaped = false;
  size_t size = 0;
  for (BytesView rest = s.operand.as_bytes(); !rest.empty(); rest.remove_prefix(size)) {
    const char32_t c = first_character(rest, &size);
    const bool wild = !escaped && (c == '%' || c == '_');
    escaped = !escaped && c == '\\';
    if (!escaped) terms.add(wild ? kWildcard : terms.symbol(c));
  }
  terms.add(kBetweenWords);
  return escaped ? TermQuery::everything() : terms.finish();
}

TermQuery search_regex(const TermSearch& s) {
  RegexOptions options;
  options.ignore_case = true;  // as ~ of citext does
  const Result<RegexTree> tree = parse_regex(s.operand.as_bytes(), &options);
  if (!tree.ok()) return TermQuery::everything();
  PatternTerms terms(s);
  terms.add(kWildcard);
  terms.add(*tree, *tree->root, 0);
  return terms.finish();
}

Result<TermQuery> search_trigrams(const TermSearch& s) {
  const std::string_view op = s.op.name;
  if (s.operand.as_bytes().size() > kPatternBytesMax) return TermQuery::everything();
  if (op.starts_with('~')) return op.starts_with("~~") ? search_like(s) : search_regex(s);
  Terms terms;
  add_trigram_terms(s.column, s.operand, &terms);
  if (s.op.comparison == ComparisonKind::kEqual) return TermQuery::all(std::move(terms));
  const Extent extent = op == "%" ? Extent::kWhole : op == "%>" ? Extent::kStretch : Extent::kWords;
  ASSIGN_OR_RETURN(const double least, threshold(extent, s.context));
  size_t needed = 0;
  while (needed <= terms.size() && share_of(needed, terms.size()) < least) ++needed;
  return TermQuery::at_least(needed, terms);
}

bool answers_trigrams(const SearchOperator& op) {
  constexpr std::string_view kNames[] = {"~~", "~~*", "~", "~*", "%", "%>", "%>>"};
  return op.comparison == ComparisonKind::kEqual || std::ranges::count(kNames, op.name) > 0;
}

}  // namespace

const TermOps kTrigramTerms{add_trigram_terms, answers_trigrams, search_trigrams};

}  // namespace quorate::sql::pg_trgm
