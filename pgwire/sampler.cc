#include "pgwire/sampler.h"

#include <algorithm>
#include <utility>

#include "pgwire/connection.h"

namespace quorate::pgwire {
namespace {

constexpr size_t kFinishedSamplesMax = 100;

void shorten_sampled(std::string& text) {
  size_t size = TransactionSample::kTextBytesMax;
  if (text.size() <= size) return;
  while (size > 0 && (static_cast<uint8_t>(text[size]) & 0xc0) == 0x80) --size;
  text = text.substr(0, size) + "…";
}

// The SQLSTATE and the message of an ErrorResponse.
std::string sampled_error(BytesView fields) {
  std::string state, message;
  for (size_t end; (end = fields.find('\0')) != fields.npos; fields.remove_prefix(end + 1)) {
    if (fields[0] == 'C') state = fields.substr(1, end - 1);
    if (fields[0] == 'M') message = fields.substr(1, end - 1);
  }
  return state + " " + message;
}

}  // namespace

void TransactionSample::add(Step step) {
  // A syntax error quotes a token, which may be the password that the text hides.
  if (step.text.empty() || step.text.ends_with("********"))
    for (std::string* text : {&step.outcome, &error})
      text->resize(std::min(text->size(), text->find(" at or near ")));
  shorten_sampled(step.text);
  shorten_sampled(step.outcome);
  shorten_sampled(error);
  if (steps.size() == kStepsMax) {
    steps.pop_back();
    ++steps_left_out;
  }
  steps.push_back(std::move(step));
}

void Sampler::refill(int more, int most) {
  tickets_ = std::min(std::max(tickets_.load(), 0) + more, most);
}

void Sampler::finish(TransactionSample sample) {
  const auto finished = finished_.lock();
  if (finished->size() < kFinishedSamplesMax) finished->push_back(std::move(sample));
}

std::vector<TransactionSample> Sampler::take_finished() {
  return std::exchange(*finished_.lock(), {});
}

void Connection::begin_sample() {
  if (sample_ != nullptr || messages_ != messages_at_ready_) return;
  if (session_->transaction_status() != 'I' || !options_.sampler->take_ticket()) return;
  sample_ = std::make_unique<TransactionSample>();
  sample_->begin = env_.executor->now();
}

// The outcome is read from what the client is sent.
runtime::Task<bool> Connection::dispatch_sampled(Frame frame) {
  const runtime::Instant begin = env_.executor->now();
  const uint64_t before = left_bytes_ + out_.size();
  const bool go_on = co_await dispatch(frame);
  sample_->end = env_.executor->now();
  BytesView sent = out_;
  if (before > left_bytes_) sent.remove_prefix(std::min<size_t>(before - left_bytes_, sent.size()));
  std::string outcome;
  for (;;) {
    const Result<std::optional<Frame>> next = next_frame(sent, sent.size());
    if (!next.ok() || !next->has_value()) break;
    const Frame& message = **next;
    if (message.type == 'C') outcome = message.body.substr(0, message.body.find('\0'));
    if (message.type == 'E') outcome = sample_->error = sampled_error(message.body);
    sent.remove_prefix(message.bytes);
  }
  const bool ran = frame.type == 'Q' || frame.type == 'E';
  if (!outcome.empty())
    sample_->add({begin, sample_->end, ran ? session_->activity().query : "", outcome});
  if (messages_ == messages_at_ready_ && session_->transaction_status() == 'I') {
    if (!sample_->steps.empty()) options_.sampler->finish(std::move(*sample_));
    sample_.reset();
  }
  co_return go_on;
}

}  // namespace quorate::pgwire
