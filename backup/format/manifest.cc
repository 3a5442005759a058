#include "backup/format/manifest.h"

namespace quorate::backup {

Image image_of(const Manifest& manifest, size_t layer) {
  for (Image image;; --layer) {
    CHECK(layer < manifest.layers.size());
    image.push_back(manifest.layers[layer].root);
    if (manifest.layers[layer].kind == LayerKind::kFull) return image;
  }
}

}  // namespace quorate::backup
