// The frames that wait to be sent to one peer, in the format that tcp_network.h describes.
#pragma once

#include <sys/uio.h>

#include <deque>
#include <span>
#include <utility>

#include "runtime/network.h"

namespace quorate::runtime {

constexpr size_t kFrameHeaderBytes = 9;
constexpr size_t kPieceHeaderBytes = 9, kPieceBytes = 256 * 1024;

inline void put_u32(char* out, uint32_t v) {
  for (int i = 0; i < 4; ++i) out[i] = static_cast<char>(v >> (8 * i));
}
inline uint32_t get_u32(const char* in) {
  uint32_t v = 0;
  for (int i = 0; i < 4; ++i)
    v |= static_cast<uint32_t>(static_cast<unsigned char>(in[i])) << 8 * i;
  return v;
}

class FrameQueue {
 public:
  bool empty() const { return segments_.empty(); }
  size_t bytes() const { return bytes_; }
  size_t large_bytes() const { return large_bytes_; }

  void add(Channel channel, Bytes payload);
  // A large message becomes frames only through add_piece().
  void add_large(Channel channel, Bytes payload);
  // Adds the next piece of a large message if all other frames have left, and says whether it did.
  bool add_piece();

  // Points `parts` to the first bytes that wait, and returns the part of it that is used.
  std::span<iovec> front(std::span<iovec> parts);
  // Removes so many bytes, which the socket has taken.
  void pop(size_t sent);
  // Returns how many frames and large messages may have been lost.
  uint64_t clear();

 private:
  std::deque<Bytes> segments_;
  size_t head_sent_ = 0;  // bytes of the first segment that have left
  size_t bytes_ = 0;
  uint64_t frames_ = 0;  // added since the queue was last empty
  std::deque<std::pair<Channel, Bytes>> large_;
  size_t large_cut_ = 0;  // bytes of the first large message that are in pieces already
  size_t large_bytes_ = 0;
};

}  // namespace quorate::runtime
