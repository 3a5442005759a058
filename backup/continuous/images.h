// The images of a continuous backup. Destination::next_image is the one that is being taken.
//
// One that begins an interval is taken under the job's protection, before any log. The daily one has
// a protection of its own, and is taken beside the logs.
#pragma once

#include "backup/continuous/chore.h"
#include "backup/job_folder.h"

namespace quorate::backup {

class Images {
 public:
  // A scan saves `progress` as it goes.
  Images(JobFolder& job, sql::JobProgress& progress)
      : job_(job),
        next_(job.destination.next_image),
        progress_(progress),
        choosing_(job.context.env),
        scanning_(job.context.env) {}

  // Gives up an unfinished image, and plans one that begins an interval.
  runtime::Task<Status> start_over();
  // Takes that, and adds it to the job's manifest. 72000: start over.
  runtime::Task<Status> take_first();

  // Starts the daily image, or one above `damage`, if that is due. Gives the error of its scan.
  runtime::Task<Status> tend(Timestamp damage);
  // Adds it to the job's manifest, if it is finished and the logs have reached it.
  bool apply(Timestamp logged);

  bool scans() const { return scanning_.busy(); }
  // For Leftovers::objects: what interrupted scans have left in the images that were added.
  std::vector<std::string> take_strays() { return std::exchange(strays_, {}); }
  // A step: removes the pieces and the protection of an image that was added or is given up.
  runtime::Task<Status> clear_rows(txn::Transaction* txn);

 private:
  struct Scanned {
    Layer layer;
    std::vector<std::string> strays;
  };
  std::string protection(bool begins_interval) const;
  runtime::Task<Result<Timestamp>> choose_base();
  runtime::Task<Status> plan(NextImage image, Timestamp base);
  runtime::Task<Status> write_plan(Timestamp base, txn::Transaction* txn);
  runtime::Task<Result<Scanned>> scan();
  void add(Scanned scanned);

  JobFolder& job_;
  NextImage& next_;
  sql::JobProgress& progress_;
  std::vector<std::string> strays_;
  std::optional<Scanned> scanned_;
  Chore<Result<Timestamp>> choosing_;
  Chore<Result<Scanned>> scanning_;
};

}  // namespace quorate::backup
