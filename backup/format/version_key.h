// The key of a row in a log: the version's key, then its time. As bytes they sort by key, and then
// newest first. So logs have the blocks, indexes and lists of layers. Frozen: in backups.
#pragma once

#include "base/ordered_encoding.h"
#include "base/span.h"
#include "base/timestamp.h"

namespace quorate::backup::format {

inline constexpr size_t kVersionTimeBytes = 8;

inline void put_version_time(Timestamp time, Bytes& out) { put_ordered_u64(~time.packed, out); }
inline void put_version_key(BytesView key, Timestamp time, Bytes& out) {
  put_ordered_bytes(key, out);
  put_version_time(time, out);
}

// What all versions of the key begin with.
inline BytesView version_prefix(BytesView version_key) {
  return version_key.substr(0,
                            version_key.size() - std::min(version_key.size(), kVersionTimeBytes));
}
// Zero if it is too short.
inline Timestamp version_time(BytesView version_key) {
  version_key.remove_prefix(version_prefix(version_key).size());
  Timestamp time;
  return take_ordered_u64(version_key, time.packed, /*descending=*/true) ? time : Timestamp();
}
// False if it is malformed.
inline bool key_of_version(BytesView version_key, Bytes& key) {
  BytesView prefix = version_prefix(version_key);
  return take_ordered_bytes(prefix, key) && prefix.empty();
}

// Has all versions of `span` at or below `upto`, and none of another key.
inline KeySpan versions_span(const KeySpan& span, Timestamp upto) {
  KeySpan versions;
  put_version_key(span.start, upto, versions.start);
  if (!span.end.empty()) put_ordered_bytes(span.end, versions.end);
  return versions;
}

}  // namespace quorate::backup::format
