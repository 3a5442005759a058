// The five transactions as PL/pgSQL procedures, one round trip each. A call_* function changes the
// same rows as its run_* function in transactions.h, and gives the same result.
#pragma once

#include "bench/tpcc/transactions.h"

namespace quorate::bench {

// Replaces those that are there.
void create_procedures(Client& client);

int64_t call_new_order(Session& session, const NewOrderInput& input);
void call_payment(Session& session, const PaymentInput& input);
void call_order_status(Session& session, const OrderStatusInput& input);
int call_delivery(Session& session, const DeliveryInput& input);
int64_t call_stock_level(Session& session, const StockLevelInput& input);

}  // namespace quorate::bench
