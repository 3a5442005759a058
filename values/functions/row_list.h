// The rows of a set-returning function that computes them all at once.
#pragma once

#include <utility>
#include <vector>

#include "values/functions/registry.h"

namespace quorate::sql {

class RowList final : public RowGenerator {
 public:
  // `width` values make one row; they own their bytes.
  explicit RowList(std::vector<Datum> values, size_t width = 1)
      : values_(std::move(values)), width_(width) {}
  Result<bool> next(std::vector<Datum>* row) override {
    if (at_ + width_ > values_.size()) return false;
    row->assign(values_.begin() + static_cast<ptrdiff_t>(at_),
                values_.begin() + static_cast<ptrdiff_t>(at_ + width_));
    at_ += width_;
    return true;
  }
  size_t kept_bytes() const override {
    size_t bytes = values_.capacity() * sizeof(Datum);
    for (const Datum& value : values_) bytes += value.heap_bytes();
    return bytes;
  }

 private:
  std::vector<Datum> values_;
  size_t width_, at_ = 0;
};

class NoRows final : public RowGenerator {
 public:
  Result<bool> next(std::vector<Datum>*) override { return false; }
};

}  // namespace quorate::sql
