// CheckedPair: an in-memory file with the latest certificate and private key that matched each other. gRPC's file
// watcher takes whatever it reads, and then fails every handshake, so it watches this file instead of the operator's.
// Thread: any; a thread of its own rereads the files twice a second.
// Errors: InvalidArgument if the first pair is unusable. Later errors leave the previous pair in place.
#pragma once

#include <memory>
#include <string>
#include <thread>

#include "absl/synchronization/notification.h"
#include "shared/base/status.h"

namespace aurora::key_pair {

class CheckedPair {
 public:
  static absl::StatusOr<std::unique_ptr<CheckedPair>> Watch(std::string certificate_file, std::string key_file);
  ~CheckedPair();
  CheckedPair(const CheckedPair&) = delete;
  CheckedPair& operator=(const CheckedPair&) = delete;

  // One PEM file with the key and the certificate chain. Valid while this object lives.
  const std::string& path() const { return path_; }

 private:
  CheckedPair(std::string certificate_file, std::string key_file);
  absl::Status Reread();
  absl::Status Publish(int fd);

  const std::string certificate_file_;
  const std::string key_file_;
  std::string path_;
  std::string published_;  // the content of the file
  int fd_ = -1;
  int version_ = 0;
  absl::Notification stop_;
  std::thread thread_;
};

}  // namespace aurora::key_pair
