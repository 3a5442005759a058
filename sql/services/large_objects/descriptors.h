// The large objects that a transaction has opened. They close when it ends.
#pragma once

#include <deque>

#include "sql/context/participant.h"

namespace quorate::sql {
class SessionContext;
}

namespace quorate::sql::large_objects {

struct Descriptor {
  Oid oid = 0;  // 0: the number is free
  bool writes = false;
  int64_t position = 0;
  // One that only reads shows the object as it was when it was opened.
  Timestamp snapshot;
  int64_t stamp = 0;
  uint64_t opened = 0;  // the mark after that
};

class Descriptors final : public Participant {
 public:
  static constexpr Turn kTurn = Turn::kLargeObjects;
  static constexpr size_t kOpenMax = 1'000'000;

  explicit Descriptors(SessionContext& session) : s_(session) {}

  // Gives the lowest free number. 54000 if kOpenMax are open.
  Result<int32_t> open(Descriptor d);
  Result<Descriptor> get(int64_t number) const;  // 42704
  void seek(int64_t number, int64_t position);
  void close(int64_t number) { change(static_cast<size_t>(number), {}); }
  void close_all_of(Oid oid);

  bool has_work() const override { return false; }
  uint64_t mark() const override { return changes_; }
  // A statement that runs again finds the descriptors as it did the first time.
  void undo_statement(uint64_t mark) override;
  // As in PostgreSQL, this closes those that were opened since, and restores no position.
  runtime::Task<void> rollback_to(uint64_t mark) override;

 private:
  // A statement that makes more changes cannot be run again.
  static constexpr size_t kUndoMax = 4096;
  struct Undo {
    uint64_t mark = 0;      // before the change
    int64_t statement = 0;  // when the client's statement began
    size_t number = 0;
    Descriptor before;
  };
  void change(size_t number, const Descriptor& to);
  void assign(size_t number, const Descriptor& to);

  SessionContext& s_;
  std::vector<Descriptor> open_;  // by number
  size_t first_free_ = 0;         // none below it is free
  uint64_t changes_ = 0;
  std::deque<Undo> undo_;
};

}  // namespace quorate::sql::large_objects
