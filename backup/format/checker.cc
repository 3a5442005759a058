#include "backup/format/checker.h"

#include <algorithm>

#include "backup/format/object_cursor.h"
#include "backup/format/retention.h"

namespace quorate::backup {
namespace {

using runtime::CancelToken;
using runtime::Task;
using Checked = std::optional<CheckedObject>;

Task<Status> check_data_object(format::Source source, ObjectRef object, CancelToken cancel) {
  const KeySpan all;
  BlockCursor blocks(source, std::move(object), false);
  while (true) {
    CO_ASSIGN_OR_RETURN(const bool more, co_await blocks.seek(&all, cancel));
    if (!more) co_return Status();
    const format::BlockBatch batch = blocks.take(format::kBatchBytes);
    CO_RETURN_IF_ERROR(co_await format::read_batch(source, batch, cancel));
  }
}

}  // namespace

Checker::Checker(Folder folder, Manifest manifest, CheckPosition from)
    : folder_(std::move(folder)), manifest_(std::move(manifest)), position_(std::move(from)) {}

Checker::~Checker() = default;

Checker::Step Checker::next(CancelToken cancel) {
  while (!ended_) {
    CO_ASSIGN_OR_RETURN(Checked object, co_await step(cancel));
    if (!object) continue;
    if (!object->problem.ok()) {
      CO_ASSIGN_OR_RETURN(const bool dropped, co_await leave_if_dropped(cancel));
      if (dropped) continue;
    }
    co_return std::move(object);
  }
  co_return Checked();
}

Checker::Step Checker::step(CancelToken cancel) {
  const CheckPosition first_log{.in_logs = true};
  if (!position_.in_logs) {
    const std::vector<Layer>& layers = manifest_.layers;
    const auto layer = std::ranges::lower_bound(layers, position_.layer, {}, &Layer::as_of);
    if (layer != layers.end()) {
      const CheckPosition start{false, layer->as_of, layer->id};
      CheckPosition behind = first_log;
      if (layer + 1 != layers.end()) behind = {false, layer[1].as_of};
      co_return co_await step_in_tree(&layer->root, start, behind, cancel);
    }
    position_ = first_log;
  }
  auto log = std::ranges::upper_bound(manifest_.logs, position_.layer, {}, &Log::upto);
  while (log != manifest_.logs.end() && log->empty()) ++log;
  ended_ = log == manifest_.logs.end();
  if (ended_) co_return Checked();
  if (log->level == kBundleLevel) co_return co_await open_bundle(log, cancel);
  const CheckPosition start{true, log->after, log->id}, behind{true, log->upto};
  co_return co_await step_in_tree(&log->root, start, behind, cancel);
}

Checker::Step Checker::step_in_tree(const ObjectRef* root, CheckPosition start,
                                    CheckPosition behind, CancelToken cancel) {
  if (position_.id != start.id || position_.layer != start.layer) position_ = std::move(start);
  if (!objects_) objects_ = std::make_unique<ObjectCursor>(folder_, *root);
  const std::optional<ObjectRef> object = objects_->next({position_.key, {}});
  if (!object) {
    objects_.reset();
    position_ = std::move(behind);
    co_return Checked();
  }
  const bool list = object->height > 0;
  Task<Status> reading =
      list ? objects_->enter(*object, cancel) : check_data_object({&folder_}, *object, cancel);
  const Status problem = co_await reading;
  if (!problem.ok() && problem.code() != StatusCode::kCorruption) co_return problem;

  CheckedObject checked{folder_.path_of(object->name), object->totals.stored_bytes, problem};
  if (list && problem.ok()) {
    const uint32_t depth = root->height - object->height;
    const bool given_before = object->first_key < position_.key || depth < position_.lists;
    if (given_before) co_return Checked();
    checked.bytes = object->index_size;
    position_.key = object->first_key;
    position_.lists = depth + 1;
  } else {
    position_.key = key_successor(object->last_key);
    position_.lists = 0;
  }
  co_return Checked(std::move(checked));
}

Checker::Step Checker::open_bundle(std::vector<Log>::iterator place, CancelToken cancel) {
  const Log bundle = *place;
  if (position_.id == bundle.id && position_.lists > 0) {  // it was given as bad
    position_ = {true, bundle.upto};
    co_return Checked();
  }
  const format::Source source{&folder_};
  const Result<format::IndexPtr> index = co_await format::read_bundle(source, &bundle, cancel);
  if (!index.ok() && index.status().code() != StatusCode::kCorruption) co_return index.status();
  CheckedObject checked{folder_.path_of(bundle.root.name), bundle.root.index_size, index.status()};
  if (!index.ok()) {
    checked.bytes = bundle.root.totals.stored_bytes;
    position_ = {true, bundle.after, bundle.id, {}, 1};
    co_return Checked(std::move(checked));
  }
  manifest_.logs.insert(manifest_.logs.erase(place), (*index)->logs.begin(), (*index)->logs.end());
  const bool given_before = position_.layer > bundle.after || position_.id == bundle.id ||
                            position_.id == bundle.parts.front();
  if (given_before) co_return Checked();
  position_ = {true, bundle.after, bundle.id};
  co_return Checked(std::move(checked));
}

// If the newest manifest lacks the layer or log of the position, the check goes on by that one.
Task<Result<bool>> Checker::leave_if_dropped(CancelToken cancel) {
  CO_ASSIGN_OR_RETURN(std::optional<Manifest> newest, co_await folder_.newest_manifest(cancel));
  if (!newest || newest->number <= manifest_.number) co_return false;
  newest->dropped.clear();
  if (unnamed_layers(*newest, std::vector<std::string>(1, position_.id)).empty()) co_return false;
  // Later logs are left out, or a slow check would never end.
  const Timestamp end = manifest_.logs.empty() ? Timestamp() : manifest_.logs.back().upto;
  std::erase_if(newest->logs, [end](const Log& log) { return log.after >= end; });
  manifest_ = std::move(*newest);
  objects_.reset();
  co_return true;
}

}  // namespace quorate::backup
