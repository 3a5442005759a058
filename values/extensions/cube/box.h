// cube: a box in up to 100 dimensions, given by two opposite corners in any order.
//
// A value is held in PostgreSQL's binary form. Frozen: on disk.
//
//   u32   the number of dimensions, plus 2^31 for a point
//   f64   each coordinate of the first corner, then of the second unless it is a point
#pragma once

#include <absl/container/inlined_vector.h>

#include "values/types/type_ops.h"

namespace quorate::sql::cube {

inline constexpr Oid kCube = 16210;
inline constexpr size_t kDimensionsMax = 100;

struct Side {
  double first = 0, second = 0;  // of the two corners

  double low() const { return first < second ? first : second; }
  double high() const { return first > second ? first : second; }
};

struct Box {
  absl::InlinedVector<Side, 4> sides;

  static Box open(const Datum& value);
  Datum to_datum() const;

  size_t dimensions() const { return sides.size(); }
  // It lies at 0 in the dimensions that it lacks.
  Side side(size_t dimension) const { return dimension < sides.size() ? sides[dimension] : Side(); }
  bool is_point() const;
  // The gap between the two in one dimension.
  double gap(const Box& other, size_t dimension) const;
  double distance(const Box& other) const;
  // Moves each face outwards. A positive `radius` also adds dimensions up to `least_dimensions`.
  Box enlarged(double radius, int64_t least_dimensions) const;
};

Status too_many_dimensions(std::string message, SqlState state = sqlstate::kProgramLimitExceeded);

Result<Datum> read_box(Type, std::string_view text, const IoContext&);
void write_box(Oid, const Datum& value, const IoContext& io, Bytes& out);
Result<Datum> receive_box(Type, WireReader& in, const IoContext&);
bool is_box(BytesView bytes);

// Boxes are ordered by their lower corners, then by their upper corners, then by dimensions.
Bytes box_key(const Datum& value);
bool box_of_key(Oid, BytesView key, Datum* out);
int compare_boxes(const Datum& a, const Datum& b);
uint64_t hash_box(const Datum& value);

inline constexpr TypeOps kBoxOps = {.input = read_box,
                                    .output = write_box,
                                    .receive = receive_box,
                                    .compare = compare_boxes,
                                    .hash = hash_box,
                                    .to_key = box_key,
                                    .from_key = box_of_key};

}  // namespace quorate::sql::cube
