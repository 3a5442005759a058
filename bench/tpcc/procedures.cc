#include "bench/tpcc/procedures.h"

namespace quorate::bench {

namespace {

// Raised by tpcc_new_order.
constexpr std::string_view kNoSuchItem = "TP001";

// `screen` is what a terminal would show.
constexpr const char* kRoutines[] = {
    R"(FUNCTION tpcc_customer(w int, d int, surname text) RETURNS int STABLE AS $$
DECLARE
  ids int[] := ARRAY(SELECT c_id FROM customer WHERE c_w_id = w AND c_d_id = d AND c_last = surname
                     ORDER BY c_first);
BEGIN
  RETURN ids[(cardinality(ids) + 1) / 2];
END $$)",

    R"(PROCEDURE tpcc_new_order(w int, d int, c int, items int[], supplies int[], quantities int[],
                         OUT o int, OUT screen text) AS $$
DECLARE
  buyer record;
  article record;
  supply record;
  tax numeric;
  total numeric := 0;
  id int;
  supplier int;
  quantity int;
BEGIN
  SELECT c_discount, c_last, c_credit, w_tax INTO STRICT buyer FROM customer, warehouse
    WHERE w_id = w AND c_w_id = w AND c_d_id = d AND c_id = c;
  UPDATE district SET d_next_o_id = d_next_o_id + 1 WHERE d_w_id = w AND d_id = d
    RETURNING d_next_o_id - 1, d_tax INTO STRICT o, tax;
  INSERT INTO orders (o_w_id, o_d_id, o_id, o_c_id, o_entry_d, o_ol_cnt, o_all_local)
    VALUES (w, d, o, c, CURRENT_TIMESTAMP, cardinality(items), (w = ALL (supplies))::int);
  INSERT INTO new_order (no_w_id, no_d_id, no_o_id) VALUES (w, d, o);
  FOR n IN 1 .. cardinality(items) LOOP
    id := items[n];
    supplier := supplies[n];
    quantity := quantities[n];
    SELECT i_price, i_name, i_data INTO article FROM item WHERE i_id = id;
    IF NOT FOUND THEN
      RAISE 'there is no item %', id USING ERRCODE = 'TP001';
    END IF;
    UPDATE stock
      SET s_quantity = s_quantity - quantity + CASE WHEN s_quantity < quantity + 10 THEN 91 ELSE 0 END,
          s_ytd = s_ytd + quantity, s_order_cnt = s_order_cnt + 1,
          s_remote_cnt = s_remote_cnt + (supplier <> w)::int
      WHERE s_w_id = supplier AND s_i_id = id
      RETURNING s_quantity, s_data,
        CASE d WHEN 1 THEN s_dist_01 WHEN 2 THEN s_dist_02 WHEN 3 THEN s_dist_03 WHEN 4 THEN s_dist_04
               WHEN 5 THEN s_dist_05 WHEN 6 THEN s_dist_06 WHEN 7 THEN s_dist_07 WHEN 8 THEN s_dist_08
               WHEN 9 THEN s_dist_09 ELSE s_dist_10 END AS info
      INTO STRICT supply;
    INSERT INTO order_line (ol_w_id, ol_d_id, ol_o_id, ol_number, ol_i_id, ol_supply_w_id, ol_quantity,
                            ol_amount, ol_dist_info)
      VALUES (w, d, o, n, id, supplier, quantity, quantity * article.i_price, supply.info);
    total := total + quantity * article.i_price;
    screen := concat_ws(' ', screen, article.i_name, article.i_price, supply.s_quantity,
                        article.i_data LIKE '%ORIGINAL%' AND supply.s_data LIKE '%ORIGINAL%');
  END LOOP;
  screen := concat_ws(' ', screen, buyer, tax, total * (1 - buyer.c_discount) * (1 + buyer.w_tax + tax));
END $$)",

    R"(PROCEDURE tpcc_payment(cw int, cd int, c int, surname text, w int, d int, amount numeric, note text,
                       OUT screen text) AS $$
DECLARE
  house record;
  branch record;
  payer record;
BEGIN
  UPDATE warehouse SET w_ytd = w_ytd + amount WHERE w_id = w
    RETURNING w_name, w_street_1, w_street_2, w_city, w_state, w_zip INTO STRICT house;
  UPDATE district SET d_ytd = d_ytd + amount WHERE d_w_id = w AND d_id = d
    RETURNING d_name, d_street_1, d_street_2, d_city, d_state, d_zip INTO STRICT branch;
  IF c = 0 THEN
    c := tpcc_customer(cw, cd, surname);
  END IF;
  UPDATE customer
    SET c_balance = c_balance - amount, c_ytd_payment = c_ytd_payment + amount,
        c_payment_cnt = c_payment_cnt + 1,
        c_data = CASE c_credit WHEN 'BC' THEN substr(concat_ws(' ', c, cd, cw, d, w, amount, '|', c_data), 1, 500)
                               ELSE c_data END
    WHERE c_w_id = cw AND c_d_id = cd AND c_id = c
    RETURNING c_first, c_middle, c_last, c_street_1, c_street_2, c_city, c_state, c_zip, c_phone, c_since,
              c_credit, c_credit_lim, c_discount, c_balance, c_data
    INTO STRICT payer;
  INSERT INTO history (h_c_id, h_c_d_id, h_c_w_id, h_d_id, h_w_id, h_date, h_amount, h_data)
    VALUES (c, cd, cw, d, w, CURRENT_TIMESTAMP, amount,
            CASE note WHEN '' THEN house.w_name || '    ' || branch.d_name ELSE note END);
  screen := concat(house, branch, payer);
