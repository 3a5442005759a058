// The functions and operators of the types of values/types/type_ops.h.
#pragma once

#include "values/functions/registry.h"

namespace quorate::sql {

std::span<const FunctionInfo> bit_functions();
std::span<const FunctionInfo> network_functions();
std::span<const FunctionInfo> quantity_functions();
std::span<const FunctionInfo> range_functions();
std::span<const FunctionInfo> xid_functions();
std::span<const FunctionInfo> shape_functions();
std::span<const FunctionInfo> ordering_functions();
std::span<const OperatorInfo> extended_operator_table();

}  // namespace quorate::sql
