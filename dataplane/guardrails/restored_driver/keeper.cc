#include "dataplane/guardrails/restored_driver/keeper.h"

#include <algorithm>
#include <ctime>
#include <utility>

#include "aurora/v1/restored.pb.h"
#include "shared/base/status.h"
#include "shared/config/stored/write_file.h"
#include "shared/config/toml_file.h"
#include "shared/crypto/random.h"
#include "shared/log/log.h"

namespace aurora::restored {
namespace {

constexpr Duration kRelayTimeout = Duration::Seconds(2);
constexpr Duration kPullEvery = Duration::Seconds(5);
constexpr Duration kSaveEvery = Duration::Seconds(1);
constexpr Duration kCursorLife = Duration::Seconds(600);
// A call must fit the buffer of a socket, and a page a frame between nodes.
constexpr size_t kCallFingerprints = 256;
constexpr size_t kPageFingerprints = 2048;
// Other services share the few calls that a control plane may have under way.
constexpr size_t kAnnouncingMax = 4;
constexpr size_t kWaitingMax = 1024;
constexpr size_t kFileBytesMax = 256 * kTotalMax;

void Encode(const Fingerprint& from, v1::RestoredFingerprint& to) {
  to.set_caller(from.caller);
  to.set_api_key(from.api_key);
  to.set_digest(from.digest);
  to.set_front(from.front);
  to.set_size(from.size);
  to.set_entity(from.entity);
  to.set_used_unix_s(from.used_unix_s);
}

Fingerprints Decode(const google::protobuf::RepeatedPtrField<v1::RestoredFingerprint>& encoded) {
  Fingerprints decoded;
  for (const v1::RestoredFingerprint& one : encoded) {
    decoded.push_back({one.caller(), one.api_key(), one.digest(), static_cast<uint16_t>(one.front()),
                       static_cast<uint16_t>(one.size()), one.entity(), one.used_unix_s()});
  }
  return decoded;
}

std::string EncodePage(const Table::Page& page, uint64_t process) {
  v1::RestoredPage encoded;
  for (const auto& of_caller : page.callers) {
    for (const Fingerprint& one : *of_caller) {
      Encode(one, *encoded.add_fingerprints());
    }
  }
  encoded.mutable_cursor()->set_process(process);
  encoded.mutable_cursor()->set_seq(page.seq);
  encoded.set_more(page.more);
  return encoded.SerializeAsString();
}

v1::RestoredResponses ResponsesOf(const channel::Result& result) {
  v1::RestoredResponses responses;
  if (!result.ok() || !responses.ParseFromString(*result)) {
    responses.Clear();
    responses.set_timed_out(absl::IsDeadlineExceeded(result.status()));
  }
  return responses;
}

}  // namespace

Keeper::Keeper(const config::Config& config, uv::Loop& loop)
    : path_(config.storage.state_dir + "/restored.fingerprints"),
      clustered_(config.cluster.enabled),
      process_(crypto::RandomU64()),
      loop_(loop),
      control_plane_(loop, {config.storage.runtime_dir, channel::Service::kRestored, kRelayTimeout}),
      mailbox_(loop, kWaitingMax) {
  mailbox_.Unref();
  if (!config::Exists(path_)) {
    return;
  }

  const absl::StatusOr<std::string> bytes = config::ReadFile(path_, kFileBytesMax);
  v1::RestoredPage saved;
  if (!bytes.ok() || !saved.ParseFromString(*bytes)) {
    log::Warn("the fingerprints of restored secrets cannot be read; this node starts without them", {{"path", path_}});
    return;
  }
  Merge(Decode(saved.fingerprints()));
  dirty_ = std::cmp_not_equal(table_.size(), saved.fingerprints_size());
}

Keeper::~Keeper() {
  writer_.reset();
  if (dirty_) {
    Save();
  }
}

std::shared_ptr<const Fingerprints> Keeper::Find(uint64_t caller) const {
  const std::lock_guard lock(mutex_);
  return table_.Find(caller);
}

Table::Page Keeper::ChangesAfter(uint64_t seq, size_t enough) const {
  const std::lock_guard lock(mutex_);
  return table_.ChangesAfter(seq, enough);
}

void Keeper::Merge(const Fingerprints& fingerprints) {
  const std::lock_guard lock(mutex_);
  const uint64_t before = table_.seq();
  table_.Merge(fingerprints, std::time(nullptr));
  if (table_.seq() != before) {
    empty_ = false;
    dirty_ = true;
  }
}

void Keeper::Add(const Fingerprints& fingerprints) {
  Merge(fingerprints);

  const std::lock_guard lock(mutex_);
  if (clustered_ && unsent_.size() < kTotalMax / 8) {
    unsent_.insert(unsent_.end(), fingerprints.begin(), fingerprints.end());
  }
}

// What is dropped here travels with the next pull, and its request waits no longer than its own timeout.
void Keeper::Announce(Fingerprints fingerprints, Done done) {
  (void)mailbox_.Post([this, one = Announcement{std::move(fingerprints), std::move(done)}]() mutable {
    if (announcements_.size() < kWaitingMax) {
      announcements_.push_back(std::move(one));
      SendAnnouncements();
    }
  });
}

void Keeper::SendAnnouncements() {
  if (announcements_.empty() || announcing_ == kAnnouncingMax) {
    return;
  }

  v1::RestoredCall call;
  std::vector<Done> waiting;
  while (!announcements_.empty() && std::cmp_less(call.fingerprints_size(), kCallFingerprints)) {
    for (const Fingerprint& one : announcements_.front().fingerprints) {
      Encode(one, *call.add_fingerprints());
    }
    waiting.push_back(std::move(announcements_.front().done));
    announcements_.pop_front();
  }

  ++announcing_;
  control_plane_.Call(call.SerializeAsString(), [this, waiting = std::move(waiting)](const channel::Result& result) {
    const bool in_time = !ResponsesOf(result).timed_out();
    for (const Done& done : waiting) {
      done(in_time);
    }
    --announcing_;
    SendAnnouncements();
  });
}

channel::Result Keeper::Serve(const std::string& request) {
  v1::RestoredCall call;
  if (!call.ParseFromString(request)) {
    return InvalidArgument("the fingerprints cannot be read");
  }
  Merge(Decode(call.fingerprints()));
  if (!call.pulls()) {
    return std::string();
  }

  uint64_t seq = 0;
  for (const v1::RestoredCursor& cursor : call.cursors()) {
    seq = cursor.process() == process_ ? cursor.seq() : seq;
  }
  return EncodePage(ChangesAfter(seq, kPageFingerprints), process_);
}

// No node pulls from a leaf, so the call also carries what this node has added.
void Keeper::Pull() {
  v1::RestoredCall call;
  call.set_pulls(true);
  for (const auto& [process, cursor] : cursors_) {
    v1::RestoredCursor& encoded = *call.add_cursors();
    encoded.set_process(process);
    encoded.set_seq(cursor.seq);
  }

  size_t sent = 0;
  for (const std::lock_guard lock(mutex_); sent < std::min(unsent_.size(), kCallFingerprints); ++sent) {
    Encode(unsent_[sent], *call.add_fingerprints());
  }

  pull_due_ = Instant::Never();
  control_plane_.Call(call.SerializeAsString(), std::bind_front(&Keeper::OnPulled, this, sent));
}

void Keeper::OnPulled(size_t sent, const channel::Result& result) {
  const Instant now = uv::Loop::Now();
  const v1::RestoredResponses responses = ResponsesOf(result);
  if (responses.pages().empty()) {
    // A node that has just started, or was cut off, gets requests as soon as it reaches the others.
    constexpr int kQuickPulls = 300;
    failed_pulls_ = std::min(failed_pulls_ + 1, kQuickPulls);
    pull_due_ = now + (failed_pulls_ < kQuickPulls ? Duration::Millis(100) : Duration::Seconds(1));
    return;
  }

  bool more = sent == kCallFingerprints;
  for (const std::string& bytes : responses.pages()) {
    if (v1::RestoredPage page; page.ParseFromString(bytes)) {
      Merge(Decode(page.fingerprints()));
      cursors_[page.cursor().process()] = {page.cursor().seq(), now};
      more = more || page.more();
    }
  }
  std::erase_if(cursors_, [now](const auto& cursor) { return now - cursor.second.heard > kCursorLife; });
  failed_pulls_ = 0;
  pull_due_ = more ? now : now + kPullEvery;

  const std::lock_guard lock(mutex_);
  unsent_.erase(unsent_.begin(), unsent_.begin() + static_cast<ptrdiff_t>(sent));
}

void Keeper::Save() {
  dirty_ = false;
  const absl::Status status = config::ReplaceFile(path_, EncodePage(ChangesAfter(0, SIZE_MAX), process_));
  const bool failed_before = std::exchange(save_fails_, !status.ok());
  if (status.ok()) {
    return;
  }

  dirty_ = true;
  if (!failed_before) {
    log::Warn("the fingerprints of restored secrets cannot be saved; they stay in memory", {{"error", status}});
  }
}

void Keeper::Tick(bool in_use) {
  const Instant now = uv::Loop::Now();
  if (clustered_ && in_use && now >= pull_due_) {
    Pull();
  }

  if (now >= expiry_due_) {
    expiry_due_ = now + Duration::Seconds(kRenewAfterS);
    const std::lock_guard lock(mutex_);
    const size_t before = table_.size();
    table_.Expire(std::time(nullptr));
    empty_ = table_.size() == 0;
    if (table_.size() != before) {
      dirty_ = true;
    }
  }

  if (dirty_ && now >= save_due_) {
    save_due_ = Instant::Never();
    uv::SideThread& writer = writer_.has_value() ? *writer_ : writer_.emplace(loop_);
    // The whole file is written, so a large one is written less often.
    writer.Run([this] { Save(); },
               [this, now] { save_due_ = now + std::max(kSaveEvery, (uv::Loop::Now() - now) * 20); });
  }
}

}  // namespace aurora::restored
