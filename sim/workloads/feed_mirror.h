// The subscriber of sql-feed: tables of (id, code, amount) in memory, with REPLICA IDENTITY FULL.
//
// Each old row is the one that it has, codes are unique after each change, and amounts sum to zero after
// each transaction. A transaction that comes again is the same, with the same LSNs.
//
// It keeps the part of a transaction that a stream has delivered, and takes only changes with higher
// LSNs from the next stream.
//
// A transaction may insert the events 1 to kEvents of one story, and delete them again. They must all
// come, in that order, and beside no other story.
#pragma once

#include <array>
#include <map>

#include "pgwire/client/pgoutput.h"

namespace quorate::sim {

class FeedMirror {
 public:
  using Row = std::array<int64_t, 3>;
  using Tables = std::map<std::string, std::map<int64_t, Row>>;

  static constexpr int64_t kEvents = 3;
  // Event 0 is always rolled back.
  static int64_t event_code(int64_t story, int64_t event) { return story * (kEvents + 1) + event; }

  FeedMirror(Tables tables, uint64_t position) : tables_(std::move(tables)), position_(position) {}
  const Tables& tables() const { return tables_; }
  uint64_t position() const { return position_; }
  uint64_t last_message() const { return last_message_; }

  void begin_stream();
  // One CopyData. An error is a violation.
  Status take(BytesView data);

 private:
  using Message = pgwire::pgoutput::Message;
  using Transaction = std::vector<std::pair<uint64_t, Bytes>>;  // its messages, with their LSNs
  Status add(uint64_t lsn, BytesView payload, bool begins);
  Status commit(uint64_t end);
  Status check_stories(const Transaction& sent);
  Status apply(const Message& message);

  Tables tables_;
  uint64_t position_, streamed_ = 0, last_message_ = 0;
  std::map<uint32_t, std::string> names_;
  Transaction open_, cut_off_;
  uint64_t delivered_ = 0;  // the last LSN that an earlier stream has given of the open transaction
  std::map<uint64_t, Transaction> applied_;
};

}  // namespace quorate::sim
