// Scans the saved keys at one time, and writes them as a layer.
//
//   tables, cut at borders of ranges ──► a few scans side by side ──► objects, recorded in pieces
//   then the catalog, and the list of all objects
//
// A later run of the job scans only what lies between the recorded pieces.
#pragma once

#include <deque>

#include "backup/context.h"
#include "sql/jobs/job_runner.h"

namespace quorate::backup {

// A piece of the job: all rows of the span are in these objects. Frozen: on disk.
struct ImagePiece {
  uint8_t format = 1;
  KeySpan span;
  std::vector<ObjectRef> objects;
  template <class A>
  void serialize(A& a) {
    a(format, span, objects);
  }
};

// What `done` leaves of `all`, cut at `borders`. Both ascend.
std::deque<KeySpan> spans_to_scan(const KeySpan& all, const std::vector<ImagePiece>& done,
                                  const std::vector<Bytes>& borders);

class ImageWriter {
 public:
  // `layer` lacks only its root. It counts in `progress`, and saves that.
  ImageWriter(const Context& context, const sql::JobRun& run, Folder folder, Layer layer,
              uint64_t bytes_per_second, sql::JobProgress& progress);

  // Once. Gives the layer's root.
  runtime::Task<Result<ObjectRef>> write();

 private:
  runtime::Task<Status> find_work();
  runtime::Task<Status> save_progress();
  runtime::Task<Status> contained(runtime::Task<Status> step);
  runtime::Task<void> report_progress();
  runtime::Task<Status> copy_tables();
  runtime::Task<void> copy_spans(size_t* running, runtime::OneShot<Status>* outcome);
  runtime::Task<Status> copy_piece(KeySpan* rest);
  runtime::Task<Status> record(ImagePiece piece);
  runtime::Task<Status> copy_catalog();
  runtime::Task<Status> read_chunk(KeySpan* rest, range::RowSet* rows);
  runtime::Task<Status> keep_rate(size_t bytes);
  void add_rows(const range::RowSet& rows, DataWriter* writer) const;
  void sort_pieces();

  const Context& context_;
  const sql::JobRun& run_;
  runtime::Executor& executor_;
  const Folder folder_;
  const Layer layer_;
  const uint64_t bytes_per_second_;
  runtime::Instant next_read_;
  sql::JobProgress& progress_;
  std::deque<KeySpan> to_scan_;
  std::vector<ImagePiece> pieces_;
  uint64_t pieces_named_ = 0;
};

}  // namespace quorate::backup
