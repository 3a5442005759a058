// The headers that most units of range/ and txn/ include. See precompiled.cmake.
#pragma once

#include "cmake/pch/libraries.h"
#include "range/concurrency/lock_table.h"
#include "range/eval/records.h"
#include "range/replica_context.h"
#include "range/store/store.h"
#include "range/wire/messages.h"
