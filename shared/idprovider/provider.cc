#include "shared/idprovider/provider.h"

#include <utility>

#include "shared/base/status.h"
#include "shared/httpclient/send_to.h"
#include "shared/log/log.h"

namespace aurora::openid {
namespace {

std::chrono::microseconds Span(Duration duration) {
  return std::chrono::microseconds(duration.micros());
}

absl::StatusOr<std::string> GetDocument(const std::string& url, const std::string& ca_file) {
  AURORA_ASSIGN_OR_RETURN(httpclient::Answer answer, httpclient::SendTo(url, "", ca_file));
  return answer.status == 200 ? absl::StatusOr<std::string>(std::move(answer.body))
                              : Unavailable(url + " returned " + std::to_string(answer.status));
}

}  // namespace

Provider::Provider(std::string issuer, std::string ca_file)
    : issuer_(std::move(issuer)), ca_file_(std::move(ca_file)), thread_([this]() noexcept { Run(); }) {}

Provider::~Provider() {
  {
    const std::lock_guard lock(mutex_);
    stop_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void Provider::Run() {
  std::unique_lock lock(mutex_);
  while (!stop_) {
    const bool old = Clock::now() >= read_at_ + Span(keys_ == nullptr ? kKeysPause : kKeysEvery);
    if (wanted_ || old) {
      wanted_ = false;
      read_at_ = Clock::now();
      lock.unlock();
      if (const absl::Status status = Read(); !status.ok()) {
        log::Warn("the OpenID provider's keys cannot be read", {{"issuer", issuer_}, {"error", status}});
      }
      lock.lock();
      tried_ = true;
      continue;
    }
    if (!jobs_.empty()) {
      const Job job = std::move(jobs_.front());
      jobs_.pop_front();
      lock.unlock();
      job(true);
      lock.lock();
      continue;
    }
    changed_.wait_for(lock, Span(kKeysPause));
  }
  // Whoever waits for a job gets an answer.
  const std::deque<Job> rest = std::move(jobs_);
  lock.unlock();
  for (const Job& job : rest) {
    job(false);
  }
}

bool Provider::Post(Job job) {
  {
    const std::lock_guard lock(mutex_);
    if (stop_ || jobs_.size() >= kWaitingMax) {
      return false;
    }
    jobs_.push_back(std::move(job));
  }
  changed_.notify_all();
  return true;
}

absl::Status Provider::Read() {
  AURORA_ASSIGN_OR_RETURN(const std::string document, GetDocument(DiscoveryUrl(issuer_), ca_file_));
  AURORA_ASSIGN_OR_RETURN(Discovery discovery, ParseDiscovery(document, issuer_));
  AURORA_ASSIGN_OR_RETURN(const std::string set, GetDocument(discovery.jwks_uri, ca_file_));
  AURORA_ASSIGN_OR_RETURN(KeySet keys, KeySet::Parse(set));
  discovery_ = std::move(discovery);
  const std::lock_guard lock(mutex_);
  keys_ = std::make_shared<const KeySet>(std::move(keys));
  return absl::OkStatus();
}

absl::StatusOr<Discovery> Provider::Discover() {
  if (!discovery_.has_value()) {
    AURORA_RETURN_IF_ERROR(WithContext("the OpenID provider", Read()));
  }
  return *discovery_;
}

std::shared_ptr<const KeySet> Provider::keys() {
  const std::lock_guard lock(mutex_);
  return keys_;
}

bool Provider::tried() {
  const std::lock_guard lock(mutex_);
  return tried_;
}

bool Provider::Renew() {
  const std::lock_guard lock(mutex_);
  if (Clock::now() < read_at_ + Span(kKeysPause)) {
    return false;
  }
  wanted_ = true;
  changed_.notify_all();
  return true;
}

}  // namespace aurora::openid
