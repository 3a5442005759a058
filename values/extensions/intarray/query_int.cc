#include "values/extensions/intarray/query_int.h"

#include "values/extensions/boolean_query.h"
#include "values/types/array.h"
#include "values/types/scan.h"
#include "values/types/type_ops.h"

namespace quorate::sql::intarray {
namespace {

// PostgreSQL reads an operand as C does: a leading zero makes it octal, and "-" is zero.
int64_t operand_value(std::string_view operand) {
  return std::strtoll(std::string(operand).c_str(), nullptr, 0);
}

Result<size_t> operand_size(std::string_view text) {
  constexpr size_t kOperandBytesMax = 15;
  size_t size = text.starts_with('-');
  while (size < text.size() && size <= kOperandBytesMax && is_digit(text[size])) ++size;
  const int64_t value = operand_value(text.substr(0, size));
  if (size == 0 || size > kOperandBytesMax || value < INT32_MIN || value > INT32_MAX)
    return invalid_argument("syntax error", sqlstate::kSyntaxError);
  return size;
}

uint64_t number_term(TermColumn column, int64_t number) {
  return column.hashed(big_endian(static_cast<uint32_t>(number), 4));
}

void add_number_terms(TermColumn column, const Datum& value, Terms* out) {
  const Array array = Array::open(value);
  for (const Datum& element : array.values)
    if (!element.is_null()) out->push_back(number_term(column, element.as_int()));
}

Result<TermQuery> search_numbers(const TermSearch& s) {
  if (s.op.operand == kQuery) {
    ASSIGN_OR_RETURN(const auto query, BooleanQuery::parse(s.operand.as_bytes(), operand_size));
    return query.terms([&](std::string_view operand) {
      return TermQuery::term(number_term(s.column, operand_value(operand)));
    });
  }
  Terms terms;
  add_number_terms(s.column, s.operand, &terms);
  return s.op.name == "&&" ? TermQuery::any(std::move(terms)) : TermQuery::all(std::move(terms));
}

// Also the built-in operators, which a query gets if the extension is not on its search path.
bool answers_numbers(const SearchOperator& op) {
  return op.comparison == ComparisonKind::kEqual || op.name == "&&" || op.name == "@>" ||
         op.operand == kQuery;
}

}  // namespace

Result<Datum> read_query_int(Type, std::string_view text, const IoContext&) {
  ASSIGN_OR_RETURN(const BooleanQuery query, BooleanQuery::parse(text, operand_size));
  return Datum::of_bytes(query.text([](std::string_view operand, std::string& out) {
    out += std::to_string(operand_value(operand));
  }));
}

Result<bool> satisfies(const Numbers& sorted, std::string_view text) {
  ASSIGN_OR_RETURN(const BooleanQuery query, BooleanQuery::parse(text, operand_size));
  return query.holds([&](std::string_view operand) {
    return std::binary_search(sorted.begin(), sorted.end(), operand_value(operand));
  });
}

const TermOps kNumberTerms{add_number_terms, answers_numbers, search_numbers};

}  // namespace quorate::sql::intarray
