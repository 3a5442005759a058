#include "range/recovery/messages.h"

#include "base/proto_codec.h"

namespace quorate {

QUORATE_MESSAGE(range::recovery::NodeSurvey);
QUORATE_MESSAGE(range::recovery::RecoveryStep);
QUORATE_MESSAGE(std::vector<raft::Entry>);

}  // namespace quorate
