#include "backup/listing.h"

#include "backup/destination.h"

namespace quorate::backup {
namespace {

void add_listed(const Destination& place, const ClockOffsets& offsets, ListedBackups* out) {
  for (const LayerSummary& layer : place.listed) {
    out->push_back({place.url, place.key.name, kind_name(layer.kind, layer.from < layer.to),
                    offsets.to_wall(layer.from), offsets.to_wall(layer.to), layer.rows, layer.bytes,
                    place.encrypted});
  }
}

runtime::Task<Status> list_one_folder(const Context* context, objects::Store* store,
                                      std::string path, Passphrase passphrase, ListedBackups* out,
                                      runtime::CancelToken cancel) {
  Destination place;
  place.url = store->url();
  CO_ASSIGN_OR_RETURN(place.key,
                      co_await read_folder_key(context->env, *store, path, passphrase, cancel));
  place.encrypted = !place.key.secret.empty();
  const Folder folder = context->folder(*store, place.key);
  CO_ASSIGN_OR_RETURN(const auto manifest, co_await folder.newest_manifest(cancel));
  if (!manifest) co_return Status();
  place.listed = summarize(*manifest);
  add_listed(place, context->clock_offsets(*manifest), out);
  co_return Status();
}

}  // namespace

runtime::Task<Result<ListedBackups>> list_own_backups(const Context* context,
                                                      runtime::CancelToken cancel) {
  const auto txn = context->begin_reading(cancel);
  CO_ASSIGN_OR_RETURN(const auto destinations, co_await read_destinations(txn.get()));
  ListedBackups out;
  for (const Destination& destination : destinations)
    add_listed(destination, *context->client.clock_offsets(), &out);
  co_return std::move(out);
}

runtime::Task<Result<ListedBackups>> list_backups_in(const Context* context,
                                                     sql::BackupLocation location,
                                                     runtime::CancelToken cancel) {
  CO_ASSIGN_OR_RETURN(const auto store, context->open(location.url));
  CO_ASSIGN_OR_RETURN(const auto paths, co_await list_folders(*store, cancel));
  const Passphrase passphrase = passphrase_of(location);
  ListedBackups out;
  for (const std::string& path : paths) {
    Status read = co_await list_one_folder(context, store.get(), path, passphrase, &out, cancel);
    if (read.ok()) continue;
    if (paths.size() == 1 || cancel.cancelled()) co_return read;
    co_return std::move(read).with_hint(fmt::format(
        "That is folder {}. Add one of these to the URL: {}.", path, fmt::join(paths, ", ")));
  }
  co_return std::move(out);
}

}  // namespace quorate::backup
