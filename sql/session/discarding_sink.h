// The sink of a session that has no client.
#pragma once

#include "sql/context/result_sink.h"

namespace quorate::sql {

class DiscardingSink : public ResultSink {
 public:
  void describe(const ResultShape&) override {}
  Status add_rows(const ResultShape&, const RowBatch&, size_t, size_t, const IoContext&) override {
    return Status();
  }
  void complete(std::string_view) override {}
  void suspended() override {}
  void empty_query() override {}
  void notice(std::string_view, const Status&) override {}
  void parameter_status(std::string_view, std::string_view) override {}
  bool should_flush() const override { return false; }
  runtime::Task<Status> flush() override { co_return Status(); }
  uint64_t mark() const override { return 0; }
  bool rewind(uint64_t) override { return true; }
  void copy_out_begin(bool, size_t) override {}
  void copy_out_data(BytesView) override {}
  void copy_out_end() override {}
  runtime::Task<Status> copy_in_begin(bool, size_t) override {
    co_return unimplemented("COPY FROM STDIN without a client");
  }
  runtime::Task<Result<std::optional<BytesView>>> copy_in_read() override {
    co_return std::optional<BytesView>();
  }
  void copy_in_end() override {}
};

}  // namespace quorate::sql
