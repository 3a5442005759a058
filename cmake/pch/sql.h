// The headers that most units of sql/ and of the folders above it include. See precompiled.cmake.
#pragma once

#include "cmake/pch/libraries.h"
#include "range/keys.h"
#include "range/policy.h"
#include "runtime/sync.h"
#include "sql/analyze/query.h"
#include "sql/catalog/catalog_manager.h"
#include "sql/catalog/row_codec.h"
#include "sql/catalog/system_table.h"
#include "sql/eval/expr_eval.h"
#include "sql/parse/own_statements.h"
#include "sql/parse/parse.h"
#include "sql/statistics/usage.h"
#include "sql/system/cluster_info.h"
#include "txn/transaction.h"
#include "values/types/compare.h"
