// hstore's operator classes for GIN, GiST and hash indexes. The terms of the first two are hashes
// of each key, and of each key with its value.
#pragma once

#include "values/functions/index/index_class.h"

namespace quorate::sql::hstore {

std::span<const IndexClass> operator_classes();

}  // namespace quorate::sql::hstore
