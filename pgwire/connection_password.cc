// Asking a client for its password. The time limit of the start-up covers it.
#include "pgwire/connection.h"
#include "pgwire/scram.h"

namespace quorate::pgwire {
namespace {

// The numbers of the protocol's Authentication messages.
constexpr int32_t kCleartext = 3, kSasl = 10, kSaslContinue = 11, kSaslFinal = 12;
constexpr size_t kResponseBytesMax = 2048, kNonceBytes = 18;

void put_authentication(Bytes& out, int32_t kind, BytesView data) {
  const size_t at = begin_message(out, 'R');
  put_int32(out, kind);
  out.append(data);
  end_message(out, at);
}

}  // namespace

runtime::Task<Result<Bytes>> Connection::password_response() {
  CO_RETURN_IF_ERROR(co_await write_out());
  for (;;) {
    CO_ASSIGN_OR_RETURN(const std::optional<Frame> frame, next_frame(pending(), kResponseBytesMax));
    if (frame && frame->type != 'p')
      co_return violation("expected password response, got message type " +
                          std::to_string(frame->type));
    if (frame) {
      in_at_ += frame->bytes;
      co_return Bytes(frame->body);
    }
    CO_RETURN_IF_ERROR(co_await fill(leave_.token()));
  }
}

runtime::Task<Result<bool>> Connection::ask_password(const sql::scram::Verifier* verifier,
                                                     bool cleartext) {
  if (cleartext) {
    put_authentication(out_, kCleartext, "");
    CO_ASSIGN_OR_RETURN(const Bytes password, co_await password_response());
    if (password.empty() || password.find('\0') != password.size() - 1)
      co_return violation("invalid password packet size");
    co_return verifier->matches(password.c_str());
  }
  Bytes random(kNonceBytes, 0);
  env_.entropy(random.data(), random.size());
  ScramExchange exchange(*verifier, random, channel_.binding);
  put_authentication(out_, kSasl, exchange.mechanisms());
  CO_ASSIGN_OR_RETURN(const Bytes first, co_await password_response());
  CO_ASSIGN_OR_RETURN(const Bytes challenge, exchange.start(first));
  put_authentication(out_, kSaslContinue, challenge);
  CO_ASSIGN_OR_RETURN(const Bytes proof, co_await password_response());
  CO_ASSIGN_OR_RETURN(const Bytes signature, exchange.finish(proof));
  if (!signature.empty()) put_authentication(out_, kSaslFinal, signature);
  co_return !signature.empty();
}

}  // namespace quorate::pgwire
