#include "runtime/rpc_frames.h"

#include "base/proto_codec.h"

namespace quorate {
QUORATE_MESSAGE(runtime::Hello);
QUORATE_MESSAGE(runtime::RpcRequestFrame);
QUORATE_MESSAGE(runtime::RpcReplyFrame);
}  // namespace quorate
