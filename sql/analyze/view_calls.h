// The parentheses and casts with which the shown text of a view calls the same routines as the
// stored one, and in the same order.
#pragma once

#include <map>

#include "sql/catalog/routine.h"
#include "sql/parse/spans.h"

struct PgQuery__AExpr;
struct PgQuery__FuncCall;

namespace quorate::sql {

// Records the casts that a call's polymorphic parameters gave to its arguments. `view` may be null.
void note_polymorphic_casts(ViewDefinition* view, int32_t location, std::span<const Oid> declared,
                            std::span<const Oid> given, std::span<const Oid> settled);

class CallBrackets {
 public:
  CallBrackets(std::string_view sql, std::span<const ScannedToken> tokens,
               const ViewDefinition& view, const CatalogSnapshot& catalog)
      : sql_(sql), tokens_(tokens), view_(view), catalog_(catalog) {}

  // Outer calls first. `qualified`: it is shown as OPERATOR(schema.name), and was not written so.
  void add(const PgQuery__AExpr& e, const RoutineDescriptor& r, bool qualified);
  void add(const PgQuery__FuncCall& f, const RoutineDescriptor& r);
  // Puts an operation and its operands in parentheses, or in casts to these types.
  void enclose(const PgQuery__AExpr& e, Oid left_cast = 0, Oid right_cast = 0);
  // Makes these tokens the arguments of a function, or with no name puts them in parentheses.
  void pass_to(std::string_view function, size_t begin, size_t end);
  // A token's text with what stands around it.
  std::string around(size_t token, const std::string& text) const;

 private:
  bool is_overloaded(const RoutineDescriptor& r) const;
  Oid argument_type(int32_t location, size_t argument, Oid declared) const;
  void wrap(size_t begin, size_t end, Oid cast);  // 0: none

  const std::string_view sql_;
  const std::span<const ScannedToken> tokens_;
  const ViewDefinition& view_;
  const CatalogSnapshot& catalog_;
  std::map<size_t, std::pair<std::string, std::string>> around_;
};

}  // namespace quorate::sql
