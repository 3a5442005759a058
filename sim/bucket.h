// The object store of a run, and what goes wrong with it. It outlives the clusters.
#pragma once

#include "objects/sim/s3_server.h"

namespace quorate::sim {

class Bucket {
 public:
  enum class Damage : uint8_t { kRemoved, kFlipped, kCut, kSwapped };

  Bucket(runtime::SimWorld& world, runtime::Random random)
      : world_(world), random_(random), server_(world) {}
  static std::string url(std::string_view folder);

  // Requests fail now and then, and at times all do, until heal(). Late writes still arrive then.
  void start();
  void heal();
  // No request is answered, until one of those.
  void close();

  size_t size() const { return server_.objects.size(); }
  // The names of all objects in or below `folder`.
  std::vector<std::string> names(const std::string& folder) const;
  // `to` then holds nothing else.
  void copy(const std::string& folder, const std::string& to);
  // One object at a time: any earlier damage is repaired.
  void damage(const std::string& name, Damage how);
  void repair();
  // The damage stays, and is forgotten.
  void give_up() { damaged_.clear(); }
  // Empty: none.
  const std::string& damaged() const { return damaged_; }

 private:
  runtime::SimWorld& world_;
  runtime::Random random_;
  objects::S3Server server_;
  runtime::SimEventId next_change_ = 0;
  std::string damaged_;
  Bytes sound_;  // what it held
};

}  // namespace quorate::sim
