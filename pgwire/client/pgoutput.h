// What a client of logical replication reads: the stream's messages, and in them those of pgoutput,
// protocol version 1. Pure. Views look into the input. Anything malformed gives 08P01.
#pragma once

#include <vector>

#include "base/bytes.h"
#include "base/status.h"

namespace quorate::pgwire::pgoutput {

// One CopyData. Times are in microseconds since 2000-01-01.
struct StreamMessage {
  bool keepalive = false, wants_reply = false;
  uint64_t lsn = 0;  // of the payload. Of a keepalive: all commits below it have been sent
  int64_t sent = 0;
  BytesView payload;
};
Result<StreamMessage> read_stream_message(BytesView data);
// The CopyData that lets the slot advance to `flushed`.
Bytes status_update(uint64_t received, uint64_t flushed, int64_t now, bool wants_reply);

struct Value {
  enum class Kind : char { kNull = 'n', kUnchanged = 'u', kText = 't', kBinary = 'b' };
  Kind kind = Kind::kNull;
  BytesView bytes;
  friend bool operator==(const Value&, const Value&) = default;
};

struct Column {
  std::string name;
  bool is_key = false;  // part of the replica identity
  uint32_t type = 0;
  int32_t modifier = -1;
  friend bool operator==(const Column&, const Column&) = default;
};

struct Relation {
  std::string schema, name;
  char identity = 'd';  // as pg_class.relreplident
  std::vector<Column> columns;
  friend bool operator==(const Relation&, const Relation&) = default;
};

// Only the members of its kind are set.
struct Message {
  enum class Kind : char {
    kBegin = 'B',
    kCommit = 'C',
    kRelation = 'R',
    kInsert = 'I',
    kUpdate = 'U',
    kDelete = 'D',
    kTruncate = 'T',
    kType = 'Y',
    kOrigin = 'O',
  };
  Kind kind = Kind::kBegin;
  uint64_t commit_lsn = 0;  // kBegin, kCommit
  int64_t committed = 0;    // likewise
  uint32_t xid = 0;         // kBegin
  uint64_t end_lsn = 0;     // kCommit
  uint32_t relation_id = 0;
  Relation relation;
  bool has_old = false;
  std::vector<Value> old_row, new_row;
  std::vector<uint32_t> truncated;
  bool cascades = false, restarts_identity = false;
};
// Into a struct whose vectors serve message after message.
Status read_message(BytesView payload, Message* out);

}  // namespace quorate::pgwire::pgoutput
