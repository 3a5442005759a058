#include "sim/bucket.h"

#include <fmt/format.h>

namespace quorate::sim {

std::string Bucket::url(std::string_view folder) {
  return fmt::format("s3://{}/{}", objects::S3Server::kBucket, folder);
}

void Bucket::start() {
  objects::S3Faults& faults = server_.faults;
  faults = objects::S3Faults::passing(random_.chance(0.4) ? 0 : 0.05 * random_.uniform());
  faults.late_max = std::chrono::seconds(20);
  faults.outage = random_.chance(0.12);
  faults.full = random_.chance(0.04);
  world_.line(fmt::format("bucket: faults {:.3f}{}{}", faults.busy, faults.outage ? ", outage" : "",
                          faults.full ? ", full" : ""));
  next_change_ =
      world_.after(std::chrono::milliseconds(random_.between(100, 4'000)), [this] { start(); });
}

void Bucket::heal() {
  world_.cancel(next_change_);
  server_.faults = {};
}

void Bucket::close() {
  heal();
  server_.faults.outage = true;
}

std::vector<std::string> Bucket::names(const std::string& folder) const {
  std::vector<std::string> out;
  for (const auto& [name, bytes] : server_.objects)
    if (name.starts_with(folder + "/")) out.push_back(name);
  return out;
}

void Bucket::copy(const std::string& folder, const std::string& to) {
  for (const std::string& name : names(to)) server_.objects.erase(name);
  for (const std::string& name : names(folder))
    server_.objects[to + name.substr(folder.size())] = server_.objects.at(name);
}

void Bucket::damage(const std::string& name, Damage how) {
  static constexpr const char* kWords[] = {"removed", "flipped", "cut", "swapped"};
  repair();
  world_.line(fmt::format("bucket: {} is {}", name, kWords[static_cast<size_t>(how)]));
  auto object = server_.objects.find(name);
  CHECK(object != server_.objects.end());
  Bytes& bytes = object->second;
  damaged_ = name;
  sound_ = bytes;
  // The mark of a finished backup is empty, and is only ever removed.
  const size_t at = random_.below(std::max<size_t>(bytes.size(), 1));
  switch (how) {
    case Damage::kRemoved:
      server_.objects.erase(object);
      break;
    case Damage::kFlipped:
      bytes[at] = static_cast<char>(bytes[at] ^ (1 << random_.below(8)));
      break;
    case Damage::kCut:
      bytes.resize(at);
      break;
    case Damage::kSwapped:
      // Its neighbor is most like it.
      while (bytes == sound_) {
        if (++object == server_.objects.end()) object = server_.objects.begin();
        bytes = object->second;
      }
      break;
  }
}

void Bucket::repair() {
  if (!damaged_.empty()) server_.objects[std::exchange(damaged_, {})] = sound_;
}

}  // namespace quorate::sim
