// A small S3 in memory, on a simulated host of its own, so it outlives any cluster. It has one
// bucket, and checks signatures, hashes, checksums and dates.
#pragma once

#include <map>

#include "objects/stores.h"
#include "runtime/sim/sim_env.h"

namespace quorate::objects {

// Chances are for each request.
struct S3Faults {
  double busy = 0;         // 503, 500, 429 or 409, and nothing happens
  double lost_answer = 0;  // it happens, and the connection ends
  double late_write = 0;  // the connection ends, and the PUT or DELETE happens up to late_max later
  double cut_body = 0;    // the connection ends within the answer
  double silence = 0;     // no answer, and the connection stays
  double short_page = 0;  // a page of a list has 0 to 2 entries
  double flipped_byte = 0;  // in the answer to a GET of an object; the driver cannot tell
  runtime::Duration late_max = std::chrono::minutes(3);
  bool outage = false;              // every connection ends unanswered
  bool full = false;                // a PUT gets 507
  bool ignores_conditions = false;  // a PUT overwrites, as in older servers

  // All that retries hide, each with this chance. Silence costs a timeout, and is ten times rarer.
  static S3Faults passing(double chance) {
    return {chance, chance, chance, chance, chance / 10, chance};
  }
};

class S3Server {
 public:
  static constexpr char kHost[] = "s3";
  static constexpr char kBucket[] = "bucket";
  // For a client of this server. Every simulated SQL node has these.
  static StoresOptions client_options();

  explicit S3Server(runtime::SimWorld& world);
  ~S3Server();

  S3Faults faults;
  // By key: s3://bucket/a/b is "a/b". Change or erase one to damage it.
  std::map<std::string, Bytes> objects;
  uint64_t connections = 0, requests = 0;

 private:
  class Host;
  std::unique_ptr<Host> host_;
};

}  // namespace quorate::objects
