#include "raft/driver/raft_frame.h"

#include "base/proto_codec.h"

namespace quorate {
QUORATE_MESSAGE(raft::RaftFrame);
}  // namespace quorate
