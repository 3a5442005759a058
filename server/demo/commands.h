// The words of `quorate demo WORDS` and what they do.
#pragma once

#include "server/demo/demo_cluster.h"

namespace quorate::server {

using Words = std::vector<std::string>;

// Blocks until it is done, and returns what to print. Several may run at once.
Result<std::string> run_demo_command(DemoCluster& cluster, const Words& words,
                                     const DemoNode::Caller& caller);

Words split_words(std::string_view line);
std::string join_words(const Words& words);
// `what` names the number in the error.
Result<int> parse_number(std::string_view word, std::string_view what, int least, int most);

}  // namespace quorate::server
