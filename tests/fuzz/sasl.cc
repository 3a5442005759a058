// A client's two SCRAM messages, separated by a line break: without the password no proof passes.
// The input is also read as a verifier and as hba rules.
#include "pgwire/scram.h"
#include "sql/auth/hba.h"
#include "tests/fuzz/fuzz_target.h"

namespace quorate::pgwire {

FUZZ_TARGET(sasl) {
  static const auto verifier = sql::scram::Verifier::of("pencil", "salt", 1);
  const size_t cut = std::min(input.find('\n'), input.size());
  for (const char* binding : {"", "certificate hash"}) {
    ScramExchange exchange(verifier, "abc", binding);
    if (!exchange.start(input.substr(0, cut)).ok() || cut == input.size()) continue;
    const Result<Bytes> answer = exchange.finish(input.substr(cut + 1));
    CHECK(!answer.ok() || answer->empty());
  }
  if (const auto parsed = sql::scram::Verifier::parse(input))
    CHECK(sql::scram::Verifier::parse(parsed->text()).has_value());
  if (const auto rules = sql::parse_hba(input); rules.ok())
    for (const sql::HbaRule& rule : *rules) (void)rule.matches({"[::1]", "d", "u", true, {"u"}});
}

FUZZ_SEEDS(sasl) {
  const auto exchange = [](Bytes mechanism, const Bytes& header, const Bytes& binding) {
    const Bytes first = header + "n=,r=nonce";
    return mechanism.append(4, '\0') + static_cast<char>(first.size()) + first +
           "\nc=" + sql::scram::to_base64(header + binding) +
           ",r=nonceYWJj,p=" + sql::scram::to_base64(Bytes(32, 'x'));
  };
  return {exchange("SCRAM-SHA-256", "n,,", ""),
          exchange("SCRAM-SHA-256-PLUS", "p=tls-server-end-point,,", "certificate hash"),
          sql::scram::Verifier::of("a", "b", 1).text(),
          "hostssl \"a\",sameuser +u ::1/100 md5 clientcert=verify-ca # c\n"};
}

}  // namespace quorate::pgwire
