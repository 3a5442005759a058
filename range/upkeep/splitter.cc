#include "range/upkeep/splitter.h"

#include <absl/cleanup/cleanup.h>

#include "base/mark.h"
#include "range/keys.h"
#include "range/serve/key_sample.h"

namespace quorate::range {
namespace {

// Also the time that the last transactions of a sample have to finish.
constexpr auto kSampleLook = std::chrono::milliseconds(200);
constexpr int kSampleLooksMax = 8;

runtime::Task<std::vector<KeyExtent>> sample_keys(Store* store, RangeId range) {
  const auto sample = std::make_shared<KeySample>();
  const auto attach = [store, range](std::shared_ptr<KeySample> to) {
    if (Leaseholder* leaseholder = store->local_leaseholder(range))
      leaseholder->sample_keys(std::move(to));
  };
  attach(sample);
  const absl::Cleanup detach = [&attach] { attach(nullptr); };
  for (int look = 0; look < kSampleLooksMax; ++look) {
    const bool full = sample->full();
    (void)co_await runtime::sleep_for(*store->env().executor, kSampleLook);
    if (full) break;
  }
  co_return sample->extents();
}

}  // namespace

runtime::Task<Result<RangeId>> split_range(Store* store, SystemKv* system, RangeDescriptor range,
                                           Bytes at) {
  CO_ASSIGN_OR_RETURN(const uint64_t id,
                      co_await system->take(keys::system_key("next_range"), 1, 100));
  const Replica* replica = store->find(range.id);
  if (replica == nullptr || replica->leaseholder() == nullptr) co_return RangeId();
  BatchRequest batch;
  batch.range = range.id;
  batch.generation = range.generation;
  batch.now = store->clock().now();
  batch.gateway = store->options().node;
  batch.requests.emplace_back(SplitRequest{std::move(at), RangeId(id), true});
  const std::shared_ptr<Leaseholder> leaseholder = replica->leaseholder();
  const BatchResponse response = co_await leaseholder->serve(std::move(batch), {});
  if (response.outcome == Outcome::kError) co_return response.error;
  co_return response.outcome == Outcome::kOk ? RangeId(id) : RangeId();
}

runtime::Task<Status> split_for_load(Store* store, SystemKv* system, RangeId range,
                                     runtime::Duration apart) {
  const RangeDescriptor descriptor = store->find(range)->descriptor();
  // The catalog's rows stay together.
  const Bytes start = std::max(descriptor.span.start, keys::table_prefix(keys::kFirstUserTable));
  const std::vector<KeyExtent> first = co_await sample_keys(store, range);
  CO_ASSIGN_OR_RETURN(Bytes key, choose_split(first, start));
  if (!store->options().planted.has<"split_inside_row">()) {
    const auto view = store->engine().view();
    CO_ASSIGN_OR_RETURN(key, boundary_at_row(first, *view, {key, descriptor.span.end}));
  }
  CO_RETURN_IF_ERROR(co_await runtime::sleep_for(*store->env().executor, apart));
  const std::vector<KeyExtent> second = co_await sample_keys(store, range);
  CO_RETURN_IF_ERROR(confirm_split(second, key));
  CO_ASSIGN_OR_RETURN(const RangeId right, co_await split_range(store, system, descriptor, key));
  if (!right) co_return unavailable("the range has changed");
  MARK("range: a range is split for its load");
  store->env().log.info("r{}: split by load; the right half is r{}", range.value, right.value);
  co_return Status();
}

runtime::Task<Status> split_at_border(Store* store, SystemKv* system, RangeId range, Bytes border,
                                      std::string reason) {
  const RangeDescriptor descriptor = store->find(range)->descriptor();
  CO_ASSIGN_OR_RETURN(const RangeId right, co_await split_range(store, system, descriptor, border));
  if (!right) co_return unavailable("the range has changed");
  MARK("range: a range is split at a given border");
  store->env().log.info("r{}: split because {}; the right half is r{}", range.value, reason,
                        right.value);
  co_return Status();
}

}  // namespace quorate::range
