#include "controlplane/key_pair/checked_pair.h"

#include <array>
#include <cerrno>
#include <string_view>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "absl/cleanup/cleanup.h"
#include "shared/config/toml_file.h"
#include "shared/tls/context.h"

namespace aurora::key_pair {
namespace {

constexpr absl::Duration kRereadAfter = absl::Milliseconds(500);
constexpr size_t kFileMaxBytes = size_t{1} << 20;

std::string PathOf(int fd) {
  return "/proc/self/fd/" + std::to_string(fd);
}

absl::Status SystemError() {
  return Unavailable("cannot copy the key pair: " + std::generic_category().message(errno));
}

// A key file may also contain certificates, which must not become part of the chain.
std::string KeyBlock(const std::string& pem) {
  constexpr std::string_view kLabelEnd = "PRIVATE KEY-----";
  const size_t first = pem.find(kLabelEnd);
  const size_t begin = pem.rfind("-----BEGIN ", first);
  const size_t last = first == std::string::npos ? first : pem.find(kLabelEnd, first + 1);
  if (begin == std::string::npos || last == std::string::npos) {
    return "";
  }
  return pem.substr(begin, last + kLabelEnd.size() - begin) + "\n";
}

std::string_view WithoutBom(std::string_view text) {
  return text.starts_with("\xEF\xBB\xBF") ? text.substr(3) : text;
}

}  // namespace

absl::StatusOr<std::unique_ptr<CheckedPair>> CheckedPair::Watch(std::string certificate_file, std::string key_file) {
  // The operator's files are checked first, so that the error names them.
  AURORA_RETURN_IF_ERROR(tls::ServerContext::Load({certificate_file, key_file}).status());
  std::unique_ptr<CheckedPair> pair(new CheckedPair(std::move(certificate_file), std::move(key_file)));
  AURORA_RETURN_IF_ERROR(pair->Reread());
  pair->thread_ = std::thread([self = pair.get()]() noexcept {
    while (!self->stop_.WaitForNotificationWithTimeout(kRereadAfter)) {
      self->Reread().IgnoreError();  // the HTTP listeners of the same files log the error
    }
  });
  return pair;
}

CheckedPair::CheckedPair(std::string certificate_file, std::string key_file)
    : certificate_file_(std::move(certificate_file)), key_file_(std::move(key_file)) {}

CheckedPair::~CheckedPair() {
  stop_.Notify();
  if (thread_.joinable()) {
    thread_.join();
  }
  if (fd_ >= 0) {
    ::close(fd_);
  }
}

absl::Status CheckedPair::Reread() {
  AURORA_ASSIGN_OR_RETURN(const std::string key, config::ReadFile(key_file_, kFileMaxBytes));
  AURORA_ASSIGN_OR_RETURN(const std::string chain, config::ReadFile(certificate_file_, kFileMaxBytes));
  std::string pem = KeyBlock(key).append(WithoutBom(chain));
  if (fd_ >= 0 && pem == published_) {
    return absl::OkStatus();
  }
  const int fd = ::memfd_create("key-pair", MFD_CLOEXEC);
  if (fd < 0) {
    return SystemError();
  }
  const absl::Cleanup close_fd = [fd] { ::close(fd); };
  if (::write(fd, pem.data(), pem.size()) != static_cast<ssize_t>(pem.size())) {
    return SystemError();
  }
  AURORA_RETURN_IF_ERROR(tls::ServerContext::Load({PathOf(fd), PathOf(fd)}).status());
  AURORA_RETURN_IF_ERROR(Publish(fd));
  published_ = std::move(pem);
  return absl::OkStatus();
}

// gRPC reads the path twice, for the key and for the chain, and starts again if the modification time has changed
// meanwhile. It compares whole seconds, so each version gets a second of its own.
absl::Status CheckedPair::Publish(int fd) {
  const timespec time{++version_, 0};
  const std::array<timespec, 2> times{time, time};
  if (::futimens(fd, times.data()) != 0) {
    return SystemError();
  }
  if (fd_ >= 0) {
    return ::dup3(fd, fd_, O_CLOEXEC) < 0 ? SystemError() : absl::OkStatus();
  }
  fd_ = ::fcntl(fd, F_DUPFD_CLOEXEC, 0);
  path_ = PathOf(fd_);
  return fd_ < 0 ? SystemError() : absl::OkStatus();
}

}  // namespace aurora::key_pair
