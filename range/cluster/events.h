// The last elections, lease changes, splits and liveness changes that a node has seen, for
// quorate.events and the live page. In memory, on the node's executor.
#pragma once

#include <deque>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "runtime/env.h"

namespace quorate::range {

// The last `capacity` items, numbered from 0 so that a reader can resume.
template <class T>
class Ring {
 public:
  explicit Ring(size_t capacity) : capacity_(capacity) {}

  void add(T item) {
    if (items_.size() == capacity_) items_.pop_front();
    items_.push_back(std::move(item));
    ++next_;
  }
  uint64_t first() const { return next_ - items_.size(); }
  uint64_t next() const { return next_; }
  const T& operator[](uint64_t number) const { return items_[number - first()]; }

 private:
  const size_t capacity_;
  std::deque<T> items_;
  uint64_t next_ = 0;
};

struct Event {
  runtime::Instant at;
  uint64_t wall_micros = 0;
  std::string_view kind;  // a literal; docs/page.md lists them
  RangeId range;          // zero: the event is about a node
  uint64_t subject = 0;   // the range's term, or that node
  std::string detail;
};

class Events : public Ring<Event> {
 public:
  static constexpr size_t kCapacity = 4096;
  explicit Events(runtime::Env& env) : Ring(kCapacity), env_(env) {}

  void record(std::string_view kind, RangeId range, uint64_t subject, std::string detail) {
    add({env_.executor->now(), env_.clock->wall_micros(), kind, range, subject, std::move(detail)});
  }

 private:
  runtime::Env& env_;
};

}  // namespace quorate::range
