#include "pgwire/client_text.h"

#include "base/memory.h"
#include "pgwire/codec.h"
#include "values/types/text/client_encoding.h"

namespace quorate::pgwire {
namespace {

constexpr size_t kTypeAndLengthBytes = 5;

bool may_be_replaced(const Status& error) {
  const SqlState state = error.sqlstate();
  const std::string_view kind = state.view().substr(0, 2);
  return kind != "08" && kind != "40" && kind != "57";
}

}  // namespace

Status convert_from_client(const sql::ClientEncoding* encoding,
                           std::initializer_list<std::string_view*> texts, Bytes* buffer) {
  if (encoding == nullptr) return {};
  return within_limits(AllocationLimit::kAnySize, [&]() -> Status {
    for (const std::string_view* text : texts) {
      RETURN_IF_ERROR(encoding->decode(*text, *buffer));
      *buffer += '\0';
    }
    const char* next = buffer->data();
    for (std::string_view* text : texts) {
      *text = next;
      next += text->size() + 1;
    }
    return {};
  });
}

void convert_for_client(const sql::ClientEncoding* encoding, size_t start, Bytes& out) {
  if (encoding == nullptr) return;
  (void)encoding->encode_tail(start + kTypeAndLengthBytes, out,
                              sql::Unmapped::kBecomesQuestionMark);
  end_message(out, start + 1);
}

Status put_client_notification(const sql::ClientEncoding* encoding, int32_t pid,
                               std::string_view channel, std::string_view payload, Bytes& out) {
  if (encoding == nullptr) {
    put_notification(out, pid, channel, payload);
    return {};
  }
  Bytes client_channel, client_payload;
  RETURN_IF_ERROR(encoding->encode(channel, client_channel));
  RETURN_IF_ERROR(encoding->encode(payload, client_payload));
  put_notification(out, pid, client_channel, client_payload);
  return {};
}

void put_client_error(const sql::ClientEncoding* encoding, std::string_view severity,
                      const Status& error, Bytes& out) {
  const size_t start = out.size();
  put_error(out, 'E', severity, error);
  if (encoding == nullptr) return;
  Bytes trial;
  if (const Status converted =
          encoding->encode(BytesView(out).substr(start + kTypeAndLengthBytes), trial);
      !converted.ok() && severity == "ERROR" && may_be_replaced(error)) {
    out.resize(start);
    return put_error(out, 'E', severity, converted);
  }
  convert_for_client(encoding, start, out);
}

}  // namespace quorate::pgwire
