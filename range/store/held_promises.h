// The promises under which this store's replicas serve reads of the present
// (range/serve/promise_giver.h). It asks for one when a range is often read from here and has not
// been written for a while, renews it while the reads go on, and returns it on request.
#pragma once

#include <array>
#include <atomic>
#include <map>

#include "range/store/store.h"
#include "range/wire/read_promise.h"

namespace quorate::range {

class HeldPromises {
 public:
  explicit HeldPromises(Store& store) : store_(store), tasks_(*store.env().executor) {}
  // Handles the calls of other nodes, as a follower and as a leaseholder.
  void start();

  // Counts a batch that is bound for a leaseholder. True if it should come to note() and covering()
  // first. Any reactor may call this.
  bool attracts(const BatchRequest& batch);
  void note(const BatchRequest& batch);
  // Null unless a promise lets the batch read now. The replica must have applied its index.
  const ReadPromise* covering(const BatchRequest& batch);

 private:
  static constexpr size_t kSlots = 1024;  // and as many promises at most
  // Of the ranges whose ids have one remainder.
  struct Slot {
    std::atomic<uint32_t> reads = 0, promises = 0;
    runtime::Instant counted_since;
  };
  struct Held {
    ReadPromise promise;
    runtime::Instant lasts_until, read_at;
    bool is_returned = false;
  };

  Slot& slot_of(RangeId range) { return slots_[range.value % kSlots]; }
  bool is_worth_asking(RangeId range, bool must_be_quiet);
  runtime::Task<void> renew(RangeId range);
  runtime::Task<Result<ReadPromise>> ask(RangeId range);
  runtime::Task<Result<Bytes>> on_query(Bytes request);
  runtime::Task<Result<Bytes>> on_take_back(Bytes request);

  Store& store_;
  std::array<Slot, kSlots> slots_;
  std::map<RangeId, Held> held_;  // each is erased by its own task
  runtime::TaskScope tasks_;
};

}  // namespace quorate::range
