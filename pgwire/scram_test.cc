// Channel binding and replays. The proof and the signature were computed with Python's hashlib.
#include "pgwire/scram.h"

#include <gtest/gtest.h>

namespace quorate::pgwire {
namespace {

// The server's last message, or its error.
std::string scram_outcome(Bytes mechanism, const Bytes& flag, BytesView random, Bytes binding) {
  ScramExchange exchange(sql::scram::Verifier::of("pencil", "salt", 1), random, std::move(binding));
  const Bytes first = flag + ",,n=,r=nonce";
  Result<Bytes> answer =
      exchange.start(mechanism.append(4, 0) + static_cast<char>(first.size()) + first);
  if (answer.ok())
    answer = exchange.finish(
        "c=cD10bHMtc2VydmVyLWVuZC1wb2ludCwsaGFzaA==,r=nonceYWJj,"
        "p=n2/unv7W28XeLSULmztSm/Ty2/f64Lq57YpnroGso/o=");
  return answer.ok() ? *answer : answer.status().message();
}

TEST(Scram, AProofHoldsForOneChannelAndOneNonce) {
  const Bytes plus = "SCRAM-SHA-256-PLUS", flag = "p=tls-server-end-point";
  EXPECT_EQ(scram_outcome(plus, flag, "abc", "hash"),
            "v=5pRJFc531Mb/CuQAL50Ps2AOW/HH1XGlxO1JdIYA9ag=");
  EXPECT_EQ(scram_outcome(plus, flag, "abc", "other"), "SCRAM channel binding check failed");
  EXPECT_EQ(scram_outcome(plus, flag, "xyz", "hash"), "invalid SCRAM response");
  EXPECT_EQ(scram_outcome(plus, flag, "abc", ""),
            "client selected an invalid SASL authentication mechanism");
}

TEST(Scram, ADowngradeIsRefused) {
  EXPECT_EQ(scram_outcome("SCRAM-SHA-256", "y", "abc", "hash"),
            "SCRAM channel binding negotiation error");
}

}  // namespace
}  // namespace quorate::pgwire
