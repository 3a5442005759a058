// A column of a foreign key whose type differs from that of the column it refers to.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "values/types/type.h"

namespace quorate::sql {

class KeyConversion {
 public:
  // The parent's `order` is the collation that decides what is equal, if there is one.
  KeyConversion(Type child, Type parent);

  // Whether a foreign key between the types is allowed.
  bool possible() const;
  // Whether equal values have different bytes.
  bool needed() const { return needed_; }
  // Whether at most one value of the child equals a value of the parent.
  bool reversible() const;
  // Whether several values of the parent can equal one of the child. A local time that the clocks
  // skip names the same instant as a later one.
  bool ambiguous() const;

  // The equal values of the other type. `v` is not null.
  std::vector<Datum> to_parent(const Datum& v, const IoContext& io) const;
  std::optional<Datum> to_child(const Datum& v, const IoContext& io) const;
  bool matches(const Datum& child, const Datum& parent, const IoContext& io) const;
  // ON UPDATE CASCADE: the parent's value as the child's column takes it.
  Result<Datum> assign(const Datum& parent, const IoContext& io) const;

 private:
  std::optional<Datum> only_parent(const Datum& v, const IoContext& io) const;  // not ambiguous()

  Type child_, parent_;  // without domains
  bool needed_;
};

// All keys of the parent that equal a child's `values`, none of which is null. 54000 for too many.
Result<std::vector<std::vector<Datum>>> equal_parent_keys(
    std::span<const KeyConversion> conversions, std::span<const Datum> values, const IoContext& io);

}  // namespace quorate::sql
