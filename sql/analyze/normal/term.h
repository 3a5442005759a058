// A printed expression, with what decides about the casts and parentheses around it.
#pragma once

#include "sql/analyze/normal/meanings.h"
#include "sql/analyze/normal/sources.h"

namespace quorate::sql::normal {

enum class Shape : uint8_t {
  kConstant,
  kColumn,
  kWholeRow,
  kCall,
  kKeywordCall,  // COALESCE, CURRENT_DATE and their like
  kCastCall,     // a cast that calls a function
  kField,
  kSubscript,
  kRow,
  kClosed,  // any other that needs no parentheses as an operand. Those below may
  kProduct,
  kSum,
  kOperation,  // also a test, such as IS NULL or EXISTS
  kSubquery,
  kNot,
  kAnd,
  kOr,
  kCollate,
  kOpen
};

struct Term {
  Shape shape = Shape::kClosed;
  Type type;
  std::string text;
  std::string uncast = {};        // if it ends in an implicit cast: without that
  std::string value = {};         // kConstant: without its type. kCollate: the collation
  const Node* literal = nullptr;  // kConstant
  std::vector<Term> parts = {};   // kRow, kCollate
  std::shared_ptr<const RowFields> fields = {};  // of a record
  Column* column = nullptr;                      // kColumn, unless it is a system column
  Source* source = nullptr;                      // kWholeRow
  std::string name = {};                         // of a system column, or Callee::output

  // For the places where implicit casts are not shown.
  const std::string& quiet() const { return uncast.empty() ? text : uncast; }
  bool looks_like_call() const { return shape == Shape::kCall || shape == Shape::kKeywordCall; }
};
using Terms = std::vector<Term>;

std::vector<Oid> types_of(const Terms& terms);
std::string listed(const Terms& terms);
std::shared_ptr<const RowFields> row_fields(const Term& t);

// Makes terms of terms.
class Composer {
 public:
  Composer(Meanings& meanings, bool pretty) : meanings_(meanings), pretty_(pretty) {}

  // The text of an operation: in parentheses, unless it is to be pretty.
  std::string grouped(const std::string& text) const;
  // If it is, the operands may need them.
  std::string operand(const Term& t, Shape parent = Shape::kOpen, bool first = false) const;
  std::string quiet_operand(const Term& t, Shape parent = Shape::kOpen) const;
  // In a list where t.* would be spread.
  std::string item(const Term& t, bool quiet = false) const;
  // In ORDER BY, GROUP BY and their like.
  std::string key(const Term& t) const;

  Term constant(const Node* literal, Type type = {}) const;  // null: NULL
  Term row(Terms fields) const;
  Term array(const Terms& elements, Type type) const;
  Term collated(Term t, const std::string& collation) const;
  // What an assignment or a written cast leaves of several COLLATE clauses.
  Term with_last_collation(Term t) const;

  Term cast(Term t, Type to, bool is_explicit) const;
  Term coerced(Term t, Oid to) const { return cast(std::move(t), Type{to}, false); }
  // A literal without a type becomes text.
  Term typed(Term t) const;
  // Casts them to their common type.
  Type unify(Terms& terms) const;

 private:
  Term cast_step(const Term& t, Type to, bool is_explicit, bool calls) const;
  Term cast_row(Term t, Oid to, bool is_explicit) const;

  Meanings& meanings_;
  const bool pretty_;
};

Type common_type_of(const std::vector<Type>& types);
std::string in_parentheses(std::string_view text);

}  // namespace quorate::sql::normal
