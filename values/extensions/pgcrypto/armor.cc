#include "values/extensions/pgcrypto/armor.h"

#include "base/work_meter.h"
#include "fmt/format.h"
#include "values/functions/bytes/digest.h"
#include "values/types/type_ops.h"

namespace quorate::sql::pgcrypto {
namespace {

Status corrupt_armor() { return failure("Corrupt ascii-armor"); }

Bytes crc24_of(BytesView data) {
  uint32_t crc = 0xb704ce;
  for (const char c : data) {
    count_work(kItemWork);
    crc ^= uint32_t{static_cast<uint8_t>(c)} << 16;
    for (int bit = 0; bit < 8; ++bit) crc = crc << 1 ^ ((crc & 0x800000) != 0 ? 0x1864cfb : 0);
  }
  return big_endian(crc, 3);
}

// Without its end.
std::string_view take_armor_line(std::string_view* text) {
  count_work(kItemWork);
  std::string_view line = text->substr(0, text->find('\n'));
  text->remove_prefix(std::min(line.size() + 1, text->size()));
  if (line.ends_with('\r')) line.remove_suffix(1);
  return line;
}

// Takes the lines up to one like "-----BEGIN PGP MESSAGE-----", and gives those before it.
Result<std::string_view> take_until(std::string_view start, std::string_view* text) {
  for (const char* const begin = text->data(); !text->empty();) {
    const std::string_view line = take_armor_line(text);
    if (!line.starts_with(start)) continue;
    if (line.substr(std::min(line.find('-', start.size()), line.size())) != "-----") break;
    return std::string_view(begin, line.data());
  }
  return corrupt_armor();
}

struct ArmorParts {
  std::string_view headers, data;
};

Result<ArmorParts> split_armor(std::string_view text) {
  RETURN_IF_ERROR(take_until("-----BEGIN", &text));
  ASSIGN_OR_RETURN(const std::string_view inside, take_until("-----END", &text));
  std::string_view rest = inside;
  while (!rest.empty() && rest[0] != '\n' && rest[0] != '\r') take_armor_line(&rest);
  return ArmorParts{inside.substr(0, inside.size() - rest.size()), rest};
}

Status check_header_part(std::string_view text, std::string_view part) {
  const char* fault = std::ranges::any_of(text, [](char c) { return (c & 0x80) != 0; })
                          ? "non-ASCII characters"
                      : part == "key" && text.find(": ") != text.npos ? "\": \""
                      : text.find('\n') != text.npos                  ? "newlines"
                                                                      : nullptr;
  if (fault == nullptr) return {};
  return invalid_argument(fmt::format("header {} must not contain {}", part, fault));
}

}  // namespace

Result<std::string> armored(BytesView data, const ArmorHeaders& headers) {
  std::string out = "-----BEGIN PGP MESSAGE-----\n";
  for (const auto& [key, value] : headers) {
    RETURN_IF_ERROR(check_header_part(key, "key"));
    RETURN_IF_ERROR(check_header_part(value, "value"));
    out += fmt::format("{}: {}\n", key, value);
  }
  out += '\n' + base64_encode(data);
  if (out.back() != '\n') out += '\n';
  return std::move(out) + '=' + base64_encode(crc24_of(data)) + "\n-----END PGP MESSAGE-----\n";
}

Result<Bytes> dearmored(std::string_view text) {
  ASSIGN_OR_RETURN(const ArmorParts parts, split_armor(text));
  const size_t mark = parts.data.rfind('=');
  if (mark == text.npos) return corrupt_armor();
  Result<Bytes> data = base64_decode(parts.data.substr(0, mark));
  const Result<Bytes> crc = base64_decode(parts.data.substr(mark + 1, 4));
  if (!data.ok() || !crc.ok() || *crc != crc24_of(*data)) return corrupt_armor();
  return data;
}

Result<ArmorHeaders> headers_of_armor(std::string_view text) {
  ASSIGN_OR_RETURN(ArmorParts parts, split_armor(text));
  ArmorHeaders out;
  while (!parts.headers.empty()) {
    const std::string_view line = take_armor_line(&parts.headers);
    const size_t colon = line.find(": ");
    if (colon == line.npos) return corrupt_armor();
    out.emplace_back(line.substr(0, colon), line.substr(colon + 2));
  }
  return out;
}

}  // namespace quorate::sql::pgcrypto
