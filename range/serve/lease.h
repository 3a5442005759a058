// What the parts of one leaseholder share. It lasts as long as the leaseholder does.
#pragma once

#include "range/eval/arrivals.h"
#include "range/eval/evaluation.h"
#include "range/serve/promise_giver.h"
#include "range/serve/reservations.h"

namespace quorate::range {

struct Lease {
  // `low_water`: no write at or below it.
  Lease(ReplicaContext& replica, Timestamp low_water, PlantedBugs bugs)
      : context(replica),
        executor(*replica.env().executor),
        queue(replica.commit_queue()),
        planted(bugs),
        latches(executor,
                [this](const ReadSpan& proof, const Latch& write, const TxnId& writer) {
                  return ignores_write(state.recent, planted, proof, write, writer);
                }),
        reservations(executor),
        state(
            executor,
            [&replica](const TxnHeader& t) {
              return !t.coordinator ||
                     replica.coordinator_alive(t.coordinator, t.coordinator_incarnation);
            },
            low_water, replica.limits()) {}

  // Before an evaluation on the store reactor.
  Status refresh_runs(storage::ReadView& view);

  // A replica that was removed does not outlive all waits: after one, look at `closed` first.
  ReplicaContext& context;
  runtime::Executor& executor;
  CommitQueue& queue;
  const PlantedBugs planted;
  bool closed = false;          // the lease has ended, or is being handed over
  NodeId successor;             // who may hold it then; zero: unknown
  bool runs_uncertain = false;  // a proposal's fate was unknown
  size_t lingering = 0;         // commands that wait in the queue for another entry
  Latches latches;
  Reservations reservations;
  RangeState state;
  PromiseGiver promises{*this, executor};
  const std::shared_ptr<Lease*> self = std::make_shared<Lease*>(this);  // the queue holds it weakly
  // The range's lock (runtime/range_lock.h). As the last member it has a cache line to itself.
  alignas(64) Mutex mutex;
};

}  // namespace quorate::range
