#include "sql/services/large_objects/descriptors.h"

#include "sql/context/context.h"

namespace quorate::sql::large_objects {

Result<int32_t> Descriptors::open(Descriptor d) {
  while (first_free_ < open_.size() && open_[first_free_].oid != 0) ++first_free_;
  if (first_free_ >= kOpenMax)
    return resource_exhausted("too many open large objects", sqlstate::kProgramLimitExceeded)
        .with_hint("Close them with lo_close(), or read with lo_get().");
  const size_t number = first_free_;
  if (number == open_.size()) open_.emplace_back();
  d.opened = changes_ + 1;
  change(number, d);
  return static_cast<int32_t>(number);
}

Result<Descriptor> Descriptors::get(int64_t number) const {
  if (number >= 0 && number < std::ssize(open_) && open_[static_cast<size_t>(number)].oid != 0)
    return open_[static_cast<size_t>(number)];
  return not_found(fmt::format("invalid large-object descriptor: {}", number),
                   sqlstate::kUndefinedObject);
}

void Descriptors::seek(int64_t number, int64_t position) {
  Descriptor moved = open_[static_cast<size_t>(number)];
  moved.position = position;
  change(static_cast<size_t>(number), moved);
}

void Descriptors::close_all_of(Oid oid) {
  for (size_t number = 0; number < open_.size(); ++number)
    if (open_[number].oid == oid) change(number, {});
}

void Descriptors::change(size_t number, const Descriptor& to) {
  if (undo_.size() == kUndoMax) {
    if (undo_.front().statement == s_.eval.statement_micros) ++s_.statement.irreversible_calls;
    undo_.pop_front();
  }
  undo_.push_back({changes_++, s_.eval.statement_micros, number, open_[number]});
  assign(number, to);
}

void Descriptors::assign(size_t number, const Descriptor& to) {
  open_[number] = to;
  if (to.oid == 0) first_free_ = std::min(first_free_, number);
}

void Descriptors::undo_statement(uint64_t mark) {
  for (; !undo_.empty() && undo_.back().mark >= mark; undo_.pop_back())
    assign(undo_.back().number, undo_.back().before);
}

runtime::Task<void> Descriptors::rollback_to(uint64_t mark) {
  for (size_t number = 0; number < open_.size(); ++number)
    if (open_[number].opened > mark) change(number, {});
  co_return;
}

}  // namespace quorate::sql::large_objects
