// Finds a member or an element of a jsonb value without reading the others.
//
// A jsonb Datum holds the value's normal text (json.h), so output, hashing and walks over all of it need
// no conversion. A larger value also has a directory, which tells where the items of its larger arrays
// and objects begin. In a row the directory follows the text (frozen, it is on disk), and the Datum has
// it as its annex. All numbers are little-endian, and have w bytes: 2 if the text is shorter than 65,536
// bytes, else 4.
//
//   w each        where the items begin, container after container; a member begins at its key
//   n times 2 w   where a container begins, ascending, and how many items are listed before its own
//   w             n
//   4 bytes       the length of the text
//   byte 0        which ends no text
//
// A value without a directory, as releases up to 0.4 stored it, gets one in memory when it is searched
// repeatedly.
#pragma once

#include <optional>

#include "base/feature.h"
#include "values/types/json/json.h"

namespace quorate::sql {

inline constexpr Feature kJsonbDirectories{Version::kFifthRelease,
                                           "the directory of a jsonb value"};

// The same value, with its directory as its annex if it is large enough to have one.
Datum with_jsonb_directory(const Datum& jsonb);
// A view of what a row has stored. False if that is damaged.
bool decode_stored_jsonb(BytesView stored, Datum* out);

// All arguments and results are parts of text(). An empty result says that there is no such item.
class JsonbReader {
 public:
  // The Datum must outlive the reader.
  explicit JsonbReader(const Datum& jsonb);
  BytesView text() const { return text_; }

  size_t count(BytesView container) const;
  // Negative indexes count from the end.
  BytesView element(BytesView array, int64_t index) const;
  BytesView member(BytesView object, BytesView name) const;
  bool has_directory_for(BytesView container) const { return items_of(container).has_value(); }

 private:
  struct Items {
    size_t first = 0, count = 0;  // in the directory's list
  };
  size_t number(size_t position) const;
  std::optional<Items> items_of(BytesView container) const;
  // From its start to its end. A member has its key.
  BytesView item(BytesView container, Items items, size_t index) const;

  BytesView text_, directory_;
  size_t width_ = 2;
};

}  // namespace quorate::sql
