// A command that is too large for one entry. All ranges of a store share its log, and a sync that
// takes a second costs the store its leases. So the operations go ahead in pieces, as records of the
// range, and a last entry applies them all at once (storage::WriteBatch::join).
#include "base/limits.h"
#include "base/mark.h"
#include "range/store/replica.h"
#include "range/store/store.h"

namespace quorate::range {
namespace {

constexpr size_t kPiecesMax = 33;  // each takes a round of consensus
constexpr auto kTurnPatience = std::chrono::seconds(20);
// For how long in all a command lets checkpoints catch up, so that no other write is stalled.
constexpr auto kGiveWayMost = std::chrono::seconds(5);
constexpr auto kGiveWayStep = std::chrono::milliseconds(10);

}  // namespace

runtime::Task<Status> Replica::propose(Command command) {
  const size_t bytes = command.operations.size();
  if (bytes <= limits().entry_bytes || !std::holds_alternative<std::monostate>(command.trigger))
    return propose_whole(std::move(command));
  return propose_in_pieces(std::move(command));
}

// Until the last entry nothing has happened, so every error before it is kUnavailable (safety:
// write-ends). Pieces that stay behind go with the range's next large command.
runtime::Task<Status> Replica::propose_in_pieces(Command command) {
  const Term evaluated_in = lease_term_;
  const std::string name = "range " + range().to_string();
  runtime::Executor& executor = *env().executor;
  if (pieces_turn_ == nullptr) pieces_turn_ = std::make_shared<runtime::Semaphore>(executor, 1);
  const std::shared_ptr<runtime::Semaphore> semaphore = pieces_turn_;
  const Status acquired = co_await semaphore->acquire(1, {}, executor.now() + kTurnPatience);
  if (!acquired.ok()) co_return unavailable(name + " is busy with other large writes");
  const auto release = [](runtime::Semaphore* s) { s->release(1); };
  const std::unique_ptr<runtime::Semaphore, void (*)(runtime::Semaphore*)> turn(semaphore.get(),
                                                                                release);
  MARK("range: a command goes in pieces");
  const size_t bytes = command.operations.size();
  const size_t piece_bytes = std::max(limits().entry_bytes / 4, bytes / kPiecesMax + 1);
  const runtime::Instant give_way_until = executor.now() + kGiveWayMost;
  storage::WriteBatch batch;
  size_t pieces = 0;
  for (size_t at = 0; at < bytes && lease_term_ == evaluated_in; at += piece_bytes) {
    batch.clear();
    batch.put_piece(range(), static_cast<uint8_t>(pieces++),
                    BytesView(command.operations).substr(at, piece_bytes));
    Command piece;
    piece.operations = batch.bytes();
    runtime::Task<Status> proposing = propose_whole(std::move(piece));
    const Status laid = co_await proposing;
    if (!laid.ok()) co_return unavailable(name + ": a large write broke off: " + laid.message());
    while (engine().memtable_use().crowded && executor.now() < give_way_until) {
      if (!(co_await runtime::sleep_for(executor, kGiveWayStep)).ok()) break;
    }
  }
  if (lease_term_ != evaluated_in) co_return unavailable(name + ": this node lost the lease");
  batch.clear();
  batch.join(range(), static_cast<uint8_t>(pieces - 1));
  Bytes(batch.bytes()).swap(command.operations);
  runtime::Task<Status> proposing = propose_whole(std::move(command));
  co_return co_await proposing;
}

}  // namespace quorate::range
