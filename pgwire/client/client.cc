#include "pgwire/client/client.h"

#include <charconv>

#include "pgwire/field_reader.h"
#include "pgwire/scram.h"
#include "runtime/alarm.h"

namespace quorate::pgwire {

using runtime::Task;

namespace {

constexpr size_t kServerMessageBytesMax = 1u << 30, kAnswerBytesMax = 256u << 20;
constexpr size_t kClientReadBytes = 256u << 10;
constexpr int32_t kClientProtocol = 3 << 16, kAskForTls = 80877103;
constexpr uint32_t kLoggedIn = 0, kClearPassword = 3, kAsksForSasl = 10;

Status read_data_row(BytesView body, Answer::Row* row) {
  FieldReader in(body);
  for (size_t left = in.u16(); left > 0 && !in.bad(); --left) {
    row->emplace_back();
    if (const uint32_t length = in.u32(); length != UINT32_MAX) row->back() = in.bytes(length);
  }
  return check_done(in);
}

StatusCode class_of_state(std::string_view state) {
  // 40003: told by versions before.
  if (state == "08007" || state == "40003") return StatusCode::kAmbiguous;
  if (state == "40001" || state == "40P01") return StatusCode::kAborted;
  if (state.starts_with("08") || state.starts_with("57P") || state == "25P03")
    return StatusCode::kUnavailable;
  return state == "XX000" ? StatusCode::kInternal : StatusCode::kInvalidArgument;
}

Bytes startup_packet(const Login& login) {
  Bytes out;
  put_int32(out, 0);
  put_int32(out, kClientProtocol);
  const auto put = [&out](std::string_view name, std::string_view value) {
    out.append(name).append(1, '\0').append(value).append(1, '\0');
  };
  put("user", login.user);
  put("database", login.database);
  if (!login.search_path.empty()) put("search_path", login.search_path);
  for (const auto& [name, value] : login.parameters) put(name, value);
  out.push_back('\0');
  end_message(out, 0);
  return out;
}

}  // namespace

void Client::close() {
  stream_.reset();
  in_.clear();
  taken_ = 0;
  copy_ = 0;
}

Task<Status> Client::send(char type, Bytes body, Token token) {
  if (!connected()) co_return unavailable("not connected");
  Bytes out;
  const size_t length_at = begin_message(out, type);
  end_message(out.append(body), length_at);
  co_return co_await stream_->write(out, token);
}

Task<Result<Frame>> Client::receive(Token token) {
  if (!connected()) co_return unavailable("not connected");
  for (;;) {
    CO_ASSIGN_OR_RETURN(const auto frame,
                        next_frame(BytesView(in_).substr(taken_), kServerMessageBytesMax));
    if (frame) {
      taken_ += frame->bytes;
      co_return *frame;
    }
    in_.erase(0, std::exchange(taken_, 0));
    if (in_.capacity() > 4 * (in_.size() + kClientReadBytes)) in_.shrink_to_fit();
    std::optional<runtime::Alarm> alarm;
    if (silence_max.count() > 0)
      alarm.emplace(*env_.executor, silence_max, unavailable("the server is silent"), token);
    const Token limited = alarm ? alarm->token() : token;
    const Status read = co_await stream_->read(in_, kClientReadBytes, limited);
    if (read.ok()) continue;
    CO_RETURN_IF_ERROR(token.status());
    co_return unavailable("the connection is lost: " + read.message(),
                          sqlstate::kConnectionFailure);
  }
}

Status Client::told_error(BytesView body) const {
  SqlState state = sqlstate::kInternalError;
  std::string message, detail, hint;
  FieldReader in(body);
  while (const char field = in.byte()) {
    const std::string_view text = in.string();
    if (field == 'C') text.copy(state.text.data(), 5);
    if (field == 'M') message = text;
    if (field == 'D') detail = text;
    if (field == 'H') hint = text;
  }
  const Status error =
      Status(class_of_state(state.view()), state, message).with_detail(detail).with_hint(hint);
  return on_error ? on_error(error) : error;
}

// The messages that are no part of an answer.
Status Client::note(const Frame& message) {
  FieldReader in(message.body);
  if (message.type == 'K') {
    key_.pid = in.u32();
    key_.secret = in.u32();
  } else if (message.type == 'S' && in.string() == "server_version") {
    const std::string_view version = in.string();
    std::from_chars(version.begin(), version.end(), server_version_);
  } else if (message.type == 'A' && notifications != nullptr) {
    in.u32();
    in.string();
    notifications->emplace_back(in.string());
  }
  return in.bad() ? check_done(in) : Status();
}

Task<Result<Answer>> Client::receive_answer(bool streams, Token token) {
  Answer answer;
  Status error;
  // Where a statement's rows are told twice all of them count.
  bool next_statement = true;
  for (size_t bytes = 0; bytes <= kAnswerBytesMax;) {
    const Result<Frame> m = co_await receive(token);
    // An error that ends the connection comes without ReadyForQuery. After a cancelled wait that
    // message may still come, so the caller must not take the answer for complete.
    if (!m.ok()) co_return error.ok() || token.cancelled() ? m.status() : error;
    switch (m->type) {
      case 'T':
        if (std::exchange(next_statement, false)) answer.rows.clear();
        break;
      case 'D':
        CO_RETURN_IF_ERROR(read_data_row(m->body, &answer.rows.emplace_back()));
        bytes += m->bytes + (answer.rows.back().size() + 1) * sizeof(Answer::Row::value_type);
        break;
      case 'C':
        answer.tag = FieldReader(m->body).string();
        next_statement = true;
        break;
      case 'G':
        if (copy_input.empty()) put_empty(copy_input, 'c');
        CO_RETURN_IF_ERROR(co_await stream_->write(copy_input, token));
        copy_input.clear();
        break;
      case 'H':
      case 'W':
        if (!streams) break;
        copy_ = m->type;
        co_return std::move(answer);
      case 'd':
        if (copy_ != 0) break;
        answer.copied += m->body;
        bytes += m->bytes;
        break;
      case 'E':
        error = told_error(m->body);
        break;
      case 'Z':
        copy_ = 0;
        if (!error.ok()) co_return error;
        co_return std::move(answer);
      default:
        CO_RETURN_IF_ERROR(note(*m));
    }
  }
  co_return resource_exhausted("the server's answer is too large");
}

Task<Status> Client::start_tls(const Login* login, Token token) {
  Bytes request, answer;
  put_int32(request, 8);
  put_int32(request, kAskForTls);
  CO_RETURN_IF_ERROR(co_await stream_->write(request, token));
  CO_RETURN_IF_ERROR(co_await stream_->read(answer, 1, token));
  if (answer == "N" && login->tls_optional) co_return Status();
  if (answer != "S") co_return failed_precondition("the server does not support TLS");
  auto encrypting = login->encrypt(std::move(stream_), token);
  CO_ASSIGN_OR_RETURN(stream_, co_await encrypting);
  co_return Status();
}

Task<Result<Bytes>> Client::receive_request(uint32_t* method, Token token) {
  CO_ASSIGN_OR_RETURN(const Frame m, co_await receive(token));
  if (m.type == 'E') co_return told_error(m.body);
  FieldReader in(m.body);
  *method = in.u32();
  if (m.type != 'R' || in.bad()) co_return violation("expected an authentication request");
  co_return Bytes(in.bytes(in.left()));
}

Task<Status> Client::prove_password(const Login* login, Token token) {
  Bytes random(18, 0);
  env_.entropy(random.data(), random.size());
  ScramClient scram(random);
  const Bytes first = scram.start();
  uint32_t step = 0;
  CO_RETURN_IF_ERROR(co_await send('p', first, token));
  CO_ASSIGN_OR_RETURN(const Bytes challenge, co_await receive_request(&step, token));
  CO_ASSIGN_OR_RETURN(const Bytes proof, scram.prove(challenge, login->password));
  CO_RETURN_IF_ERROR(co_await send('p', proof, token));
  CO_ASSIGN_OR_RETURN(const Bytes signature, co_await receive_request(&step, token));
  co_return scram.accepts(signature) ? Status() : violation("incorrect server signature");
}

Task<Status> Client::authenticate(const Login* login, Token token) {
  uint32_t method = 0;
  CO_RETURN_IF_ERROR(co_await receive_request(&method, token));
  if (method == kLoggedIn) co_return Status();
  if (method != kAsksForSasl && method != kClearPassword)
    co_return unimplemented("authentication other than scram-sha-256, password and cert");
  if (login->password.empty())
    co_return failed_precondition("the server asks for a password", sqlstate::kInvalidPassword);
  auto answering = method == kAsksForSasl ? prove_password(login, token)
                                          : send('p', login->password + '\0', token);
  CO_RETURN_IF_ERROR(co_await answering);
  CO_RETURN_IF_ERROR(co_await receive_request(&method, token));
  co_return method == kLoggedIn ? Status() : violation("the server asks for a password twice");
}

Task<Status> Client::connect(std::string address, const Login* login, Token token) {
  close();
  CO_ASSIGN_OR_RETURN(stream_, co_await env_.network->connect_stream(address, token));
  if (login->encrypt) CO_RETURN_IF_ERROR(co_await start_tls(login, token));
  const Bytes hello = startup_packet(*login);
  CO_RETURN_IF_ERROR(co_await stream_->write(hello, token));
  CO_RETURN_IF_ERROR(co_await authenticate(login, token));
  const Result<Answer> ready = co_await receive_answer(false, token);
  co_return ready.status();
}

Task<Result<Answer>> Client::query(std::string text, Token token) {
  text.push_back('\0');
  CO_RETURN_IF_ERROR(co_await send('Q', std::move(text), token));
  co_return co_await receive_answer(false, token);
}

Task<Result<Answer>> Client::exchange(Bytes messages, Token token) {
  if (!connected()) co_return unavailable("not connected");
  CO_RETURN_IF_ERROR(co_await stream_->write(messages, token));
  co_return co_await receive_answer(false, token);
}

Task<Status> Client::begin_copy(std::string text, Token token) {
  text.push_back('\0');
  CO_RETURN_IF_ERROR(co_await send('Q', std::move(text), token));
  CO_RETURN_IF_ERROR(co_await receive_answer(true, token));
  co_return copy_ != 0 ? Status() : violation("the server has not begun to copy");
}

std::optional<BytesView> Client::take_copy() {
  const auto frame = next_frame(BytesView(in_).substr(taken_), kServerMessageBytesMax);
  if (!frame.ok() || !*frame || (*frame)->type != 'd') return std::nullopt;
  taken_ += (*frame)->bytes;
  return (*frame)->body;
}

Task<Result<std::optional<BytesView>>> Client::read_copy(Token token) {
  while (copy_ != 0) {
    CO_ASSIGN_OR_RETURN(const Frame m, co_await receive(token));
    if (m.type == 'd') co_return std::optional<BytesView>(m.body);
    if (m.type == 'N' || m.type == 'S') continue;
    // Our own CopyDone could fall into the middle of a write_copy().
    if (m.type == 'c' && copy_ == 'W')
      co_return unavailable("the server has ended the stream", sqlstate::kConnectionFailure);
    taken_ -= m.bytes;
    CO_RETURN_IF_ERROR(co_await receive_answer(false, token));
    if (m.type != 'c') co_return violation("the copy has ended without CopyDone");
  }
  co_return std::optional<BytesView>();
}

Task<Status> Client::write_copy(Bytes data, Token token) {
  return send('d', std::move(data), std::move(token));
}

Task<Status> Client::end_copy(Token token) {
  const Bytes empty;
  CO_RETURN_IF_ERROR(co_await send('c', empty, token));
  const Result<Answer> end = co_await receive_answer(false, token);
  co_return end.status();
}

}  // namespace quorate::pgwire
