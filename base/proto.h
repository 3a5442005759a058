// Plain structs in Protobuf's encoding (proto3): the form of messages between nodes. The .proto
// file of each room is the contract; docs/dev/versions.md has the rules for changing a message.
//
//   Bytes b = proto::encode(frame);   Status s = proto::decode(b, frame);
//
// The n-th member that `serialize` names is field n. Zeros and empty members are left out, and an
// absent field is read as zero. A number or a list by itself is a message with one field.
//
// Both functions are instantiated once a message, by QUORATE_MESSAGE (base/proto_codec.h).
#pragma once

#include "base/bytes.h"
#include "base/status.h"
#include "base/version.h"

namespace quorate::proto {

template <class T>
Bytes encode(const T& value);

// kCorruption for malformed input, and for a field, alternative or enum value that a binary whose
// newest cluster version is `known` lacks.
template <class T>
Status decode(BytesView in, T& value, Version known = kNewestVersion);

// How a message shows its fields to the encoder and the decoder (base/proto_codec.h).
template <class T>
struct Fields;

// In `serialize`: a member that came with a Feature (base/feature.h). It stays zero until that is
// active.
template <class T>
struct Since {
  Version version;
  T& member;
};
template <class T>
Since<T> since(Version version, T& member) {
  return {version, member};
}

// In `serialize`: keeps the number of a member that was removed. Its field is skipped.
struct Gone {};

}  // namespace quorate::proto
