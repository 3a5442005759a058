#include "backup/next_image.h"

#include "backup/own_folder.h"

namespace quorate::backup {

Layer plan_image(const Context& context, Timestamp base) {
  const bool alone = context.cluster.nodes().size() == 1 && context.cluster.others().empty();
  const int64_t offset = alone ? 0 : context.clock.max_offset_micros();
  return {.id = new_layer_id(context.env),
          .kind = base ? LayerKind::kIncremental : LayerKind::kFull,
          // A whole microsecond, as AS OF SYSTEM TIME names them.
          .as_of = Timestamp::from_micros(context.client.now().micros() + offset + 1),
          .after = base};
}

runtime::Task<Result<Timestamp>> base_of_next_image(const Context* context, Folder folder,
                                                    std::vector<Layer> layers,
                                                    runtime::CancelToken cancel) {
  if (layers.empty() || layers.back().cluster_version != context->cluster_version())
    co_return Timestamp();
  size_t full = layers.size() - 1;
  while (layers[full].kind != LayerKind::kFull) --full;
  if (layers.size() - full > context->options.incrementals_max) co_return Timestamp();
  for (size_t i = full; i < layers.size(); ++i) {
    const auto stock = co_await take_stock(folder, layers[i], cancel);
    CO_RETURN_IF_ERROR(stock.status());
  }
  co_return layers.back().as_of;
}

}  // namespace quorate::backup
