#include "backup/format/log_writer.h"

#include "backup/format/version_key.h"

namespace quorate::backup {
namespace {

// Each manifest repeats the keys of a log's root.
constexpr size_t kLogBoundBytesMax = 24;

void shorten_bounds(ObjectRef& root) {
  root.first_key = root.first_key.substr(0, kLogBoundBytesMax);
  const Bytes above = prefix_successor(root.last_key.substr(0, kLogBoundBytesMax));
  if (root.last_key.size() > kLogBoundBytesMax && !above.empty()) root.last_key = above;
}

}  // namespace

void LogWriter::add(BytesView key, Timestamp time, std::optional<BytesView> value) {
  key_.clear();
  format::put_version_key(key, time, key_);
  add_row(key_, value);
}

void LogWriter::add_row(BytesView version_key, std::optional<BytesView> value) {
  const Timestamp time = format::version_time(version_key);
  oldest_ = std::min(oldest_, time);
  newest_.forward(time);
  if (value)
    data_.add(version_key, *value);
  else
    data_.add_deleted(version_key);
}

runtime::Task<Result<Log>> LogWriter::finish(Timestamp after, Timestamp upto,
                                             uint32_t cluster_version,
                                             runtime::CancelToken cancel) {
  if (oldest_ <= after || newest_ > upto)
    co_return internal_error("a new log has a version of another time");
  CO_ASSIGN_OR_RETURN(const std::vector<ObjectRef> objects, co_await data_.finish(cancel));
  Log log{id_, after, upto, cluster_version};
  if (objects.size() == 1) log.root = objects.front();
  if (objects.size() > 1) {
    for (const ObjectRef& object : objects) CO_RETURN_IF_ERROR(co_await list_.add(object, cancel));
    CO_ASSIGN_OR_RETURN(log.root, co_await list_.finish(cancel));
  }
  shorten_bounds(log.root);
  co_return std::move(log);
}

}  // namespace quorate::backup
