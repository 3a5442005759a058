// The encoders and decoders of all messages of range/.
#include "range/wire/messages.h"

#include "base/proto_codec.h"
#include "range/store/replica_checksum.h"
#include "range/store/store.h"
#include "range/wire/clock_report.h"
#include "range/wire/placement_messages.h"
#include "range/wire/read_promise.h"

namespace quorate {

// Three fields however many rows there are: sizes, timestamps, and all keys and values.
template <>
struct proto::Fields<range::RowSet> {
  static void visit(Writer& out, const range::RowSet& rows) {
    Writer::Open field = out.open(1);
    for (size_t i = 0; i < rows.size(); ++i) {
      out.append_varint(rows.key(i).size());
      out.append_varint(rows.present(i) ? rows.value(i).size() + 1 : 0);
    }
    out.close(field);
    field = out.open(2);
    for (size_t i = 0; i < rows.size(); ++i) out.append_fixed64(rows.ts(i).packed);
    out.close(field);
    field = out.open(3);
    for (size_t i = 0; i < rows.size(); ++i) {
      out.append(rows.key(i));
      out.append(rows.value(i));
    }
    out.close(field);
  }

  static void visit(Reader& in, range::RowSet& rows) {
    BytesView sizes = in.bytes(1), timestamps = in.bytes(2), data = in.bytes(3);
    const auto take = [&data](uint64_t size) {
      if (size > data.size()) Reader::fail();
      return std::exchange(data, data.substr(size)).substr(0, size);
    };
    rows.clear();
    rows.reserve(timestamps.size() / sizeof(uint64_t), data.size());
    while (!timestamps.empty()) {
      const Timestamp ts(Reader::take_fixed64(timestamps));
      const BytesView key = take(Reader::take_varint(sizes));
      if (const uint64_t size = Reader::take_varint(sizes); size > 0)
        rows.add(key, take(size - 1), ts);
      else
        rows.add_absent(key, ts);
    }
    if (!sizes.empty() || !data.empty()) Reader::fail();
  }
};

QUORATE_MESSAGE(range::BatchRequest);
QUORATE_MESSAGE(range::ClockReport);
QUORATE_MESSAGE(range::BatchResponse);
QUORATE_MESSAGE(range::RangeDescriptor);
QUORATE_MESSAGE(range::SupportFrame);
QUORATE_MESSAGE(range::HandOver);
QUORATE_MESSAGE(range::SnapshotChunk);
QUORATE_MESSAGE(range::VoterQuery);
QUORATE_MESSAGE(range::VoterAnswer);
QUORATE_MESSAGE(range::FreezeQuery);
QUORATE_MESSAGE(range::ChangesQuery);
QUORATE_MESSAGE(range::LedChanges);
QUORATE_MESSAGE(range::PromiseQuery);
QUORATE_MESSAGE(range::ReadPromise);
QUORATE_MESSAGE(range::PromiseReturned);
QUORATE_MESSAGE(range::ReplicaChecksum);
QUORATE_MESSAGE(range::NodeReport);
QUORATE_MESSAGE(range::ReportAnswer);
QUORATE_MESSAGE(range::placement::Order);
QUORATE_MESSAGE(range::AllocatorRequest);
QUORATE_MESSAGE(range::AllocatorAnswer);
QUORATE_MESSAGE(uint64_t);
QUORATE_MESSAGE(RangeId);
QUORATE_MESSAGE(std::vector<RangeId>);
QUORATE_MESSAGE(std::vector<TxnId>);
QUORATE_MESSAGE(std::vector<range::RangeSize>);
QUORATE_MESSAGE(std::vector<range::DamagedReplica>);
QUORATE_MESSAGE(std::vector<range::ReplicaPosition>);
QUORATE_MESSAGE(std::vector<range::LockInfo>);
QUORATE_MESSAGE(std::vector<range::RangeStatus>);

}  // namespace quorate
