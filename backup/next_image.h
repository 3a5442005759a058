// The time and the kind of an image that is about to be taken.
#pragma once

#include "backup/context.h"

namespace quorate::backup {

// Incremental on the image at `base`, or full if that is zero. Its time is above every acknowledged
// commit, and must be protected at once.
Layer plan_image(const Context& context, Timestamp base);

// The time of the newest image, if the next may depend on it; else zero. kCorruption: it lacks an
// object. There must have been no recovery since (safety: as-before).
runtime::Task<Result<Timestamp>> base_of_next_image(const Context* context, Folder folder,
                                                    std::vector<Layer> layers,
                                                    runtime::CancelToken cancel);

}  // namespace quorate::backup
