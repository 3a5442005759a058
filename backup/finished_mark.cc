#include "backup/finished_mark.h"

#include <fmt/format.h>

#include "backup/format/names.h"

namespace quorate::backup {
namespace {

constexpr std::string_view kFinishedFolder = "finished";
constexpr size_t kMarksListedMax = 100;

std::string mark_path(const Folder& folder, uint64_t number) {
  return folder.path_of(fmt::format("{}/{:016x}", kFinishedFolder, ~number));
}

// Newest first.
runtime::Task<Result<std::vector<uint64_t>>> list_marks(Folder folder,
                                                        runtime::CancelToken cancel) {
  const std::string path = folder.path_of(kFinishedFolder);
  CO_ASSIGN_OR_RETURN(const objects::Listing listing,
                      co_await folder.store().list(path, kMarksListedMax, cancel));
  std::vector<uint64_t> numbers;
  for (const std::string& name : listing.objects)
    if (const auto number = format::manifest_number(name)) numbers.push_back(*number);
  co_return std::move(numbers);
}

}  // namespace

runtime::Task<Status> mark_finished(Folder folder, uint64_t number, runtime::CancelToken cancel) {
  const std::string own = mark_path(folder, number);
  const Bytes nothing;
  CO_RETURN_IF_ERROR(co_await folder.store().create(own, nothing, cancel));
  CO_ASSIGN_OR_RETURN(const std::vector<uint64_t> marks, co_await list_marks(folder, cancel));
  for (const uint64_t earlier : marks) {
    const std::string path = mark_path(folder, earlier);
    if (earlier < number) CO_RETURN_IF_ERROR(co_await folder.store().remove(path, cancel));
  }
  co_return Status();
}

// The marks are listed first, because a writer adds the manifest first.
runtime::Task<Status> check_finished_mark(Folder folder, runtime::CancelToken cancel) {
  CO_ASSIGN_OR_RETURN(const std::vector<uint64_t> marks, co_await list_marks(folder, cancel));
  if (marks.empty()) co_return Status();
  CO_ASSIGN_OR_RETURN(const std::vector<uint64_t> written, co_await folder.list_manifests(cancel));
  if (!written.empty() && written.front() >= marks.front()) co_return Status();
  std::string url = folder.store().url();
  if (!folder.key().path.empty()) url = format::join_path(url, folder.key().path);
  co_return newest_manifest_is_missing(url);
}

Status newest_manifest_is_missing(std::string_view folder_url) {
  return corruption(fmt::format("the newest manifest is missing from \"{}\"", folder_url))
      .with_hint("To read an earlier backup, name its time. SHOW BACKUPS IN lists the times.");
}

}  // namespace quorate::backup
