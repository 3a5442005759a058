#include "storage/format_file.h"

namespace quorate::storage {

runtime::Task<Status> raise_format_file(runtime::Env* env, std::string directory) {
  const std::string path = fmt::format("{}/{}", directory, kFormatFile);
  const std::string wanted = fmt::format("{}{}\n", kFormatText, kNewestFileFormat);
  CO_ASSIGN_OR_RETURN(Bytes text, co_await env->disk->read_file(path));
  if (text == wanted) co_return Status();
  co_return co_await env->disk->write_file(path, wanted);
}

}  // namespace quorate::storage
