// Where the rows of one attached table are: the row at sql::attached_source_key(). Frozen: on disk.
#pragma once

#include "backup/format/folder_key.h"
#include "backup/restore/renumbering.h"

namespace quorate::backup {

// It names no object, since logs are merged and images expire.
struct AttachedMoment {
  std::string url;
  FolderKey key;
  Timestamp as_of;
  template <class A>
  void serialize(A& a) {
    a(url, key, as_of);
  }
};

struct AttachedSource {
  uint8_t format = 1;
  AttachedMoment moment;
  sql::TableDescriptor table;  // with the backup's ids
  // The backup's descriptors of the columns' types, and their OIDs here. Empty if all are the same.
  std::vector<Bytes> types;
  Renumbering numbers;
  template <class A>
  void serialize(A& a) {
    a(format, moment, table, types, numbers);
  }
};

}  // namespace quorate::backup
