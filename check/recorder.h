// Receives a workload's transactions, statement by statement. The simulator draws them on its
// timeline.
#pragma once

#include <string>
#include <vector>

#include "base/status.h"

namespace quorate::check {

class Recorder {
 public:
  // What is wrong, as edges between transactions' labels: a cycle where they form one.
  struct Edge {
    std::string from, to;
    std::string kind;  // wr, ww, rw, or rt: real time
    std::string why;
  };

  virtual ~Recorder() = default;
  // The number of the machine with this name.
  virtual int host(const std::string& name) = 0;
  // Returns the number that the other calls take.
  virtual uint64_t begin_transaction(int host, std::string label) = 0;
  virtual void begin_step(uint64_t transaction, std::string text) = 0;
  virtual void end_step(uint64_t transaction, std::string outcome) = 0;
  virtual void end_transaction(uint64_t transaction, const Status& outcome) = 0;
  virtual void mark_wrong(uint64_t transaction) = 0;
  virtual void set_anomaly(std::vector<Edge> edges) = 0;
};

// One transaction's place in a log; does nothing where there is none. Texts are made by functions
// so that they cost nothing then.
class Trail {
 public:
  Trail() = default;
  Trail(Recorder* log, uint64_t number) : log_(log), number_(number) {}
  explicit operator bool() const { return log_ != nullptr; }
  template <class F>
  void step(F&& text) const {
    if (log_ != nullptr) log_->begin_step(number_, text());
  }
  template <class F>
  void done(F&& outcome) const {
    if (log_ != nullptr) log_->end_step(number_, outcome());
  }
  void end(const Status& outcome) const {
    if (log_ != nullptr) log_->end_transaction(number_, outcome);
  }
  void wrong() const {
    if (log_ != nullptr) log_->mark_wrong(number_);
  }

 private:
  Recorder* log_ = nullptr;
  uint64_t number_ = 0;
};

}  // namespace quorate::check
