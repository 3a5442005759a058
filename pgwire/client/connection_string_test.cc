#include "pgwire/client/connection_string.h"

#include <gtest/gtest.h>

namespace quorate::pgwire {

TEST(ConnectionString, both_forms_say_the_same) {
  for (const char* text : {"host=::1,b port = 1,5432 user=ann password='a \\'@' dbname=shop",
                           "postgresql://ann:a%20'%40@[::1]:1,b/shop"}) {
    const ConnectionString read = *parse_connection_string(text);
    EXPECT_EQ(read.addresses, (std::vector<std::string>{"[::1]:1", "b:5432"}));
    EXPECT_EQ(read.login.user, "ann");
    EXPECT_EQ(read.login.password, "a '@");
    EXPECT_EQ(read.login.database, "shop");
    EXPECT_TRUE(read.tls && read.login.tls_optional);
  }
}

TEST(ConnectionString, errors_quote_no_part_of_a_password) {
  for (const char* text :
       {"password=a hush", "password=a hush=b", "password='hush", "postgres://u:a@hush@h",
        "postgres://u:hush/a@h", "postgres://u:%hush@h"}) {
    const Status error = parse_connection_string(text).status();
    EXPECT_EQ(error.sqlstate().view(), "42601") << text;
    EXPECT_EQ(error.to_string().find("hush"), std::string::npos) << text;
  }
}

TEST(ConnectionString, protection_that_is_not_given_is_refused) {
  for (const char* text :
       {"channel_binding=require", "gssencmode=require", "sslcrl=a", "sslmode=verify-ca",
        "sslmode=require sslrootcert=system", "sslmode=verify"})
    EXPECT_FALSE(parse_connection_string(text).ok()) << text;
}

}  // namespace quorate::pgwire
