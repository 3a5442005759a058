// A column of a foreign key whose type differs from that of the column it refers to.
#pragma once

#include <optional>

#include "values/types/type.h"

namespace quorate::sql {

class KeyConversion {
 public:
  KeyConversion(Type child, Type parent);

  // Whether a foreign key between the types is allowed.
  bool possible() const;
  // Whether equal values have different bytes in a key.
  bool needed() const { return needed_; }
  // Whether at most one value of the child equals a value of the parent.
  bool reversible() const;

  // The equal value of the other type, if there is one. `v` is not null.
  std::optional<Datum> to_parent(const Datum& v, const IoContext& io) const;
  std::optional<Datum> to_child(const Datum& v, const IoContext& io) const;
  bool matches(const Datum& child, const Datum& parent, const IoContext& io) const;
  // ON UPDATE CASCADE: the parent's value as the child's column takes it.
  Result<Datum> assign(const Datum& parent, const IoContext& io) const;

 private:
  Type child_, parent_;  // without domains
  bool needed_;
};

}  // namespace quorate::sql
