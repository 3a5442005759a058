// The image that is restored, and its catalog.
#pragma once

#include <map>

#include "backup/context.h"
#include "backup/format/folder.h"
#include "sql/context/backups.h"

namespace quorate::backup {

// Lets any node read an image, without the passphrase. Frozen: on disk.
struct ImageAddress {
  std::string url;
  FolderKey key;
  Image image;
  Timestamp as_of;  // the wall time of `image.as_of`
  template <class A>
  void serialize(A& a) {
    a(url, key, image, as_of);
  }
};

// The image of exactly the wall time `as_of`, or without that the newest one. This cluster's own continuous backup is
// asked to reach that time. 22023 with the nearest times if the backup does not have it.
// 0A000 if it is of a cluster version that is not active here.
runtime::Task<Result<ImageAddress>> find_image(const Context* context, sql::BackupLocation location,
                                               std::optional<Timestamp> as_of,
                                               runtime::CancelToken cancel);

struct OpenImage {
  static Result<OpenImage> open(const Context& context, const ImageAddress& address);

  std::unique_ptr<objects::Store> store;
  Folder folder;
  Image image;
};

// As it was at the image's time, but without schema changes that were half done.
struct ImageCatalog {
  sql::CatalogData data;
  std::vector<sql::Oid> oids;           // of all descriptors, ascending
  std::map<sql::Oid, Bytes> sequences;  // their states
  Bytes settings;                       // of ALTER SYSTEM. Empty: it has none
  sql::Oid next_oid = 0;
  std::multimap<sql::Oid, std::string> unfinished_indexes;  // by table: a notice for each

  std::vector<sql::TablePtr> tables() const;  // of all databases
};
// Puts the table without the indexes that are still being built.
void leave_out_unfinished(sql::TableDescriptor table, ImageCatalog* into);
runtime::Task<Result<ImageCatalog>> read_image_catalog(const OpenImage* source,
                                                       runtime::CancelToken cancel);

// Of a wall time: "2027-01-05 10:00:00.25+00"
std::string image_time_text(Timestamp time);

}  // namespace quorate::backup
