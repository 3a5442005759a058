#include "backup/format/reader.h"

#include "backup/format/layer_cursor.h"
#include "backup/format/names.h"

namespace quorate::backup {
namespace {

using runtime::CancelToken;
using runtime::Task;

constexpr size_t kChunkRows = 4096, kChunkBytes = 256u << 10;

}  // namespace

void RowChunk::add(BytesView key, BytesView value) {
  rows_.push_back({static_cast<uint32_t>(buffer_.size()), static_cast<uint32_t>(key.size()),
                   static_cast<uint32_t>(value.size())});
  buffer_.append(key).append(value);
}

Reader::Reader(Folder folder, Image image, KeySpan span, CancelToken cancel)
    : folder_(std::move(folder)), span_(std::move(span)), cancel_(std::move(cancel)) {
  CHECK(!image.empty());
  for (ObjectRef& root : image)
    layers_.push_back(std::make_unique<LayerCursor>(folder_, std::move(root)));
}

Reader::~Reader() = default;

Task<Result<RowChunk>> Reader::next() {
  CO_RETURN_IF_ERROR(cancel_.status());
  RowChunk chunk;
  while (true) {
    CO_ASSIGN_OR_RETURN(LayerCursor* const drained, merge_into(chunk));
    if (drained == nullptr) co_return std::move(chunk);
    if (layers_.front()->at_row()) span_.start = layers_.front()->key();
    CO_RETURN_IF_ERROR(co_await drained->load(span_, cancel_));
  }
}

// The newest layer has all keys. An older one is looked at only for a row that is as before.
// Gives the layer that must load first, or null if the chunk is done.
Result<LayerCursor*> Reader::merge_into(RowChunk& chunk) {
  LayerCursor* const newest = layers_.front().get();
  while (chunk.size() < kChunkRows && chunk.bytes() < kChunkBytes && !newest->ended()) {
    if (!newest->at_row()) return newest;
    const BytesView key = newest->key();
    if (!span_.end.empty() && key >= span_.end) break;
    size_t depth = 0;
    for (; !layers_[depth]->value(); ++depth) {
      if (depth + 1 < layers_.size()) {
        LayerCursor* const older = layers_[depth + 1].get();
        older->skip_to(key);
        if (older->at_row() && older->key() == key) continue;
        if (!older->at_row() && !older->ended()) return older;
      }
      return format::in_object(folder_.path_of(layers_[depth]->object()),
                               corruption("it refers to a row that the backup before it lacks"));
    }
    chunk.add(key, *layers_[depth]->value());
    for (size_t i = 0; i <= depth; ++i) layers_[i]->next();
  }
  return nullptr;
}

Task<Result<std::vector<Bytes>>> cut_points(Folder folder, Image image, KeySpan span,
                                            uint64_t piece_bytes, CancelToken cancel) {
  CHECK(!image.empty());
  std::vector<Bytes> cuts;
  uint64_t bytes = 0;  // since the last cut
  const auto cut_if_full = [&](const Bytes& key) {
    if (bytes == 0 || bytes < piece_bytes) return;
    cuts.push_back(key);
    bytes = 0;
  };
  ObjectCursor objects(folder, image.front());
  while (true) {
    const std::optional<ObjectRef> object = objects.next(span);
    if (!object) co_return std::move(cuts);
    cut_if_full(object->first_key);
    if (object->first_key >= span.start && bytes + object->totals.row_bytes <= piece_bytes) {
      bytes += object->totals.row_bytes;
    } else if (object->height > 0) {
      CO_RETURN_IF_ERROR(co_await objects.enter(*object, cancel));
    } else {
      CO_ASSIGN_OR_RETURN(auto batches,
                          co_await format::plan_batches(folder, *object, span, cancel));
      for (const format::BlockBatch& batch : batches) {
        for (const format::BlockEntry& block : batch.blocks) {
          cut_if_full(block.first_key);
          bytes += block.row_bytes;
        }
      }
    }
  }
}

}  // namespace quorate::backup
