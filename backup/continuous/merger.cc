#include "backup/continuous/merger.h"

namespace quorate::backup {

void Merger::start_if_due() {
  if (merging_.busy() || job_.context.env.executor->now() < rests_until_) return;
  std::optional<LogMerge> due = choose_merge(job_.manifest, job_.context.options.merge_widths);
  if (!due) return;
  merge_ = std::move(*due);
  start();
}

void Merger::start() {
  id_ = new_layer_id(job_.context.env);
  merging_.start(
      merge_logs(job_.folder(), id_, merge_, job_.context.options.writer, job_.run.cancel));
}

bool Merger::apply() {
  if (!merging_.done()) return false;
  const Context& context = job_.context;
  Result<Log> merged = merging_.take();
  id_.clear();
  if (merged.ok())
    return apply_merge(job_.manifest, merge_, std::move(*merged), context.client.now());
  context.env.log.warning("job {}: logs were not merged: {}", job_.run.claim.id,
                          merged.status().message());
  if (merged.status().code() == StatusCode::kCorruption && merge_.level != kBundleLevel) {
    damage_.forward(merge_.logs.back().upto);
    merge_.level = kBundleLevel;
    start();
  } else {
    rests_until_ = context.env.executor->now() + context.options.idle_period;
  }
  return false;
}

}  // namespace quorate::backup
