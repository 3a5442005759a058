#include "storage/lmdb_packing.h"

namespace quorate::storage {
namespace {

// LMDB's layout. A wrong size here costs space, and nothing else.
constexpr size_t kPageHeaderBytes = 16, kNodeHeaderBytes = 10, kPageNumberBytes = 8;
constexpr size_t kFilledPercent = 90;  // the rest is for rows that grow

}  // namespace

Status put_page_fillers(CheckpointWriter& writer, const StoredRecords& records, size_t page_bytes) {
  const size_t room = page_bytes - kPageHeaderBytes, node_most = room / 2;
  const Bytes filler(node_most - kNodeHeaderBytes, '\0');
  size_t used = 0;
  for (const auto& [key, value] : records) {
    size_t node = kNodeHeaderBytes + key.size();
    node += node + value.size() > node_most ? kPageNumberBytes : value.size();
    node += node % 2;
    if (used + node > room || used * 100 >= room * kFilledPercent) {
      RETURN_IF_ERROR(writer.put(key, BytesView(filler).substr(0, filler.size() - key.size())));
      used = 0;
    }
    used += node;
  }
  return Status();
}

}  // namespace quorate::storage
