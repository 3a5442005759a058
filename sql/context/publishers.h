// What the statements on subscriptions ask of a publisher. replication/subscribe/publisher.h answers.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace quorate::sql {

struct PublishedName {
  std::string schema, name;
};

struct PublisherRequest {
  // kCheck only reads the connection string.
  enum class Kind : uint8_t { kCheck, kTables, kSequences, kCreateSlot, kDropSlot };
  Kind kind = Kind::kCheck;
  std::string subscription, connection, slot;
  std::vector<std::string> publications;
  std::vector<PublishedName> sequences;
};

struct PublisherAnswer {
  struct Sequence {
    size_t asked = 0;  // its place in the request
    int64_t last_value = 0;
    bool is_called = false;
  };
  std::vector<std::string> missing_publications;
  std::vector<PublishedName> tables;
  std::vector<Sequence> sequences;  // those that the publisher has
  bool slot_was_there = false;
  uint64_t slot_start = 0;  // the LSN of a slot that was created
};

}  // namespace quorate::sql
