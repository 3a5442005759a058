// Operands joined by !, & and | with parentheses: the query languages of several extensions.
// Nothing here is recursive, so a query may nest to any depth.
#pragma once

#include <absl/container/inlined_vector.h>
#include <absl/functional/function_ref.h>

#include "values/functions/index/terms.h"

namespace quorate::sql {

class BooleanQuery {
 public:
  static constexpr size_t kItemsMax = 32767;  // operands and operators

  // Gives the size of the operand at the start of a text, which may be empty, or an error.
  using OperandReader = absl::FunctionRef<Result<size_t>(std::string_view text)>;
  // The query keeps views of `text`. 42601 for bad syntax, 54000 for too many items.
  static Result<BooleanQuery> parse(std::string_view text, OperandReader read_operand);

  // The text as PostgreSQL prints it.
  std::string text(absl::FunctionRef<void(std::string_view, std::string&)> put_operand) const;
  bool holds(absl::FunctionRef<bool(std::string_view)> operand_holds) const;
  // What is true of the terms of each value for which the query holds.
  TermQuery terms(absl::FunctionRef<TermQuery(std::string_view)> of_operand) const;

 private:
  struct Item {
    char symbol = 0;  // '!', '&' or '|'; 0 for an operand
    std::string_view operand = {};
    size_t first = 0;  // the first item of the expression that ends with this one
  };
  void add_operator(char symbol);

  absl::InlinedVector<Item, 8> items_;  // in postfix order
};

}  // namespace quorate::sql
