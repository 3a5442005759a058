#include "backup/format/object.h"

#include "backup/format/blocking.h"
#include "backup/format/names.h"
#include "base/crc32c.h"
#include "base/proto.h"

namespace quorate::backup::format {
namespace {

using runtime::CancelToken;
using runtime::Task;

// A block's nonce is its number.
constexpr uint64_t kIndexNonce = UINT64_MAX;
// Of an encoded BlockEntry, without its key.
constexpr size_t kBlockEntryBytesMax = 40;

Result<ObjectIndex> open_index(const Folder& folder, const ObjectRef& object, Bytes& stored) {
  if (stored.size() != object.index_size) return corruption("its size is wrong");
  if (sha256(stored) != object.index_hash) return corruption("the checksum of its index is wrong");
  const auto plain = Cipher(folder.key().secret, object.name).open(kIndexNonce, stored);
  if (!plain) return corruption("its index does not decrypt");
  return decode_index(*plain, object);
}

Result<std::vector<Bytes>> open_batch(const Folder& folder, const BlockBatch& batch,
                                      std::span<char> rest) {
  if (rest.size() != batch.stored_bytes) return corruption("its size is wrong");
  const PlantedBugs& planted = folder.planted();
  const Cipher cipher(folder.key().secret, batch.object);
  BlockCompressor compressor;
  std::vector<Bytes> contents;
  for (size_t i = 0; i < batch.blocks.size(); ++i) {
    const BlockEntry& block = batch.blocks[i];
    const std::span<char> stored = rest.first(block.stored_size);
    rest = rest.subspan(stored.size());
    if (crc32c({stored.data(), stored.size()}) != block.checksum && !planted.block_unchecked)
      return corruption("the checksum of a block is wrong");
    const std::optional<BytesView> compressed = cipher.open(batch.first_number + i, stored);
    if (!compressed) return corruption("a block does not decrypt");
    ASSIGN_OR_RETURN(Bytes content, compressor.decompress(*compressed, block.content_size));
    const Bytes& limit = i + 1 < batch.blocks.size() ? batch.blocks[i + 1].first_key : batch.limit;
    RETURN_IF_ERROR(check_block(content, block.first_key, limit));
    contents.push_back(std::move(content));
  }
  return contents;
}

bool has_room(const BlockBatch& batch, const BlockEntry& block) {
  return batch.stored_bytes + block.stored_size <= kBatchBytes &&
         batch.content_bytes + block.content_size <= kBatchBytes;
}

}  // namespace

ObjectBuilder::ObjectBuilder(const Folder& folder, std::string_view layer_id)
    : folder_(folder),
      ref_{.name = random_object_name(folder.env(), layer_id)},
      cipher_(folder.key().secret, ref_.name) {}

void ObjectBuilder::add_block(const Block& block, uint64_t row_bytes, BlockCompressor& compressor) {
  const size_t start = content_.size();
  compressor.compress(block.content, content_);
  cipher_.seal(index_.blocks.size(), content_, start);
  const BytesView stored = BytesView(content_).substr(start);
  index_.blocks.push_back({block.first_key, static_cast<uint32_t>(stored.size()),
                           static_cast<uint32_t>(block.content.size()), crc32c(stored), row_bytes});
  index_bytes_ += block.first_key.size() + kBlockEntryBytesMax;
  if (start == 0) ref_.first_key = block.first_key;
  ref_.last_key = block.last_key;
  ref_.totals.add({block.rows, row_bytes, stored.size()});
}

void ObjectBuilder::set_objects(std::vector<ObjectRef> objects) {
  ref_.height = 1;
  if (objects.empty()) return;
  ref_.height += objects.front().height;
  ref_.first_key = objects.front().first_key;
  ref_.last_key = objects.back().last_key;
  for (const ObjectRef& object : objects) ref_.totals.add(object.totals);
  index_.objects = std::move(objects);
}

Status ObjectBuilder::append_index() {
  Bytes index = proto::encode(index_);
  ref_.index_offset = content_.size();
  const bool readable = decode_index(index, ref_).ok();
  cipher_.seal(kIndexNonce, index);
  ref_.index_size = index.size();
  ref_.index_hash = sha256(index);
  ref_.totals.stored_bytes += index.size();
  if (!readable || !well_formed(ref_))
    return internal_error("the index of a new backup object is inconsistent");
  content_ += index;
  return Status();
}

Task<Result<ObjectRef>> ObjectBuilder::store(CancelToken cancel) {
  const auto work = [this] { return append_index(); };
  CO_RETURN_IF_ERROR(co_await blocking(folder_.env(), work));
  const std::string path = folder_.path_of(ref_.name);
  CO_RETURN_IF_ERROR(co_await folder_.store().create(path, std::move(content_), cancel));
  co_return std::move(ref_);
}

Task<Result<Bytes>> fetch(objects::Store& store, std::string path, uint64_t offset, size_t length,
                          CancelToken cancel) {
  CO_RETURN_IF_ERROR(cancel.status());
  Result<Bytes> bytes = co_await store.get(path, offset, length, cancel);
  if (bytes.status().code() == StatusCode::kNotFound)
    co_return corruption("backup object \"" + path + "\" is missing");
  co_return std::move(bytes);
}

Task<Result<ObjectIndex>> read_index(const Folder& folder, ObjectRef object, CancelToken cancel) {
  const std::string path = folder.path_of(object.name);
  CO_ASSIGN_OR_RETURN(Bytes stored, co_await fetch(folder.store(), path, object.index_offset,
                                                   object.index_size + 1, cancel));
  const auto work = [&] { return in_object(path, open_index(folder, object, stored)); };
  co_return co_await blocking(folder.env(), work);
}

Task<Result<std::vector<BlockBatch>>> plan_batches(const Folder& folder, ObjectRef object,
                                                   KeySpan span, CancelToken cancel) {
  CO_ASSIGN_OR_RETURN(const ObjectIndex index, co_await read_index(folder, object, cancel));
  const Bytes end = key_successor(object.last_key);
  std::vector<BlockBatch> batches;
  uint64_t offset = 0;
  for (size_t i = 0; i < index.blocks.size(); offset += index.blocks[i++].stored_size) {
    const BlockEntry& block = index.blocks[i];
    const Bytes& limit = i + 1 < index.blocks.size() ? index.blocks[i + 1].first_key : end;
    if (limit <= span.start) continue;
    if (!span.end.empty() && block.first_key >= span.end) break;
    if (batches.empty() || !has_room(batches.back(), block))
      batches.push_back({object.name, i, offset});
    BlockBatch& batch = batches.back();
    batch.stored_bytes += block.stored_size;
    batch.content_bytes += block.content_size;
    batch.blocks.push_back(block);
    batch.limit = limit;
  }
  co_return std::move(batches);
}

Task<Result<std::vector<Bytes>>> read_batch(const Folder& folder, BlockBatch batch,
                                            CancelToken cancel) {
  const std::string path = folder.path_of(batch.object);
  CO_ASSIGN_OR_RETURN(
      Bytes stored, co_await fetch(folder.store(), path, batch.offset, batch.stored_bytes, cancel));
  const auto work = [&] { return in_object(path, open_batch(folder, batch, stored)); };
  co_return co_await blocking(folder.env(), work);
}

}  // namespace quorate::backup::format
