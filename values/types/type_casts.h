// The casts of the types of type_ops.h, for the table in cast.cc.
#pragma once

#include <type_traits>

#include "values/types/cast.h"

namespace quorate::sql {

std::remove_pointer_t<CastFn> int_to_bits, bits_to_int, inet_to_cidr, inet_to_text,
    macaddr_to_macaddr, number_to_money, money_to_numeric, shape_to_shape;

}  // namespace quorate::sql