END $$)",

    R"(PROCEDURE tpcc_order_status(w int, d int, c int, surname text, OUT screen text) AS $$
DECLARE
  buyer record;
  latest record;
BEGIN
  IF c = 0 THEN
    c := tpcc_customer(w, d, surname);
  END IF;
  SELECT c_balance, c_first, c_middle, c_last INTO STRICT buyer FROM customer
    WHERE c_w_id = w AND c_d_id = d AND c_id = c;
  SELECT o_id, o_entry_d, o_carrier_id INTO STRICT latest FROM orders
    WHERE o_w_id = w AND o_d_id = d AND o_c_id = c ORDER BY o_id DESC LIMIT 1;
  SELECT string_agg(concat_ws(' ', ol_i_id, ol_supply_w_id, ol_quantity, ol_amount, ol_delivery_d), ',')
    INTO STRICT screen FROM order_line WHERE ol_w_id = w AND ol_d_id = d AND ol_o_id = latest.o_id
    HAVING count(*) > 0;
  screen := concat(buyer, latest, screen);
END $$)",

    R"(PROCEDURE tpcc_delivery(w int, carrier int, OUT delivered int) AS $$
DECLARE
  o int;
  c int;
  total numeric;
BEGIN
  delivered := 0;
  FOR d IN 1 .. 10 LOOP
    SELECT no_o_id INTO o FROM new_order WHERE no_w_id = w AND no_d_id = d
      ORDER BY no_o_id LIMIT 1 FOR UPDATE;
    CONTINUE WHEN NOT FOUND;
    DELETE FROM new_order WHERE no_w_id = w AND no_d_id = d AND no_o_id = o;
    UPDATE orders SET o_carrier_id = carrier WHERE o_w_id = w AND o_d_id = d AND o_id = o
      RETURNING o_c_id INTO STRICT c;
    WITH lines AS (UPDATE order_line SET ol_delivery_d = CURRENT_TIMESTAMP
                     WHERE ol_w_id = w AND ol_d_id = d AND ol_o_id = o RETURNING ol_amount)
      SELECT sum(ol_amount) INTO total FROM lines;
    UPDATE customer SET c_balance = c_balance + total, c_delivery_cnt = c_delivery_cnt + 1
      WHERE c_w_id = w AND c_d_id = d AND c_id = c;
    delivered := delivered + 1;
  END LOOP;
END $$)",

    R"(PROCEDURE tpcc_stock_level(w int, d int, threshold int, OUT low bigint) AS $$
DECLARE
  o int;
BEGIN
  SELECT d_next_o_id INTO STRICT o FROM district WHERE d_w_id = w AND d_id = d;
  SELECT count(DISTINCT s_i_id) INTO low FROM order_line JOIN stock ON s_w_id = ol_w_id AND s_i_id = ol_i_id
    WHERE ol_w_id = w AND ol_d_id = d AND ol_o_id >= o - 20 AND ol_o_id < o AND s_w_id = w
      AND s_quantity < threshold;
END $$)",
};

Rows call_and_commit(Session& session, const Statement& call, const Params& params) {
  session.at_commit = true;
  Rows rows = session.client.exec(call, params);
  session.at_commit = false;
  return rows;
}

Params customer_params(const CustomerChoice& c) {
  return Params().add(c.warehouse).add(c.district).add(c.customer).add(c.last);
}

}  // namespace

void create_procedures(Client& client) {
  for (const char* routine : kRoutines)
    client.exec(std::string("CREATE OR REPLACE ") + routine + " LANGUAGE plpgsql");
}

int64_t call_new_order(Session& session, const NewOrderInput& in) {
  static const Statement call("CALL tpcc_new_order($1, $2, $3, $4, $5, $6, NULL, NULL)");
  using Ordered = NewOrderInput::Line;
  Params params;
  params.add(in.warehouse).add(in.district).add(in.customer);
  for (const auto field : {&Ordered::item, &Ordered::supply_warehouse, &Ordered::quantity}) {
    std::string array;
    for (const Ordered& line : in.lines)
      array += (array.empty() ? "{" : ",") + std::to_string(line.*field);
    params.add(array + "}");
  }
  try {
    return call_and_commit(session, call, params).integer(0, 0);
  } catch (const SqlError& e) {
    if (!in.rollback || e.state() != kNoSuchItem) throw;
    return 0;
  }
}

void call_payment(Session& session, const PaymentInput& in) {
  static const Statement call("CALL tpcc_payment($1, $2, $3, $4, $5, $6, $7, $8, NULL)");
  Params params = customer_params(in.customer);
  params.add(in.warehouse).add(in.district).cents(in.amount_cents).add(in.history_data);
  call_and_commit(session, call, params);
}

void call_order_status(Session& session, const OrderStatusInput& in) {
  static const Statement call("CALL tpcc_order_status($1, $2, $3, $4, NULL)");
  call_and_commit(session, call, customer_params(in.customer));
}

int call_delivery(Session& session, const DeliveryInput& in) {
  static const Statement call("CALL tpcc_delivery($1, $2, NULL)");
  const Rows rows = call_and_commit(session, call, Params().add(in.warehouse).add(in.carrier));
  return static_cast<int>(rows.integer(0, 0));
}

int64_t call_stock_level(Session& session, const StockLevelInput& in) {
  static const Statement call("CALL tpcc_stock_level($1, $2, $3, NULL)");
  const Params params = Params().add(in.warehouse).add(in.district).add(in.threshold);
  return call_and_commit(session, call, params).integer(0, 0);
}

}  // namespace quorate::bench
