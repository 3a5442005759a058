// The process's limit on open files.
#pragma once

namespace quorate::runtime {

// Raises the soft limit as far as the hard limit allows, up to 65,536. The usual soft limit of
// 1,024 is less than a node's clients may take.
void raise_open_file_limit();

}  // namespace quorate::runtime
