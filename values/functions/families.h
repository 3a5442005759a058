// The families of built-in functions, one source file each; registry.cc joins them.
#pragma once

#include "base/defect.h"
#include "values/functions/registry.h"

namespace quorate::sql {

// For a function that can throw a Refusal: constants are folded outside of any plan.
template <auto kFunction>
auto catching(EvalContext& ctx, std::span<const Datum> args) -> decltype(kFunction(ctx, args)) {
  try {
    return kFunction(ctx, args);
  } catch (const Refusal& r) {
    return r.status();
  }
}

std::span<const FunctionInfo> arithmetic_functions();
std::span<const FunctionInfo> comparison_functions();
std::span<const FunctionInfo> enum_functions();
std::span<const FunctionInfo> json_record_functions();
std::span<const FunctionInfo> string_functions();
std::span<const FunctionInfo> pattern_functions();
std::span<const FunctionInfo> regex_functions();
std::span<const FunctionInfo> encoding_functions();
std::span<const FunctionInfo> json_functions();
std::span<const FunctionInfo> json_build_functions();
std::span<const FunctionInfo> digest_functions();
std::span<const FunctionInfo> period_functions();
std::span<const FunctionInfo> text_functions();
std::span<const FunctionInfo> math_functions();
std::span<const FunctionInfo> binary_functions();
std::span<const FunctionInfo> array_shape_functions();
std::span<const FunctionInfo> json_path_functions();
std::span<const FunctionInfo> date_time_functions();
std::span<const FunctionInfo> format_functions();
std::span<const FunctionInfo> array_functions();
std::span<const FunctionInfo> set_functions();
std::span<const FunctionInfo> system_functions();
std::span<const FunctionInfo> dump_functions();
std::span<const FunctionInfo> row_address_functions();
std::span<const FunctionInfo> acl_functions();
std::span<const FunctionInfo> hash_functions();
std::span<const OperatorInfo> operator_table();
std::span<const AggregateInfo> aggregate_table();

}  // namespace quorate::sql
