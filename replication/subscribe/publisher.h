// A replication connection to a publisher, and what a subscriber asks over it.
//
// Every error of the publisher is kUnavailable, since it may be mended there.
#pragma once

#include "pgwire/client/client.h"
#include "replication/lsn.h"
#include "replication/subscribe/context.h"
#include "sql/context/publishers.h"

namespace quorate::replication {

std::string qualified_name(const sql::PublishedName& name);

class Publisher {
 public:
  Publisher(const SubscriberContext& context, sql::PublisherRequest about,
            runtime::CancelToken cancel)
      : context_(context), about_(std::move(about)), cancel_(std::move(cancel)) {}

  // Connects if the request needs it.
  runtime::Task<Result<sql::PublisherAnswer>> answer();

  // Rows come in that encoding.
  runtime::Task<Status> connect(const char* encoding = "UTF8");
  pgwire::Client& client() { return client_; }

  struct Copy {
    std::string slot;
    Lsn snapshot = 0;     // it has the transactions that commit below this
    std::string columns;  // quoted, with commas
  };
  // Afterwards client() gives the table's published rows as text.
  runtime::Task<Result<Copy>> begin_copy(sql::PublishedName table);
  runtime::Task<Status> end_copy(const Copy* copy);

  // How far the log is flushed. Fails, and not with kUnavailable, if it ends before `applied`.
  runtime::Task<Result<Lsn>> log_end(Lsn applied);
  // 0 if there is no such slot.
  runtime::Task<Result<Lsn>> slot_position();
  runtime::Task<Status> begin_stream(Lsn position, bool binary);

 private:
  using Rows = std::vector<std::vector<std::string>>;  // NULL is empty
  runtime::Task<Result<Rows>> query(std::string text, size_t columns = 0);
  std::string publication_test() const;
  runtime::Task<Status> list_tables(sql::PublisherAnswer* out);
  runtime::Task<Status> read_sequences(sql::PublisherAnswer* out);
  runtime::Task<Result<std::string>> published_columns(sql::PublishedName table);
  runtime::Task<Result<std::string>> published_rows(sql::PublishedName table);
  runtime::Task<Status> lock_unless_rewritten(sql::PublishedName table, std::string rows);
  std::string about_table(std::string_view what, const sql::PublishedName& table) const;

  const SubscriberContext& context_;
  const sql::PublisherRequest about_;
  const runtime::CancelToken cancel_;
  pgwire::Client client_{context_.env};
};

}  // namespace quorate::replication
