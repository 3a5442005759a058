#include "backup/restore/restore_source.h"

#include "backup/attach/saved_attachments.h"
#include "backup/continuous/catch_up.h"
#include "backup/destination.h"
#include "backup/finished_mark.h"
#include "backup/format/reader.h"
#include "backup/own_folder.h"
#include "backup/saved_keys.h"
#include "base/ordered_encoding.h"
#include "sql/catalog/missing_value.h"
#include "sql/catalog/next_oid.h"
#include "values/types/time/date_time.h"

namespace quorate::backup {

using runtime::Task;

namespace {

Task<Result<Manifest>> manifest_with_image(Folder folder, runtime::CancelToken cancel) {
  CO_ASSIGN_OR_RETURN(auto manifest, co_await folder.newest_manifest(cancel));
  if (!manifest || manifest->layers.empty())
    co_return not_found("there is no backup in " + folder.store().url(), sqlstate::kUndefinedFile);
  co_return std::move(*manifest);
}

// Who names a time expects that very moment, so an earlier one is never taken instead.
// `job` is this cluster's continuous backup that should reach `time`, or 0.
Status check_restorable(const Manifest& manifest, const ClockOffsets& offsets, Timestamp time,
                        uint64_t job) {
  const auto text_of = [&](Timestamp t) { return image_time_text(offsets.to_wall(t)); };
  const auto intervals = restorable_intervals(manifest);
  const auto later = std::ranges::upper_bound(intervals, time, {}, &Interval::from);
  const std::string wanted = text_of(time);
  if (later == intervals.begin())
    return invalid_argument(fmt::format("there is no backup at or before {}; the oldest is of {}",
                                        wanted, text_of(later->from)));
  const Interval& before = later[-1];
  if (time.micros() <= before.to.micros()) return {};
  const std::string end = text_of(before.to);
  if (later != intervals.end())
    return invalid_argument(fmt::format("{} lies in a gap of the backup, from {} to {}", wanted,
                                        end, text_of(later->from)))
        .with_hint("Both ends of the gap can be read.");
  return invalid_argument(fmt::format("the backup reaches only to {}, not to {}", end, wanted))
      .with_hint(job == 0 ? "Without a time, the newest moment is read."
                          : fmt::format("Job {} has not got further. See quorate.jobs.", job));
}

Timestamp timestamp_in(const Context& context, const Manifest& manifest, Timestamp wall) {
  return context.clock_offsets(manifest).from_wall(wall, newest_moment(manifest));
}

// A reservation reads the head, so it lies before the schema change that publishes its ids.
Status note_next_oid(BytesView key, BytesView value, ImageCatalog* into) {
  sql::CatalogHead head;
  sql::NextOid reserved;
  if (key == sql::catalog_store::head_key()) RETURN_IF_ERROR(decode(value, head));
  if (key == sql::catalog_store::next_oid_key()) RETURN_IF_ERROR(decode(value, reserved));
  into->next_oid = std::max({into->next_oid, head.next_oid, reserved.oid});
  return {};
}

Status add_catalog_row(BytesView key, BytesView value, ImageCatalog* into) {
  TableId table;
  IndexId index;
  BytesView rest;
  sql::Oid oid = 0;
  const bool parsed = range::keys::parse_table_key(key, table, index, rest);
  if (key == sql::settings_copy_key()) into->settings = value;
  if (parsed && table == sql::reserved_table::kHead) return note_next_oid(key, value, into);
  if (!parsed || !take_ordered_u32(rest, oid))
    return corruption("the backup's catalog has an unknown key");
  if (table == sql::reserved_table::kSequences) {
    into->sequences.emplace(oid, value);
    return {};
  }
  RETURN_IF_ERROR(sql::catalog_store::decode_descriptor(value, &into->data));
  into->oids.push_back(oid);
  if (const sql::TablePtr added = into->data.table(oid)) leave_out_unfinished(*added, into);
  return {};
}

}  // namespace

// An index of a partitioned table may be incomplete for good, and has no entries.
void leave_out_unfinished(sql::TableDescriptor table, ImageCatalog* into) {
  const size_t erased = std::erase_if(table.indexes, [&](const sql::IndexDescriptor& index) {
    if (table.partition_key || index.state == sql::SchemaState::kPublic) return false;
    into->unfinished_indexes.emplace(
        table.oid, "index \"" + index.name + "\" was still being built, and is not restored");
    return true;
  });
  if (erased == 0 && !table.offline_until) return;
  table.offline_until = Timestamp();
  table.offline_by = NodeId();
  into->data.put(std::move(table));
}

std::string image_time_text(Timestamp time) {
  Bytes text;
  sql::timestamp_output(static_cast<int64_t>(time.micros()) - sql::kEpochMicros, true,
                        sql::IoContext(), text);
  return text;
}

Task<Result<ImageAddress>> find_image(const Context* context, sql::BackupLocation location,
                                      std::optional<Timestamp> as_of, runtime::CancelToken cancel) {
  CO_ASSIGN_OR_RETURN(const auto store, context->open(location.url));
  ImageAddress out;
  out.url = store->url();
  const Passphrase passphrase = passphrase_of(location);
  CO_ASSIGN_OR_RETURN(const std::string path, co_await find_folder(*store, cancel));
  CO_ASSIGN_OR_RETURN(out.key,
                      co_await read_folder_key(context->env, *store, path, passphrase, cancel));
  const Folder folder = context->folder(*store, out.key);
  CO_ASSIGN_OR_RETURN(const Destination own,
                      co_await find_destination(&context->client, out.url, cancel));
  CO_ASSIGN_OR_RETURN(Manifest manifest, co_await manifest_with_image(folder, cancel));
  if (!as_of) {
    CO_RETURN_IF_ERROR(check_is_newest(own, out.key, manifest));
    CO_RETURN_IF_ERROR(co_await check_finished_mark(folder, cancel));
  }
  uint64_t job = 0;
  const Timestamp at = as_of ? timestamp_in(*context, manifest, *as_of) : Timestamp::max();
  if (as_of && at.micros() > newest_moment(manifest).micros()) {
    CO_ASSIGN_OR_RETURN(job, co_await let_backup_catch_up(context, out.key.name, at, cancel));
  }
  if (job != 0) {
    CO_ASSIGN_OR_RETURN(manifest, co_await manifest_with_image(folder, cancel));
  }
  const ClockOffsets offsets = context->clock_offsets(manifest);
  if (as_of) CO_RETURN_IF_ERROR(check_restorable(manifest, offsets, at, job));
  out.image = *image_at(manifest, at);
  if (!context->client.active(Version(out.image.cluster_version)))
    co_return failed_precondition(
        fmt::format("the backup is of cluster version {}, which is newer than this cluster's",
                    out.image.cluster_version),
        sqlstate::kFeatureNotSupported);
  out.as_of = offsets.to_wall(out.image.as_of);
  co_return std::move(out);
}

Result<OpenImage> OpenImage::open(const Context& context, const ImageAddress& address) {
  ASSIGN_OR_RETURN(auto store, context.open(address.url));
  Folder folder = context.folder(*store, address.key);
  return OpenImage{std::move(store), std::move(folder), address.image};
}

std::vector<sql::TablePtr> ImageCatalog::tables() const {
  std::vector<sql::TablePtr> out;
  for (const sql::Oid oid : oids)
    if (sql::TablePtr table = data.table(oid)) out.push_back(std::move(table));
  return out;
}

Task<Result<ImageCatalog>> read_image_catalog(const OpenImage* source,
                                              runtime::CancelToken cancel) {
  ImageCatalog out;
  const KeySpan span{sql::catalog_store::head_key(), saved_sequences().end};
  Reader reader(source->folder, source->image, span, cancel);
  for (;;) {
    CO_ASSIGN_OR_RETURN(const RowChunk rows, co_await reader.next());
    if (rows.empty()) break;
    for (size_t i = 0; i < rows.size(); ++i)
      CO_RETURN_IF_ERROR(add_catalog_row(rows.key(i), rows.value(i), &out));
    co_await runtime::yield(*source->folder.env().executor);
  }
  if (out.next_oid == 0 || out.data.databases().empty())
    co_return corruption("the backup has no catalog");
  for (const sql::Oid oid : out.oids) sql::number_missing_types(oid, &out.data);
  leave_out_attachments(&out.data, &out.oids);
  co_return std::move(out);
}

}  // namespace quorate::backup
