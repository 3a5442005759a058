#include "server/demo/faulty_env.h"

#include <deque>

#include "base/limits.h"
#include "runtime/temporary_file.h"

namespace quorate::server {
namespace {

using runtime::Channel;
using runtime::PeerId;
using runtime::Task;

// Frames are dropped and delayed at their sender. Clients' streams pass untouched.
class FaultyNetwork final : public runtime::Network, private runtime::Greeter {
 public:
  FaultyNetwork(runtime::Env& env, const FaultBoard& board, size_t slot)
      : real_(*env.network), executor_(*env.executor), board_(board), self_(slot) {
    real_.greeter = this;
    for (size_t i = 0; i < kDemoNodesMax; ++i) peers_[i] = real_.peer(board.hosts[i].rpc_address);
  }

  void send(PeerId to, Channel channel, Bytes payload) override {
    delay(to, {executor_.now(), channel, std::move(payload), false});
  }
  void send_large(PeerId to, Channel channel, Bytes payload) override {
    delay(to, {executor_.now(), channel, std::move(payload), true});
  }

  size_t queued_large_bytes(PeerId to) const override {
    const size_t slot = slot_of(to);
    return real_.queued_large_bytes(to) + (slot == kDemoNodesMax ? 0 : queues_[slot].large_bytes);
  }

  size_t queued_bytes(PeerId to) const override {
    const size_t slot = slot_of(to);
    return real_.queued_bytes(to) + (slot == kDemoNodesMax ? 0 : queues_[slot].bytes);
  }

  // The end of a connection does not cross a cut either.
  void on_loss(runtime::LossHandler handler) override {
    if (!handler) return real_.on_loss(nullptr);
    real_.on_loss([this, handler](PeerId peer, bool refused) {
      const size_t slot = slot_of(peer);
      if (slot == kDemoNodesMax || !board_.hosts[slot].to[self_].cut) handler(peer, refused);
    });
  }

  Status listen(const std::string& address, const std::string& advertised) override {
    return real_.listen(address, advertised);
  }
  PeerId peer(const std::string& address) override { return real_.peer(address); }
  std::string address(PeerId peer) const override { return real_.address(peer); }
  void receive(Channel channel, runtime::MessageHandler handler) override {
    real_.receive(channel, std::move(handler));
  }
  Result<std::unique_ptr<runtime::Listener>> listen_stream(const std::string& address) override {
    return real_.listen_stream(address);
  }
  Task<Result<std::unique_ptr<runtime::Stream>>> connect_stream(
      std::string address, runtime::CancelToken token) override {
    return real_.connect_stream(std::move(address), std::move(token));
  }

 private:
  struct Frame {
    runtime::Instant sent;
    Channel channel;
    Bytes payload;
    bool large;
  };
  struct Queue {
    std::deque<Frame> frames;  // a timer is set while there are any
    size_t bytes = 0, large_bytes = 0;
  };
  // How soon frames that wait notice a shorter delay.
  static constexpr runtime::Duration kRecheck = std::chrono::milliseconds(50);

  std::shared_ptr<const Bytes> greeting() const override {
    return greeter != nullptr ? greeter->greeting() : no_greeting_;
  }
  bool welcome(PeerId from, BytesView text) override {
    return greeter == nullptr || greeter->welcome(from, text);
  }

  // kDemoNodesMax: not a node of the demo.
  size_t slot_of(PeerId peer) const {
    return static_cast<size_t>(std::ranges::find(peers_, peer) - peers_.begin());
  }

  void pass(PeerId to, Frame frame) {
    if (frame.large) return real_.send_large(to, frame.channel, std::move(frame.payload));
    real_.send(to, frame.channel, std::move(frame.payload));
  }

  void delay(PeerId to, Frame frame) {
    const size_t slot = slot_of(to);
    if (slot == kDemoNodesMax) return pass(to, std::move(frame));
    const FaultBoard::Link& link = board_.hosts[self_].to[slot];
    if (link.cut) return;
    Queue& queue = queues_[slot];
    const bool idle = queue.frames.empty();
    if (idle && link.delay_ms == 0) return pass(to, std::move(frame));
    size_t& bytes = frame.large ? queue.large_bytes : queue.bytes;
    const size_t most = frame.large ? limits::kPeerLargeBytesMax : limits::kPeerQueueBytesMax;
    if (bytes + frame.payload.size() > most) return;
    bytes += sizeof(Frame) + frame.payload.size();
    queue.frames.push_back(std::move(frame));
    if (idle) release(slot);
  }

  void release(size_t slot) {
    const FaultBoard::Link& link = board_.hosts[self_].to[slot];
    const runtime::Instant now = executor_.now();
    for (Queue& queue = queues_[slot]; !queue.frames.empty(); queue.frames.pop_front()) {
      Frame& frame = queue.frames.front();
      const runtime::Instant due = frame.sent + std::chrono::milliseconds(link.delay_ms.load());
      if (due > now) {
        executor_.schedule_at(std::min(due, now + kRecheck), [this, slot] { release(slot); });
        return;
      }
      (frame.large ? queue.large_bytes : queue.bytes) -= sizeof(Frame) + frame.payload.size();
      if (!link.cut) pass(peers_[slot], std::move(frame));
    }
  }

