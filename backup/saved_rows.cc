#include "backup/saved_rows.h"

#include "backup/format/reader.h"
#include "backup/restore/renumbering.h"
#include "backup/restore/restore_source.h"
#include "base/archive.h"
#include "range/interleaving.h"

namespace quorate::backup {
namespace {

// Several times what a Reader fetches ahead, since the next chunk has to fetch that again.
constexpr size_t kSavedChunkBytes = 16u << 20;

}  // namespace

runtime::Task<Result<sql::OpenedBackup>> open_saved_rows(const Context* context,
                                                         sql::BackupLocation location,
                                                         std::optional<Timestamp> as_of,
                                                         runtime::CancelToken cancel) {
  CO_ASSIGN_OR_RETURN(const ImageAddress address,
                      co_await find_image(context, location, as_of, cancel));
  CO_ASSIGN_OR_RETURN(const OpenImage source, OpenImage::open(*context, address));
  CO_ASSIGN_OR_RETURN(ImageCatalog saved, co_await read_image_catalog(&source, cancel));
  sql::OpenedBackup out;
  out.address = encode(address);
  for (const sql::TablePtr& table : saved.tables())
    for (const sql::ColumnDescriptor& column : table->columns)
      if (!column.dropped && numbers_held(saved.data, column.type.oid).objects)
        out.types_with_oids.insert(column.type.oid);
  out.catalog = std::make_shared<const sql::CatalogData>(std::move(saved.data));
  co_return std::move(out);
}

runtime::Task<Result<sql::SavedChunk>> read_saved_rows(const Context* context, Bytes address,
                                                       KeySpan span, runtime::CancelToken cancel) {
  ImageAddress decoded;
  CO_RETURN_IF_ERROR(decode(address, decoded));
  CO_ASSIGN_OR_RETURN(const OpenImage source, OpenImage::open(*context, decoded));
  // The rows of an interleaved table lie among those of its group.
  const KeySpan stored =
      range::keys::in_index_form(span.start) ? range::keys::stored_hull(span) : span;
  Reader reader(source.folder, source.image, stored, cancel);
  sql::SavedChunk out{.rest = KeySpan::nothing()};
  Bytes key;
  while (out.rows.bytes() < kSavedChunkBytes) {
    CO_ASSIGN_OR_RETURN(const RowChunk rows, co_await reader.next());
    if (rows.empty()) co_return std::move(out);
    for (size_t i = 0; i < rows.size(); ++i) {
      range::keys::to_index_form(key.assign(rows.key(i)));
      if (span.contains(key)) out.rows.add(key, rows.value(i), decoded.as_of);
    }
    co_await runtime::yield(*context->env.executor);
    CO_RETURN_IF_ERROR(cancel.status());
  }
  out.rest = {key_successor(out.rows.key(out.rows.size() - 1)), span.end};
  co_return std::move(out);
}

}  // namespace quorate::backup
