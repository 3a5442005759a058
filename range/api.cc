#include "range/api.h"

namespace quorate::range {

template <class Answer>
static size_t bytes_of_answer(const Answer& answer) {
  size_t bytes = answer.rows.bytes();
  if (!answer.summary) return bytes;
  for (const PartialGroup& group : answer.summary->groups) {
    bytes += group.key.size();
    for (const PartialValue& value : group.values) bytes += 16 + value.bytes.size();
  }
  return bytes;
}

size_t answer_bytes(const Response& response) {
  if (const auto* get = std::get_if<GetResponse>(&response)) return bytes_of_answer(*get);
  const auto* scan = std::get_if<ScanResponse>(&response);
  return scan != nullptr ? bytes_of_answer(*scan) : 0;
}

}  // namespace quorate::range
