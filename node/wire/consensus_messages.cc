// The encoders and decoders of node/consensus.proto.
#include "base/proto_codec.h"
#include "sql/session/consensus/consensus_info.h"

namespace quorate {
QUORATE_MESSAGE(TxnId);
QUORATE_MESSAGE(range::ReplicationReport);
QUORATE_MESSAGE(range::ReplicaLog);
QUORATE_MESSAGE(std::vector<sql::RecentStatement>);
}  // namespace quorate
