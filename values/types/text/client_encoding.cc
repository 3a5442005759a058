#include "values/types/text/client_encoding.h"

#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/types/text/letters.h"
#include "values/types/text_io.h"

namespace quorate::sql {
namespace {

bool is_beyond_ascii(char c) { return (c & 0x80) != 0; }

}  // namespace

const ClientEncoding* ClientEncoding::of(const Encoding& client, bool raw_text) {
  if (!raw_text && (client.is_utf8() || client.is_sql_ascii())) return nullptr;
  static const auto all = [] {
    std::array<ClientEncoding, 2 * kEncodingCount> made;
    for (size_t i = 0; i < made.size(); ++i) {
      made[i].encoding_ = find_encoding(static_cast<int64_t>(i / 2));
      made[i].raw_text_ = i % 2 != 0;
    }
    return made;
  }();
  return &all[2 * static_cast<size_t>(client.number) + raw_text];
}

Status ClientEncoding::decode(BytesView bytes, Bytes& out, size_t* used) const {
  if (!raw_text_) return decode_text(*encoding_, bytes, out, used);
  if (const auto* high = std::ranges::find_if(bytes, is_beyond_ascii);
      high != bytes.end() && encoding_->is_for_clients_only()) {
    RETURN_IF_ERROR(decode({bytes.begin(), high}, out, used));
    return invalid_argument(fmt::format("invalid byte value for encoding \"{}\": 0x{:02x}",
                                        encoding_->name, static_cast<uint8_t>(*high)),
                            sqlstate::kCharacterNotInRepertoire);
  }
  Status valid = check_text(*encoding_, bytes, used);
  if (valid.ok() || used != nullptr)
    append_raw_text(used != nullptr ? bytes.substr(0, *used) : bytes, out);
  return valid;
}

Status ClientEncoding::encode(std::string_view text, Bytes& out, Unmapped unmapped) const {
  if (!raw_text_) return encode_text(*encoding_, text, out, unmapped);
  const size_t start = out.size();
  append_raw_bytes(text, out);
  if (unmapped != Unmapped::kFails) return {};
  for (BytesView rest = BytesView(out).substr(start); !rest.empty();) {
    const BytesView part = rest.substr(0, rest.find('\0'));
    RETURN_IF_ERROR(check_text(*encoding_, part));
    rest.remove_prefix(std::min(part.size() + 1, rest.size()));
  }
  return {};
}

Status ClientEncoding::encode_tail(size_t at, Bytes& out, Unmapped unmapped) const {
  const auto first =
      std::find_if(out.begin() + static_cast<ptrdiff_t>(at), out.end(), is_beyond_ascii);
  if (first == out.end()) return {};
  const Bytes text(first, out.end());
  out.erase(first, out.end());
  return encode(text, out, unmapped);
}

void append_raw_text(BytesView bytes, Bytes& out) {
  for (const char c : bytes) {
    count_work(kByteWork);
    put_character(static_cast<uint8_t>(c), out);
  }
}

void append_raw_bytes(std::string_view text, Bytes& out) {
  for (size_t i = 0; i < text.size(); ++i) {
    count_work(kByteWork);
    const char c = text[i];
    if ((c == '\xc2' || c == '\xc3') && i + 1 < text.size())
      out += static_cast<char>((c & 3) << 6 | (text[++i] & 0x3f));
    else
      out += c;
  }
}

Result<std::string_view> text_from_client(const IoContext& io, BytesView bytes, Bytes* buffer) {
  if (io.client_encoding == nullptr) {
    RETURN_IF_ERROR(check_utf8(bytes));
    return bytes;
  }
  buffer->clear();
  RETURN_IF_ERROR(io.client_encoding->decode(bytes, *buffer));
  return std::string_view(*buffer);
}

Status text_to_client(const IoContext& io, std::string_view text, Bytes& out) {
  if (io.client_encoding != nullptr) return io.client_encoding->encode(text, out);
  append_counted(text, &out);
  return {};
}

}  // namespace quorate::sql
