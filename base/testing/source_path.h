// Where tests find the files of the source tree.
#pragma once

#include <string>
#include <string_view>

namespace quorate {

// The top of the checkout. The build generates this function (cmake/rooms.cmake).
const char* source_directory();

// The absolute form of a path that is given from the top of the checkout.
inline std::string source_path(std::string_view path) {
  return std::string(source_directory()) + "/" + std::string(path);
}

}  // namespace quorate
