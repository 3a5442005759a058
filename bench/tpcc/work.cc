#include "bench/tpcc/work.h"

#include "bench/tpcc/procedures.h"

namespace quorate::bench {

Work Work::draw(Kind kind, Random& random, int64_t home, int64_t district, int64_t warehouses) {
  Work work{kind};
  switch (kind) {
    case Kind::kNewOrder:
      work.new_order = NewOrderInput::draw(random, home, warehouses);
      break;
    case Kind::kPayment:
      work.payment = PaymentInput::draw(random, home, warehouses);
      break;
    case Kind::kOrderStatus:
      work.order_status = OrderStatusInput::draw(random, home);
      break;
    case Kind::kDelivery:
      work.delivery = DeliveryInput::draw(random, home);
      break;
    case Kind::kStockLevel:
      work.stock_level = StockLevelInput::draw(random, home, district);
      break;
  }
  return work;
}

int64_t Work::run(Session& session) const {
  const bool calls = session.style == Style::kProcedures;
  switch (kind) {
    case Kind::kNewOrder:
      return (calls ? call_new_order : run_new_order)(session, new_order);
    case Kind::kPayment:
      (calls ? call_payment : run_payment)(session, payment);
      break;
    case Kind::kOrderStatus:
      (calls ? call_order_status : run_order_status)(session, order_status);
      break;
    case Kind::kDelivery:
      (calls ? call_delivery : run_delivery)(session, delivery);
      break;
    case Kind::kStockLevel:
      (calls ? call_stock_level : run_stock_level)(session, stock_level);
      break;
  }
  return 0;
}

}  // namespace quorate::bench
