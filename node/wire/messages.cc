// The encoders and decoders of node/node.proto. A unit of its own, so that the rest of node/ does
// not instantiate those of range/ again.
#include "base/proto_codec.h"
#include "node/admin.h"
#include "node/admission.h"
#include "node/cancel_request.h"
#include "node/catalog_notice.h"
#include "node/index_size.h"
#include "node/page/feed_request.h"
#include "sql/catalog/locks/claims.h"
#include "sql/services/sequence_messages.h"
#include "sql/system/activity.h"

namespace quorate {
QUORATE_MESSAGE(sql::Activity);
QUORATE_MESSAGE(sql::ActivityRequest);
QUORATE_MESSAGE(sql::SessionSignal);
QUORATE_MESSAGE(node::AdminRequest);
QUORATE_MESSAGE(node::AdminReply);
QUORATE_MESSAGE(node::Admission);
QUORATE_MESSAGE(node::CancelRequest);
QUORATE_MESSAGE(node::CatalogNotice);
QUORATE_MESSAGE(node::ClaimsQuestion);
QUORATE_MESSAGE(sql::locks::Answer);
QUORATE_MESSAGE(sql::SequenceRequest);
QUORATE_MESSAGE(sql::SequenceValues);
QUORATE_MESSAGE(node::FeedRequest);
QUORATE_MESSAGE(node::SizeRequest);
QUORATE_MESSAGE(node::SizeAnswer);
QUORATE_MESSAGE(std::vector<sql::EventRow>);
QUORATE_MESSAGE(std::vector<sql::LockRow>);
QUORATE_MESSAGE(std::vector<sql::MoveRow>);
}  // namespace quorate
