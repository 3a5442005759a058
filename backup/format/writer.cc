#include "backup/format/writer.h"

#include <deque>

#include "backup/format/blocking.h"
#include "backup/format/object.h"

namespace quorate::backup {
namespace {

using runtime::CancelToken;
using runtime::Task;

// A block stands for at most so many times its size in rows, so that cut_points() can cut a run
// of rows that are as before.
constexpr size_t kRowBytesPerBlockByte = 32;
// Of an encoded ObjectRef, without its keys.
constexpr size_t kObjectRefBytesMax = 160;

}  // namespace

class DataWriter::Impl {
 public:
  Impl(Folder folder, std::string layer_id, WriterOptions options)
      : folder_(std::move(folder)), layer_id_(std::move(layer_id)), options_(options) {}

  void add(BytesView key, std::optional<BytesView> value, size_t value_size) {
    if (!failure_.ok()) return;
    if (key.size() > format::kRowKeyBytesMax || value_size > limits::kValueBytesMax) {
      failure_ = resource_exhausted("a row is too large for a backup");
      return;
    }
    // A large row stands alone, so that nobody fetches it for its neighbours.
    if (value && value_size >= options_.block_bytes) end_block();
    const bool first = open_.block.rows == 0;
    if (first) open_.block.content.reserve(options_.block_bytes + options_.block_bytes / 8);
    if ((first && key < least_key_) || !open_.block.add(key, value))
      failure_ = internal_error("the rows of a backup are out of order");
    open_.row_bytes += key.size() + value_size;
    if (open_.block.content.size() >= options_.block_bytes ||
        open_.row_bytes >= options_.block_bytes * kRowBytesPerBlockByte)
      end_block();
  }

  Task<Status> flush(CancelToken cancel) {
    if (failure_.ok()) failure_ = co_await write_ended_blocks(cancel);
    co_return failure_;
  }

  Task<Result<std::vector<ObjectRef>>> finish(CancelToken cancel) {
    end_block();
    CO_RETURN_IF_ERROR(co_await flush(cancel));
    if (object_) failure_ = co_await store_object(cancel);
    CO_RETURN_IF_ERROR(failure_);
    co_return std::move(stored_);
  }

 private:
  struct Rows {
    format::Block block;
    uint64_t row_bytes = 0;
  };

  void end_block() {
    if (open_.block.rows == 0) return;
    least_key_ = key_successor(open_.block.last_key);
    ended_.push_back(std::exchange(open_, {}));
  }

  Task<Status> write_ended_blocks(CancelToken cancel) {
    const auto work = [this] { return pack_some(); };
    while (!ended_.empty()) {
      CO_RETURN_IF_ERROR(cancel.status());
      if (!object_) object_.emplace(folder_, layer_id_);
      CO_RETURN_IF_ERROR(co_await format::blocking(folder_.env(), work));
      if (object_->full(options_.object_bytes)) CO_RETURN_IF_ERROR(co_await store_object(cancel));
    }
    co_return Status();
  }

  Status pack_some() {
    // Spares a large object the copies of growing.
    if (object_->full(options_.object_bytes / 32))
      object_->reserve(options_.object_bytes + options_.object_bytes / 16);
    size_t bytes = 0;
    do {
      object_->add_block(ended_.front().block, ended_.front().row_bytes, compressor_);
      bytes += ended_.front().block.content.size();
      ended_.pop_front();
    } while (!ended_.empty() && bytes < 2 * format::kBatchBytes &&
             !object_->full(options_.object_bytes));
    return Status();
  }

  Task<Status> store_object(CancelToken cancel) {
    CO_ASSIGN_OR_RETURN(ObjectRef ref, co_await object_->store(cancel));
    object_.reset();
    stored_.push_back(std::move(ref));
    co_return Status();
  }

  const Folder folder_;
  const std::string layer_id_;
  const WriterOptions options_;
  Status failure_;
  Bytes least_key_;  // of the next block
  Rows open_;
  std::deque<Rows> ended_;
  format::BlockCompressor compressor_;
  std::optional<format::ObjectBuilder> object_;
  std::vector<ObjectRef> stored_;
};

DataWriter::DataWriter(Folder folder, std::string layer_id, WriterOptions options)
    : impl_(std::make_unique<Impl>(std::move(folder), std::move(layer_id), options)) {}
DataWriter::~DataWriter() = default;

void DataWriter::add(BytesView key, BytesView value) { impl_->add(key, value, value.size()); }
void DataWriter::add_as_before(BytesView key, size_t value_size) {
  impl_->add(key, std::nullopt, value_size);
}
Task<Status> DataWriter::flush(CancelToken cancel) { return impl_->flush(cancel); }
Task<Result<std::vector<ObjectRef>>> DataWriter::finish(CancelToken cancel) {
  return impl_->finish(cancel);
}

Task<Status> ListWriter::add(ObjectRef object, CancelToken cancel) {
  const uint32_t height = object.height;
  if (height >= levels_.size()) levels_.resize(height + 1);
  if (levels_[height].objects.size() > 1 && levels_[height].bytes >= options_.list_bytes) {
    CO_ASSIGN_OR_RETURN(ObjectRef list, co_await store_level(height, cancel));
    CO_RETURN_IF_ERROR(co_await add(std::move(list), cancel));
  }
  levels_[height].bytes += object.first_key.size() + object.last_key.size() + kObjectRefBytesMax;
  levels_[height].objects.push_back(std::move(object));
  co_return Status();
}

Task<Result<ObjectRef>> ListWriter::finish(CancelToken cancel) {
  for (uint32_t height = 0;; ++height) {
    CO_ASSIGN_OR_RETURN(ObjectRef list, co_await store_level(height, cancel));
    if (height + 1 == levels_.size()) co_return std::move(list);
    CO_RETURN_IF_ERROR(co_await add(std::move(list), cancel));
  }
}

Task<Result<ObjectRef>> ListWriter::store_level(uint32_t height, CancelToken cancel) {
  format::ObjectBuilder list(folder_, layer_id_);
  list.set_objects(std::exchange(levels_[height], {}).objects);
  co_return co_await list.store(cancel);
}

}  // namespace quorate::backup
