// The subscriber of sql-feed: tables of (id, code, amount) in memory, with REPLICA IDENTITY FULL.
//
// Each old row is the one that it has, codes are unique after each change, and amounts sum to zero after
// each transaction. A transaction that comes again is the same, with the same LSNs.
#pragma once

#include <array>
#include <map>

#include "pgwire/client/pgoutput.h"

namespace quorate::sim {

class FeedMirror {
 public:
  using Row = std::array<int64_t, 3>;
  using Tables = std::map<std::string, std::map<int64_t, Row>>;

  FeedMirror(Tables tables, uint64_t position) : tables_(std::move(tables)), position_(position) {}
  const Tables& tables() const { return tables_; }
  uint64_t position() const { return position_; }

  // Forgets a transaction that was cut off.
  void begin_stream();
  // One CopyData. An error is a violation.
  Status take(BytesView data);

 private:
  using Message = pgwire::pgoutput::Message;
  Status commit(uint64_t end);
  Status apply(const Message& message);

  Tables tables_;
  uint64_t position_, streamed_ = 0;
  std::map<uint32_t, std::string> names_;
  using Transaction = std::vector<std::pair<uint64_t, Bytes>>;  // its messages, with their LSNs
  Transaction open_;
  std::map<uint64_t, Transaction> applied_;
};

}  // namespace quorate::sim
