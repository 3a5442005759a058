// What a frame of Channel::kRelay carries, for those who only look at it.
#pragma once

#include <optional>

#include "runtime/network.h"

namespace quorate::range {

struct RelayedFrame {
  runtime::Channel channel;
  Bytes payload;
};

// Nothing if it is malformed.
std::optional<RelayedFrame> relayed_frame_in(BytesView envelope);

}  // namespace quorate::range
