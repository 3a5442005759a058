#include "backup/restore/restore_source.h"

#include "backup/format/reader.h"
#include "backup/saved_keys.h"
#include "base/ordered_encoding.h"
#include "sql/catalog/next_oid.h"
#include "values/types/date_time.h"

namespace quorate::backup {

using runtime::Task;

namespace {

Result<size_t> layer_at_or_before(const Manifest& manifest, Timestamp time) {
  const auto later = std::ranges::upper_bound(manifest.layers, time, {}, &Layer::as_of);
  if (later != manifest.layers.begin())
    return static_cast<size_t>(later - manifest.layers.begin() - 1);
  return invalid_argument(fmt::format("there is no backup at or before {}; the oldest is of {}",
                                      image_time_text(time), image_time_text(later->as_of)));
}

// An index of a partitioned table may be incomplete for good, and has no entries.
void leave_out_unfinished(sql::TableDescriptor table, ImageCatalog* into) {
  const size_t erased = std::erase_if(table.indexes, [&](const sql::IndexDescriptor& index) {
    if (table.partition_key || index.state == sql::SchemaState::kPublic) return false;
    into->unfinished_indexes.push_back(index.name);
    return true;
  });
  if (erased == 0 && !table.offline_until) return;
  table.offline_until = Timestamp();
  table.offline_by = NodeId();
  into->data.put(std::move(table));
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
  CO_ASSIGN_OR_RETURN(const auto manifest, co_await folder.newest_manifest(cancel));
  if (!manifest || manifest->layers.empty())
    co_return not_found("there is no backup in " + out.url, sqlstate::kUndefinedFile);
  CO_ASSIGN_OR_RETURN(const size_t chosen,
                      layer_at_or_before(*manifest, as_of.value_or(Timestamp::max())));
  const Layer& layer = manifest->layers[chosen];
  if (!context->client.active(Version(layer.cluster_version)))
    co_return failed_precondition(
        fmt::format("the backup is of cluster version {}, which is newer than this cluster's",
                    layer.cluster_version),
        sqlstate::kFeatureNotSupported);
  out.image = image_of(*manifest, chosen);
  out.as_of = layer.as_of;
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
  co_return std::move(out);
}

}  // namespace quorate::backup
