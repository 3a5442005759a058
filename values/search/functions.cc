#include "values/search/functions.h"

#include <algorithm>

namespace quorate::sql::search {

static bool is_search_function(const FunctionInfo* function) {
  for (const auto family : {vector_functions(), query_functions(), document_functions()})
    if (!std::less()(function, family.data()) && std::less_equal()(function, &family.back()))
      return true;
  return false;
}

bool has_signature(std::string_view name, std::span<const Oid> args) {
  if (const OperatorInfo* op = args.size() == 2 ? find_operator(name, args[0], args[1]) : nullptr)
    return is_search_function(find_function(op->function));
  return std::ranges::any_of(functions_named(name), [&](const FunctionInfo* f) {
    return is_search_function(f) && std::ranges::equal(f->args, args);
  });
}

}  // namespace quorate::sql::search
