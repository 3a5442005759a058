#include "backup/format/index.h"

#include "backup/format/block.h"
#include "backup/format/names.h"
#include "base/proto_codec.h"

namespace quorate {
QUORATE_MESSAGE(backup::format::ObjectIndex);
}

namespace quorate::backup::format {
namespace {

constexpr uint32_t kHeightMax = 32;
constexpr uint64_t kObjectBytesMax = uint64_t{1} << 32;

bool blocks_fit(const std::vector<BlockEntry>& blocks, const ObjectRef& object) {
  uint64_t offset = 0;
  const Bytes* previous = nullptr;
  for (const BlockEntry& block : blocks) {
    if (block.stored_size == 0 || std::max(block.stored_size, block.content_size) > kBlockBytesMax)
      return false;
    if (previous ? block.first_key <= *previous : block.first_key < object.first_key) return false;
    previous = &block.first_key;
    offset += block.stored_size;
  }
  return previous && *previous <= object.last_key && offset == object.index_offset;
}

bool objects_fit(const std::vector<ObjectRef>& objects, const ObjectRef& list) {
  const Bytes* previous = nullptr;
  for (const ObjectRef& object : objects) {
    if (!well_formed(object) || object.height + 1 != list.height) return false;
    if (previous ? object.first_key <= *previous : object.first_key < list.first_key) return false;
    previous = &object.last_key;
  }
  return list.index_offset == 0 && (previous ? *previous <= list.last_key : list.totals.rows == 0);
}

bool logs_fit(const std::vector<Log>& logs, const ObjectRef& bundle) {
  Timestamp reached = logs.front().after;
  for (const Log& log : logs) {
    if (!well_formed(log) || log.level == kBundleLevel || log.after != reached) return false;
    reached = log.upto;
  }
  return bundle.index_offset == 0;
}

bool index_fits(const ObjectIndex& index, const ObjectRef& object) {
  if (!index.blocks.empty() + !index.objects.empty() + !index.logs.empty() > 1) return false;
  if (object.height == 0) return blocks_fit(index.blocks, object);
  if (!index.logs.empty()) return logs_fit(index.logs, object);
  return index.blocks.empty() && objects_fit(index.objects, object);
}

}  // namespace

bool well_formed(const ObjectRef& object) {
  return is_object_name(object.name) && object.height <= kHeightMax &&
         object.first_key <= object.last_key && object.index_offset <= kObjectBytesMax &&
         object.index_size <= kIndexBytesMax;
}

bool well_formed(const Log& log) {
  const bool bundle = log.level == kBundleLevel;
  return is_id(log.id) && log.after < log.upto && log.level <= kBundleLevel &&
         (log.empty() ? !bundle : well_formed(log.root)) && log.parts.empty() != bundle &&
         std::ranges::all_of(log.parts, is_id);
}

Result<ObjectIndex> decode_index(BytesView bytes, const ObjectRef& object) {
  ObjectIndex index;
  RETURN_IF_ERROR(proto::decode(bytes, index));
  if (!index_fits(index, object)) return corruption("its index is inconsistent");
  return index;
}

}  // namespace quorate::backup::format
