// The id of a collation (collation.h) as a reference, which keeps that collation in the process.
//
// Whatever outlives the step that looked a collation up holds one of these, or belongs to something
// that does, as the nodes of a plan do. A plain Oid is enough for arguments and local variables.
#pragma once

#include <utility>

#include "values/types/io_context.h"

namespace quorate::sql {

// Of an expression whose parts have different collations: no function that needs one can use it.
inline constexpr Oid kConflictingCollation = ~Oid{0};

class CollationId {
 public:
  // Lower ids are those of built-in collations, which need no references.
  static constexpr Oid kFirstMade = 0x8000'0000;

  constexpr CollationId() = default;
  CollationId(Oid id) : id_(id) {  // NOLINT(google-explicit-constructor)
    if (is_made()) retain();
  }
  CollationId(const CollationId& other) : CollationId(other.id_) {}
  CollationId(CollationId&& other) noexcept : id_(std::exchange(other.id_, 0)) {}
  CollationId& operator=(CollationId other) noexcept {
    std::swap(id_, other.id_);
    return *this;
  }
  ~CollationId() {
    if (is_made()) release();
  }

  Oid id() const { return id_; }
  operator Oid() const { return id_; }  // NOLINT(google-explicit-constructor)
  bool is_made() const { return id_ >= kFirstMade && id_ != kConflictingCollation; }

 private:
  void retain() const;
  void release() const noexcept;

  Oid id_ = 0;
};

}  // namespace quorate::sql
