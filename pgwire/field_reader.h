// The fields of a message, for the server and for the client.
#pragma once

#include "pgwire/codec.h"

namespace quorate::pgwire {

inline uint32_t load32(const char* p) {
  const auto* u = reinterpret_cast<const unsigned char*>(p);
  return uint32_t{u[0]} << 24 | uint32_t{u[1]} << 16 | uint32_t{u[2]} << 8 | u[3];
}

// Reads a body field by field; the first field that is not there sets `bad`, and everything after
// it gives zeros.
class FieldReader {
 public:
  explicit FieldReader(BytesView body) : rest_(body) {}
  uint32_t u32() {
    if (!has(4)) return 0;
    uint32_t v = load32(rest_.data());
    rest_.remove_prefix(4);
    return v;
  }
  uint64_t u64() {
    const uint64_t high = u32();
    return high << 32 | u32();
  }
  uint16_t u16() {
    if (!has(2)) return 0;
    const auto* u = reinterpret_cast<const unsigned char*>(rest_.data());
    auto v = static_cast<uint16_t>(u[0] << 8 | u[1]);
    rest_.remove_prefix(2);
    return v;
  }
  char byte() {
    if (!has(1)) return 0;
    char c = rest_[0];
    rest_.remove_prefix(1);
    return c;
  }
  std::string_view string() {
    size_t end = rest_.find('\0');
    if (bad_ || end == BytesView::npos) {
      bad_ = true;
      return {};
    }
    std::string_view s = rest_.substr(0, end);
    rest_.remove_prefix(end + 1);
    return s;
  }
  BytesView bytes(size_t n) {
    if (!has(n)) return {};
    BytesView v = rest_.substr(0, n);
    rest_.remove_prefix(n);
    return v;
  }
  bool bad() const { return bad_; }
  bool done() const { return !bad_ && rest_.empty(); }
  size_t left() const { return rest_.size(); }

 private:
  bool has(size_t n) {
    if (bad_ || rest_.size() < n) bad_ = true;
    return !bad_;
  }
  BytesView rest_;
  bool bad_ = false;
};

inline Status check_done(const FieldReader& r) {
  if (r.bad()) return violation("insufficient data left in message");
  if (!r.done()) return violation("invalid message format");
  return Status();
}

}  // namespace quorate::pgwire
