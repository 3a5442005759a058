#include "pgwire/scram.h"

#include <algorithm>
#include <charconv>

#include "pgwire/codec.h"

namespace quorate::pgwire {
namespace {

namespace scram = sql::scram;

constexpr std::string_view kScram = "SCRAM-SHA-256", kScramPlus = "SCRAM-SHA-256-PLUS";

Status malformed_scram(std::string detail) {
  return violation("malformed SCRAM message").with_detail(std::move(detail));
}

BytesView take_until(BytesView* in, char end) {
  const BytesView part = in->substr(0, in->find(end));
  in->remove_prefix(std::min(in->size(), part.size() + 1));
  return part;
}

Result<BytesView> take_attribute(BytesView* in, char name) {
  const BytesView part = take_until(in, ',');
  if (part.size() >= 2 && part[0] == name && part[1] == '=') return part.substr(2);
  return malformed_scram(std::string("Expected attribute \"") + name + "\".");
}

}  // namespace

ScramExchange::ScramExchange(scram::Verifier verifier, BytesView random, Bytes binding)
    : verifier_(std::move(verifier)),
      binding_(std::move(binding)),
      nonce_(scram::to_base64(random)) {}

Bytes ScramExchange::mechanisms() const {
  Bytes out;
  if (!binding_.empty()) out.append(kScramPlus).push_back('\0');
  return out.append(kScram).append(2, '\0');
}

Status ScramExchange::read_header(BytesView* message, bool plus) {
  const BytesView flag = take_until(message, ',');
  if (plus ? flag != "p=tls-server-end-point" : flag != "n" && flag != "y")
    return malformed_scram("The channel-binding flag does not fit the selected mechanism.");
  // The client would have bound the channel, and was told that the server can't.
  if (flag == "y" && !binding_.empty())
    return invalid_argument("SCRAM channel binding negotiation error",
                            sqlstate::kInvalidAuthorizationSpecification);
  if (!take_until(message, ',').empty())
    return invalid_argument("client uses authorization identity, but it is not supported",
                            sqlstate::kFeatureNotSupported);
  expected_binding_ = scram::to_base64(Bytes(flag).append(",,").append(plus ? binding_ : ""));
  return {};
}

Result<Bytes> ScramExchange::start(BytesView body) {
  const BytesView mechanism = take_until(&body, '\0');
  const bool plus = mechanism == kScramPlus && !binding_.empty();
  if (!plus && mechanism != kScram)
    return violation("client selected an invalid SASL authentication mechanism");
  Bytes length;
  put_int32(length, static_cast<int32_t>(body.size()) - 4);
  if (!body.starts_with(length) || body.find('\0', 4) != body.npos)
    return malformed_scram("Message length does not match input length.");
  body.remove_prefix(4);
  RETURN_IF_ERROR(read_header(&body, plus));
  transcript_ = body;
  RETURN_IF_ERROR(take_attribute(&body, 'n'));  // the start-up packet's name counts
  ASSIGN_OR_RETURN(const BytesView nonce, take_attribute(&body, 'r'));
  if (!std::all_of(nonce.begin(), nonce.end(), [](char c) { return c > ' ' && c <= '~'; }))
    return violation("non-printable characters in SCRAM nonce");
  nonce_ = std::string(nonce) + nonce_;
  Bytes out = "r=" + nonce_ + ",s=" + scram::to_base64(verifier_.salt) +
              ",i=" + std::to_string(verifier_.iterations);
  transcript_.append(",").append(out).append(",");
  return out;
}

Result<Bytes> ScramExchange::finish(BytesView message) const {
  const size_t at = message.rfind(",p=");
  std::optional<Bytes> key =
      scram::from_base64(at == message.npos ? BytesView() : message.substr(at + 3));
  if (!key || key->size() != scram::kKeyBytes)
    return malformed_scram("Malformed proof in client-final-message.");
  const Bytes transcript = Bytes(transcript_).append(message.substr(0, at));
  ASSIGN_OR_RETURN(const BytesView binding, take_attribute(&message, 'c'));
  if (binding != expected_binding_)
    return invalid_argument("SCRAM channel binding check failed",
                            sqlstate::kInvalidAuthorizationSpecification);
  ASSIGN_OR_RETURN(const BytesView nonce, take_attribute(&message, 'r'));
  if (nonce != nonce_)
    return violation("invalid SCRAM response").with_detail("Nonce does not match.");
  const Bytes signature = scram::hmac(verifier_.stored_key, transcript);
  for (size_t i = 0; i < key->size(); ++i) (*key)[i] ^= signature[i];
  if (!scram::same(scram::sha256(*key), verifier_.stored_key) || verifier_.server_key.empty())
    return Bytes();
  return Bytes("v=").append(scram::to_base64(scram::hmac(verifier_.server_key, transcript)));
}

Bytes ScramClient::start() const {
  const Bytes first = "n,,n=,r=" + nonce_;
  Bytes out = Bytes(kScram) + '\0';
  put_int32(out, static_cast<int32_t>(first.size()));
  return out + first;
}

Result<Bytes> ScramClient::prove(BytesView challenge, std::string_view password) {
  BytesView rest = challenge;
  ASSIGN_OR_RETURN(const BytesView nonce, take_attribute(&rest, 'r'));
  ASSIGN_OR_RETURN(const BytesView encoded_salt, take_attribute(&rest, 's'));
  ASSIGN_OR_RETURN(const BytesView count, take_attribute(&rest, 'i'));
  const std::optional<Bytes> salt = scram::from_base64(encoded_salt);
  int iterations = 0;
  std::from_chars(count.data(), count.data() + count.size(), iterations);
  if (!nonce.starts_with(nonce_) || !salt || iterations < 1 || iterations > scram::kIterationsMax)
    return malformed_scram("Invalid nonce, salt or iteration count.");
  const Bytes answer = Bytes("c=biws,r=").append(nonce);
  const Bytes transcript = "n=,r=" + nonce_ + "," + Bytes(challenge) + "," + answer;
  const Bytes salted = scram::salted_password(password, *salt, iterations);
  Bytes proof = scram::hmac(salted, "Client Key");
  const Bytes signature = scram::hmac(scram::sha256(proof), transcript);
  for (size_t i = 0; i < proof.size(); ++i) proof[i] ^= signature[i];
  expected_ = Bytes("v=").append(
      scram::to_base64(scram::hmac(scram::hmac(salted, "Server Key"), transcript)));
  return answer + ",p=" + scram::to_base64(proof);
}

}  // namespace quorate::pgwire
