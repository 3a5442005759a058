#include "runtime/real/frame_queue.h"

#include <algorithm>

#include "base/crc32c.h"

namespace quorate::runtime {
namespace {

// Frames are gathered into segments of about this size; a payload above it is one by itself.
constexpr size_t kSegmentBytes = 16 * 1024;

}  // namespace

void FrameQueue::add(Channel channel, Bytes payload) {
  bytes_ += kFrameHeaderBytes + payload.size();
  ++frames_;
  char header[kFrameHeaderBytes];
  header[8] = static_cast<char>(channel);
  put_u32(header, static_cast<uint32_t>(payload.size() + 1));
  put_u32(header + 4, crc32c(payload, crc32c({header + 8, 1})));
  if (segments_.empty() || segments_.back().size() > kSegmentBytes) segments_.emplace_back();
  segments_.back().append(header, sizeof header);
  if (payload.size() > kSegmentBytes) {
    segments_.push_back(std::move(payload));
  } else {
    segments_.back().append(payload);
  }
}

void FrameQueue::add_large(Channel channel, Bytes payload) {
  large_bytes_ += payload.size();
  large_.emplace_back(channel, std::move(payload));
}

bool FrameQueue::add_piece() {
  if (!segments_.empty() || large_.empty()) return false;
  const auto& [channel, message] = large_.front();
  Bytes piece(kPieceHeaderBytes, static_cast<char>(channel));
  put_u32(piece.data() + 1, static_cast<uint32_t>(message.size()));
  put_u32(piece.data() + 5, static_cast<uint32_t>(large_cut_));
  piece.append(message, large_cut_, kPieceBytes);
  large_cut_ += piece.size() - kPieceHeaderBytes;
  add(Channel::kPiece, std::move(piece));
  if (large_cut_ == message.size()) {
    large_bytes_ -= std::exchange(large_cut_, 0);
    large_.pop_front();
  }
  return true;
}

std::span<iovec> FrameQueue::front(std::span<iovec> parts) {
  parts = parts.first(std::min(segments_.size(), parts.size()));
  for (size_t i = 0; i < parts.size(); ++i) {
    const size_t skip = i == 0 ? head_sent_ : 0;
    parts[i] = {segments_[i].data() + skip, segments_[i].size() - skip};
  }
  return parts;
}

void FrameQueue::pop(size_t sent) {
  bytes_ -= sent;
  head_sent_ += sent;
  while (!segments_.empty() && head_sent_ >= segments_.front().size()) {
    head_sent_ -= segments_.front().size();
    segments_.pop_front();
  }
  if (segments_.empty()) frames_ = 0;
}

uint64_t FrameQueue::clear() {
  const uint64_t lost = frames_ + large_.size();
  *this = FrameQueue();
  return lost;
}

}  // namespace quorate::runtime
