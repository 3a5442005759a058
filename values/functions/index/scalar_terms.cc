// Terms of whole values, of any length.
//
//   kEqualTerms     hashed: the key encoding
//   kOrderedTerms   ordered: the first bits of the key encoding, or an integer's rank. Types held
//                   in bytes have the hashed term too, since many values begin alike
#include "values/functions/index/terms.h"
#include "values/types/key_encoding.h"
#include "values/types/type_ops.h"

namespace quorate::sql {
namespace {

Rep rep_of_column(TermColumn column) { return type_info(stored_as(column.type)).rep; }

Bytes scalar_key(TermColumn column, const Datum& value) {
  Bytes key;
  encode_key(Type{column.type}, value, false, false, key);
  return key;
}

// Exact below 2^56. Above that, 128 neighbours share a rank.
uint64_t integer_rank(int64_t value) {
  constexpr uint64_t kExact = uint64_t{1} << 56, kZero = 2 * kExact;
  auto size = static_cast<uint64_t>(value < 0 ? ~value : value);
  if (size >= kExact) size = kExact + (size >> 7);
  return value < 0 ? kZero - 1 - size : kZero + size;
}

uint64_t ranked_term(TermColumn column, const Datum& value) {
  if (rep_of_column(column) == Rep::kInt) return column.ordered(integer_rank(value.as_int()));
  Bytes head = scalar_key(column, value).substr(1, sizeof(uint64_t));
  head.resize(sizeof(uint64_t));
  return column.ordered(from_big_endian(head) >> (64 - kRankBits));
}

void add_equal_term(TermColumn column, const Datum& value, Terms* out) {
  out->push_back(column.hashed(scalar_key(column, value)));
}

Result<TermQuery> search_equal(const TermSearch& s) {
  return TermQuery::term(s.column.hashed(scalar_key(s.column, s.operand)));
}

void add_ordered_terms(TermColumn column, const Datum& value, Terms* out) {
  out->push_back(ranked_term(column, value));
  if (rep_of_column(column) == Rep::kBytes) add_equal_term(column, value, out);
}

Result<TermQuery> search_ordered(const TermSearch& s) {
  using enum ComparisonKind;
  const ComparisonKind kind = s.op.comparison;
  if (kind == kEqual && rep_of_column(s.column) == Rep::kBytes) return search_equal(s);
  const uint64_t term = ranked_term(s.column, s.operand);
  const bool below = kind == kLess || kind == kLessEqual, above = !below && kind != kEqual;
  return TermQuery::between(below ? s.column.ordered(0) : term,
                            above ? s.column.ordered(kRankMax) : term, true);
}

bool answers_equal(const SearchOperator& op) { return op.comparison == ComparisonKind::kEqual; }
bool answers_ordered(const SearchOperator& op) { return op.comparison != ComparisonKind::kNone; }

}  // namespace

const TermOps kEqualTerms{add_equal_term, answers_equal, search_equal, true};
const TermOps kOrderedTerms{add_ordered_terms, answers_ordered, search_ordered, true};

}  // namespace quorate::sql
