#include "pgwire/sampler.h"

#include <gtest/gtest.h>

namespace quorate::pgwire {
namespace {

std::string shown_error(const std::string& statement) {
  TransactionSample sample;
  sample.error = "42601 syntax error at or near \"word\"";
  sample.add({{}, {}, statement, sample.error});
  EXPECT_EQ(sample.steps[0].outcome, sample.error);
  return sample.error;
}

TEST(TransactionSample, a_syntax_error_shows_no_more_than_the_statement) {
  EXPECT_EQ(shown_error("ALTER ROLE ann PASSWORD ********"), "42601 syntax error");
  EXPECT_EQ(shown_error(""), "42601 syntax error");  // a Parse message
  EXPECT_EQ(shown_error("word"), "42601 syntax error at or near \"word\"");
}

}  // namespace
}  // namespace quorate::pgwire
