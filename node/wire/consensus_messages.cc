// The encoders and decoders of node/consensus.proto.
#include "base/proto_codec.h"
#include "range/trace_reports.h"

namespace quorate {
QUORATE_MESSAGE(TxnId);
QUORATE_MESSAGE(range::ReplicationReport);
QUORATE_MESSAGE(range::ReplicaLog);
}  // namespace quorate
