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

Result<std::vector<BlockPtr>> open_batch(const Folder& folder, const BlockBatch& batch,
                                         std::span<char> rest) {
  const PlantedBugs& planted = folder.planted();
  const Cipher cipher(folder.key().secret, batch.object->ref.name);
  BlockCompressor compressor;
  std::vector<BlockPtr> blocks;
  for (size_t i = batch.begin; i < batch.end; ++i) {
    const BlockEntry& block = batch.block(i);
    if (rest.size() < block.stored_size) return corruption("its size is wrong");
    const std::span<char> stored = rest.first(block.stored_size);
    rest = rest.subspan(stored.size());
    if (crc32c({stored.data(), stored.size()}) != block.checksum &&
        !planted.has<"block_unchecked">())
      return corruption("the checksum of a block is wrong");
    const std::optional<BytesView> compressed = cipher.open(i, stored);
    if (!compressed) return corruption("a block does not decrypt");
    ASSIGN_OR_RETURN(Bytes content, compressor.decompress(*compressed, block.content_size));
    ASSIGN_OR_RETURN(blocks.emplace_back(),
                     LoadedBlock::load(std::move(content), block.first_key, batch.limit_of(i)));
  }
  return blocks;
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

void ObjectBuilder::set_logs(std::vector<Log> logs) {
  ref_.height = 1;
  for (const Log& log : logs) ref_.totals.add(log.root.totals);
  index_.logs = std::move(logs);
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

Task<Result<IndexPtr>> read_index(Source source, const ObjectRef* object, CancelToken cancel) {
  IndexPtr index = source.cache ? source.cache->index(*object) : nullptr;
  if (index) co_return std::move(index);
  const Folder& folder = *source.folder;
  const std::string path = folder.path_of(object->name);
  CO_ASSIGN_OR_RETURN(Bytes stored, co_await fetch(folder.store(), path, object->index_offset,
                                                   object->index_size + 1, cancel));
  if (source.cache) source.cache->count_fetched(stored.size());
  const auto work = [&] { return in_object(path, open_index(folder, *object, stored)); };
  CO_ASSIGN_OR_RETURN(ObjectIndex opened, co_await blocking(folder.env(), work));
  index = std::make_shared<const ObjectIndex>(std::move(opened));
  if (source.cache) source.cache->put(*object, index);
  co_return std::move(index);
}

Task<Result<IndexPtr>> read_bundle(Source source, const Log* bundle, CancelToken cancel) {
  CO_ASSIGN_OR_RETURN(IndexPtr index, co_await read_index(source, &bundle->root, cancel));
  const std::vector<Log>& logs = index->logs;
  if (std::ranges::equal(logs, bundle->parts, {}, &Log::id) &&
      logs.front().after == bundle->after && logs.back().upto <= bundle->upto)
    co_return std::move(index);
  co_return in_object(source.folder->path_of(bundle->root.name), corruption("it lists other logs"));
}

Bytes BlockBatch::limit_of(size_t number) const {
  return number + 1 < object->index->blocks.size() ? block(number + 1).first_key
                                                   : key_successor(object->ref.last_key);
}

bool BlockBatch::narrow(const KeySpan& span) {
  if (begin >= end || object->ref.last_key < span.start) return false;
  const std::vector<BlockEntry>& all = object->index->blocks;
  const auto above = std::ranges::upper_bound(all, span.start, {}, &BlockEntry::first_key);
  if (above != all.begin()) begin = std::max<size_t>(begin, above - all.begin() - 1);
  if (!span.end.empty()) {
    const auto outside = std::ranges::lower_bound(all, span.end, {}, &BlockEntry::first_key);
    end = std::min<size_t>(end, outside - all.begin());
  }
  return begin < end;
}

Task<Result<std::vector<BlockPtr>>> read_batch(Source source, BlockBatch batch,
                                               CancelToken cancel) {
  const ObjectRef& object = batch.object->ref;
  if (source.cache && batch.end == batch.begin + 1) {
    if (const BlockPtr cached = source.cache->block(object, batch.begin))
      co_return std::vector<BlockPtr>(1, cached);
  }
  const Folder& folder = *source.folder;
  const std::string path = folder.path_of(object.name);
  uint64_t offset = 0, length = 0;
  for (size_t i = 0; i < batch.end; ++i)
    (i < batch.begin ? offset : length) += batch.block(i).stored_size;
  CO_ASSIGN_OR_RETURN(Bytes stored, co_await fetch(folder.store(), path, offset, length, cancel));
  if (source.cache) source.cache->count_fetched(stored.size());
  const auto work = [&] { return in_object(path, open_batch(folder, batch, stored)); };
  CO_ASSIGN_OR_RETURN(std::vector<BlockPtr> blocks, co_await blocking(folder.env(), work));
  for (size_t i = 0; source.cache && i < blocks.size(); ++i)
    source.cache->put(object, batch.begin + i, blocks[i]);
  co_return std::move(blocks);
}

}  // namespace quorate::backup::format
