#include "backup/mounted.h"

namespace quorate::backup {
namespace {

constexpr size_t kFoldersSoughtMax = 100;  // those with the newest backups

bool is_in_directory(std::string_view url) { return url.starts_with("file:"); }

}  // namespace

Status folder_is_missing(const Destination& destination) {
  return not_found(fmt::format("the backup folder \"{}/{}\" is missing, or its key has changed",
                               destination.url, destination.key.path),
                   sqlstate::kUndefinedFile)
      .with_hint(
          "Check that the storage is mounted on every node. If the folder is gone for good, take "
          "one backup WITH (new_folder).");
}

runtime::Task<Status> check_directory_mounted(const Context* context, std::string url,
                                              runtime::CancelToken cancel) {
  if (!is_in_directory(url)) co_return Status();
  const auto txn = context->begin_reading(cancel);
  CO_ASSIGN_OR_RETURN(std::vector<Destination> known, co_await read_destinations(txn.get()));
  std::erase_if(known,
                [](const Destination& d) { return !is_in_directory(d.url) || d.listed.empty(); });
  if (known.empty()) co_return Status();
  std::ranges::sort(known, std::greater(), [](const Destination& d) { return d.listed.back().to; });
  known.resize(std::min(known.size(), kFoldersSoughtMax));
  for (const Destination& destination : known) {
    const Status found = co_await context->check_folder(destination.url, destination.key);
    if (found.code() != StatusCode::kCorruption) co_return found;
  }
  co_return folder_is_missing(known.front())
      .with_detail("This node finds none of the cluster's earlier backups in its --backup-dir.");
}

}  // namespace quorate::backup
