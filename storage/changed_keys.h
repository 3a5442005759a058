// One bounded step of a search for keys that may have changed. It walks several ordered sources, one
// after the other. Where a source has used up its share, the step ends for all of them.
#pragma once

#include <vector>

#include "base/span.h"

namespace quorate::storage {

class ChangedKeys {
 public:
  ChangedKeys(KeySpan span, size_t share) : span_(std::move(span)), share_(share) {}

  // What the step covers. Only its end moves, and it never becomes empty.
  const KeySpan& span() const { return span_; }
  void begin_source() { looked_ = 0; }
  // Whether the source's next key belongs to this step.
  bool look_at(BytesView key) {
    if (!span_.contains(key)) return false;
    if (++looked_ <= share_ || key == span_.start) return true;
    span_.end = key;
    return false;
  }
  void add(BytesView key) { keys_.emplace_back(key); }
  // Those in span(), each once, in order.
  std::vector<Bytes> take() {
    std::erase_if(keys_, [this](const Bytes& key) { return !span_.contains(key); });
    std::ranges::sort(keys_);
    keys_.erase(std::unique(keys_.begin(), keys_.end()), keys_.end());
    return std::move(keys_);
  }

 private:
  KeySpan span_;
  const size_t share_;
  size_t looked_ = 0;
  std::vector<Bytes> keys_;
};

}  // namespace quorate::storage