  runtime::Network& real_;
  runtime::Executor& executor_;
  const FaultBoard& board_;
  const size_t self_;
  const std::shared_ptr<const Bytes> no_greeting_ = std::make_shared<Bytes>();
  std::array<PeerId, kDemoNodesMax> peers_{};
  std::array<Queue, kDemoNodesMax> queues_;
};

class FaultyClock final : public runtime::Clock {
 public:
  FaultyClock(const runtime::Clock& real, const std::atomic<int>& offset_ms)
      : real_(real), offset_ms_(offset_ms) {}
  uint64_t wall_micros() const override {
    return real_.wall_micros() + static_cast<uint64_t>(int64_t{1000} * offset_ms_);
  }

 private:
  const runtime::Clock& real_;
  const std::atomic<int>& offset_ms_;
};

Task<Status> no_space() {
  co_return resource_exhausted("could not extend file: No space left on device",
                               sqlstate::kDiskFull);
}

// On a full disk a file can be overwritten, but cannot grow.
class FaultyFile final : public runtime::File {
 public:
  FaultyFile(std::unique_ptr<runtime::File> real, const std::atomic<bool>& full)
      : real_(std::move(real)), full_(full) {}
  Result<uint64_t> size() override { return real_->size(); }
  Task<Result<Bytes>> read_at(uint64_t offset, size_t length) override {
    return real_->read_at(offset, length);
  }
  Task<Status> write_and_sync(uint64_t offset, BytesView bytes, runtime::SyncPlace place) override {
    return fits(offset + bytes.size()) ? real_->write_and_sync(offset, bytes, place) : no_space();
  }
  Task<Status> allocate(uint64_t end) override {
    return fits(end) ? real_->allocate(end) : no_space();
  }

 private:
  bool fits(uint64_t end) {
    if (!full_) return true;
    const Result<uint64_t> present = size();
    return present.ok() && end <= *present;
  }
  const std::unique_ptr<runtime::File> real_;
  const std::atomic<bool>& full_;
};

class FaultyDisk final : public runtime::Disk, public runtime::TemporarySpace {
 public:
  FaultyDisk(runtime::Disk& real, const std::atomic<bool>& full) : real_(real), full_(full) {}

  uint64_t free_bytes() override { return full_ ? 0 : real_.free_bytes(); }
  Task<Result<std::unique_ptr<runtime::File>>> open(std::string path,
                                                    runtime::OpenOptions options) override {
    auto opening = real_.open(std::move(path), options);
    CO_ASSIGN_OR_RETURN(std::unique_ptr<runtime::File> file, co_await opening);
    file = std::make_unique<FaultyFile>(std::move(file), full_);
    co_return std::move(file);
  }
  Task<Status> write_file(std::string path, Bytes content) override {
    return full_ ? no_space() : real_.write_file(std::move(path), std::move(content));
  }

  Task<Status> rename(std::string from, std::string to) override {
    return real_.rename(std::move(from), std::move(to));
  }
  Task<Status> remove(std::string path) override { return real_.remove(std::move(path)); }
  Task<Result<std::vector<std::string>>> list(std::string directory) override {
    return real_.list(std::move(directory));
  }
  Task<Status> make_directory(std::string path) override {
    return real_.make_directory(std::move(path));
  }
  Task<Result<Bytes>> read_file(std::string path) override {
    return real_.read_file(std::move(path));
  }
  Task<void> run_blocking(runtime::Callback work) override {
    return real_.run_blocking(std::move(work));
  }
  Task<void> run_reading(runtime::Callback work) override {
    return real_.run_reading(std::move(work));
  }
  Task<void> run_computing(runtime::Callback work) override {
    return real_.run_computing(std::move(work));
  }
  std::string host_path(const std::string& path) const override { return real_.host_path(path); }
  Task<Result<std::unique_ptr<runtime::TemporaryFile>>> open_temporary() override {
    return dynamic_cast<runtime::TemporarySpace&>(real_).open_temporary();
  }

 private:
  runtime::Disk& real_;
  const std::atomic<bool>& full_;
};

}  // namespace

FaultyEnv::FaultyEnv(runtime::Env& env, const FaultBoard& board, size_t slot)
    : network_(std::make_unique<FaultyNetwork>(env, board, slot)),
      clock_(std::make_unique<FaultyClock>(*env.clock, board.hosts[slot].clock_ms)),
      disk_(std::make_unique<FaultyDisk>(*env.disk, board.hosts[slot].disk_full)) {
  env.network = network_.get();
  env.clock = clock_.get();
  env.disk = disk_.get();
}

}  // namespace quorate::server
