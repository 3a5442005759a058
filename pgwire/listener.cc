#include "pgwire/listener.h"

#include "base/limits.h"
#include "base/mark.h"
#include "runtime/contain.h"

namespace quorate::pgwire {

using runtime::Task;

PgListener::PgListener(runtime::Env& env, SessionFactory factory, size_t connections_max)
    : env_(env),
      factory_(std::move(factory)),
      connections_max_(connections_max),
      cancels_(env),
      host_(env),
      gone_(*env.executor),
      accepted_(env.metrics->counter("quorate_client_connections_total", "Clients accepted")),
      refused_(env.metrics->counter("quorate_client_connections_refused_total",
                                    "Client connections refused at the connection limit")),
      scope_(*env.executor) {
  (void)runtime::defect_counter(env);
  (void)sql::failed_logins(env);
}

PgListener::PgListener(runtime::Env& env, SessionFactory factory)
    : PgListener(env, std::move(factory), limits::kConnectionsMax) {}

PgListener::~PgListener() = default;

Status PgListener::listen(const std::string& address) {
  ASSIGN_OR_RETURN(listener_, env_.network->listen_stream(address));
  scope_.spawn(accept_all());
  host_.options.planted = planted;
  host_.start();
  return Status();
}

Task<void> PgListener::accept_all() {
  // In a burst, clients that were told to go must get to leave before the flood limit is reached.
  constexpr uint64_t kAcceptsPerStep = 64;
  for (uint64_t n = 1;; ++n) {
    if (n % kAcceptsPerStep == 0) co_await runtime::yield(*env_.executor);
    Result<std::unique_ptr<runtime::Stream>> stream =
        co_await listener_->accept(runtime::CancelToken());
    if (!stream.ok()) co_return;
    scope_.spawn(serve(std::move(*stream)));
  }
}

Task<void> PgListener::serve(std::unique_ptr<runtime::Stream> stream) {
  // Sessions, clients that log in, and those that were told to go and have not gone yet.
  if (connections_ >= 3 * connections_max_) {
    MARK("pgwire: a flood of clients is cut off");
    refused_.add();
    co_return;
  }
  if (logging_in_.size() >= connections_max_) {
    refused_.add();
    logging_in_.extract(logging_in_.begin()).mapped()->shut_down();
  }
  const uint64_t arrival = ++arrivals_;
  bool admitted = false;
  ConnectionOptions options = host_.options;
  options.admit = [this, arrival, &admitted] {
    logging_in_.erase(arrival);
    admitted = sessions_ < connections_max_;
    if (admitted)
      ++sessions_;
    else
      refused_.add();
    return admitted;
  };
  Connection connection(env_, std::move(stream), &factory_, &cancels_, std::move(options));
  logging_in_[arrival] = &connection;
  if (sessions_ < connections_max_) accepted_.add();
  ++connections_;
  // `connection` keeps the key until the end.
  Departure moved = co_await host_.run(&connection);
  while (moved != nullptr) {
    Task<Departure> running = run_moved(std::move(moved));
    moved = co_await running;
  }
  logging_in_.erase(arrival);
  if (admitted) --sessions_;
  --connections_;
  gone_.wake_all();
}

Task<void> PgListener::drain(runtime::Duration limit) {
  if (listener_ != nullptr) listener_->close();
  end_connections(&Connection::drain);
  co_await wait_for_clients(limit);
  end_connections(&Connection::shut_down);
  co_await wait_for_clients(Connection::kTick);
}

void PgListener::end_connections(ConnectionHost::Ending how) {
  host_.end_all(how);
  if (end_moved) end_moved(how);
}

Task<void> PgListener::wait_for_clients(runtime::Duration limit) {
  runtime::Instant deadline = env_.executor->now() + limit;
  while (connections_ > 0) {
    Status s = co_await gone_.wait(runtime::CancelToken(), deadline);
    if (!s.ok()) co_return;
  }
}

}  // namespace quorate::pgwire
