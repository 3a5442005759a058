// The encoders and decoders of node/node.proto. A unit of its own, so that the rest of node/ does
// not instantiate those of range/ again.
#include "base/proto_codec.h"
#include "node/admin.h"

namespace quorate {
QUORATE_MESSAGE(node::AdminRequest);
QUORATE_MESSAGE(node::AdminReply);
QUORATE_MESSAGE(std::vector<sql::LockRow>);
}  // namespace quorate
