// How histories of lists are told to people: keys, transactions and what makes one come before
// another.
#pragma once

#include <string>

#include "check/history/history_cycle.h"
#include "check/recorder.h"

namespace quorate::check {

// "k7": the number in the last four bytes of a list's key.
std::string list_name(const Bytes& key);
std::string transaction_name(uint32_t number);  // "T7"
std::string tell_list(const List& list);        // "[1 4 2]"
Recorder::Edge tell_dependency(const Dependency& d);

}  // namespace quorate::check
