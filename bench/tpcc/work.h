// One transaction of any kind. Its inputs are kept over its retries.
#pragma once

#include "bench/tpcc/transactions.h"

namespace quorate::bench {

struct Work {
  Kind kind;
  NewOrderInput new_order{};
  PaymentInput payment{};
  OrderStatusInput order_status{};
  DeliveryInput delivery{};
  StockLevelInput stock_level{};

  // `district` is the terminal's own, which only stock-level uses.
  static Work draw(Kind kind, Random& random, int64_t home, int64_t district, int64_t warehouses);
  // The number of the order, if it has committed a new one; else 0. Throws SqlError.
  int64_t run(Session& session) const;
};

}  // namespace quorate::bench
