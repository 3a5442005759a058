#include "backup/format/checker.h"

#include <algorithm>

#include "backup/format/object.h"
#include "backup/format/object_cursor.h"

namespace quorate::backup {
namespace {

using runtime::CancelToken;
using runtime::Task;

Task<Status> check_data_object(const Folder& folder, ObjectRef object, CancelToken cancel) {
  const KeySpan all;
  CO_ASSIGN_OR_RETURN(auto batches, co_await format::plan_batches(folder, object, all, cancel));
  for (const format::BlockBatch& batch : batches)
    CO_RETURN_IF_ERROR(co_await format::read_batch(folder, batch, cancel));
  co_return Status();
}

}  // namespace

Checker::Checker(Folder folder, std::vector<Layer> layers, CheckPosition from)
    : folder_(std::move(folder)), layers_(std::move(layers)), position_(std::move(from)) {}

Checker::~Checker() = default;

Task<Result<std::optional<CheckedObject>>> Checker::next(CancelToken cancel) {
  while (true) {
    const auto layer = std::ranges::lower_bound(layers_, position_.layer, {}, &Layer::as_of);
    if (layer == layers_.end()) co_return std::optional<CheckedObject>();
    if (layer->as_of != position_.layer) position_ = {layer->as_of};
    if (!objects_) objects_ = std::make_unique<ObjectCursor>(folder_, layer->root);
    const std::optional<ObjectRef> object = objects_->next({position_.key, {}});
    if (!object) {
      if (layer + 1 == layers_.end()) co_return std::optional<CheckedObject>();
      objects_.reset();
      position_ = {layer[1].as_of};
      continue;
    }
    const bool list = object->height > 0;
    Task<Status> reading =
        list ? objects_->enter(*object, cancel) : check_data_object(folder_, *object, cancel);
    const Status problem = co_await reading;
    if (!problem.ok() && problem.code() != StatusCode::kCorruption) co_return problem;

    CheckedObject checked{folder_.path_of(object->name), object->totals.stored_bytes, problem};
    if (list && problem.ok()) {
      const uint32_t depth = layer->root.height - object->height;
      if (object->first_key < position_.key || depth < position_.lists) continue;  // given before
      checked.bytes = object->index_size;
      position_ = {layer->as_of, object->first_key, depth + 1};
    } else {
      position_ = {layer->as_of, key_successor(object->last_key)};
    }
    co_return std::optional<CheckedObject>(std::move(checked));
  }
}

}  // namespace quorate::backup
