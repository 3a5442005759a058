// The images of a transaction that is lent to another node (txn/loan.cc), and the values that go with
// them. What could go wrong: decoding reads past the end, or leaves a transaction that crashes when it
// is used, lent again or ended.
#include "sql/catalog/descriptor.h"
#include "sql/session/delegate_messages.h"
#include "tests/fuzz/fuzz_target.h"
#include "tests/fuzz/input_reader.h"
#include "txn/testing/node_fixture.h"

namespace quorate::txn {
namespace {

enum class LoanInput : char { kValues, kBorrowed, kTakenBack };

class LoanNode final : public NodeFixture {
 public:
  LoanNode() { start(); }
  ~LoanNode() override { settle(); }

  // It has read, locked and written rows in both ranges.
  std::unique_ptr<Transaction> busy_transaction() {
    std::unique_ptr<Transaction> t = client_->begin({});
    CHECK(run(write_row(t.get(), "a", "1", LockMode::kExclusive)).ok());
    CHECK(run(write_row(t.get(), "x", "2", LockMode::kNone)).ok());
    CHECK(run(t->get({"b", "y"}, {})).ok());
    return t;
  }
  void borrow(BytesView image) {
    const std::unique_ptr<Transaction> t = client_->begin({});
    if (!t->borrow(image).ok()) return;
    (void)t->put("c", "3", range::kAllColumns, std::nullopt);
    (void)t->image(Share::kAll);
  }
  void take_back(BytesView image, Share share) {
    const std::unique_ptr<Transaction> t = busy_transaction();
    if (t->take_back(image, share).ok()) (void)t->image(Share::kAll);
  }

 private:
  void TestBody() override {}
};

void take_sent_values(BytesView in) {
  for (sql::Datum value; sql::take_value(&in, &value);) {
    Bytes once, twice;
    sql::append_value(value, &once);
    BytesView again = once;
    CHECK(sql::take_value(&again, &value) && again.empty());
    sql::append_value(value, &twice);
    CHECK(once == twice);
  }
}

}  // namespace

FUZZ_TARGET(lent_transaction) {
  fuzz::InputReader in(input);
  const auto kind = static_cast<LoanInput>(in.byte() % 3);
  const auto share = static_cast<Share>(in.byte() % 3);
  if (kind == LoanInput::kValues) return take_sent_values(in.rest());
  LoanNode node;
  if (kind == LoanInput::kBorrowed) return node.borrow(in.rest());
  node.take_back(in.rest(), share);
}

FUZZ_SEEDS(lent_transaction) {
  const auto head = [](LoanInput kind, Share share) {
    return Bytes{static_cast<char>(kind), static_cast<char>(share)};
  };
  std::vector<Bytes> out{head(LoanInput::kValues, Share::kAll)};
  for (const sql::Datum& value :
       {sql::Datum::null(), sql::Datum::of_bool(true), sql::Datum::of_int(-7),
        sql::Datum::of_double(0.5), sql::Datum::of_bytes("text")})
    sql::append_value(value, &out[0]);
  LoanNode node;
  const std::unique_ptr<Transaction> t = node.busy_transaction();
  out.push_back(head(LoanInput::kBorrowed, Share::kAll) + t->image(Share::kAll));
  for (const Share share : {Share::kLocks, Share::kFailure, Share::kAll})
    out.push_back(head(LoanInput::kTakenBack, share) + t->image(share));
  return out;
}

}  // namespace quorate::txn
