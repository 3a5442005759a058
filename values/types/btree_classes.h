// PostgreSQL's btree operator classes of our types: pg_opclass and pg_opfamily.
#pragma once

#include <span>
#include <string_view>

#include "values/types/type.h"

namespace quorate::sql {

struct BtreeClass {
  Oid oid = 0;
  std::string_view name;
  Oid family = 0;
  Oid type = 0;
  Oid equal = 0;  // pg_operator's
  std::string_view family_name;
  bool is_default = true;
};

std::span<const BtreeClass> btree_classes();
const BtreeClass* find_btree_class(Oid oid);
// The class that an index column of this type uses.
const BtreeClass* btree_class_of(Oid type);

}  // namespace quorate::sql
