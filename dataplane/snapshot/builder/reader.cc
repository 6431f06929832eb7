#include "dataplane/snapshot/builder/reader.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <condition_variable>
#include <ctime>
#include <mutex>
#include <optional>
#include <thread>

#include <sys/stat.h>

#include "dataplane/snapshot/builder/held_revocations.h"
#include "dataplane/snapshot/builder/policy_db.h"
#include "dataplane/snapshot/builder/resolved.h"
#include "shared/base/status.h"
#include "shared/schema/aurora_db.h"
#include "shared/sqlite/database.h"
#include "shared/time_zone/time_zone.h"

namespace aurora::snapshot {
namespace {

std::string Hex(uint64_t v) {
  char text[16];
  const auto end = std::to_chars(text, text + sizeof text, v, 16).ptr;
  return {text, end};
}

// Changes when another program overwrites the file or removes its journal, which PRAGMA data_version does not show. A
// checkpoint changes it too.
struct Stamp {
  int64_t modified_ns = 0;
  uint64_t journal = 0;  // inode of the -wal file; 0 = there is none
  bool operator==(const Stamp&) const = default;

  static Stamp Of(const std::string& path) {
    Stamp stamp;
    struct stat s {};
    if (::stat(path.c_str(), &s) == 0) {
      stamp.modified_ns = int64_t{s.st_mtim.tv_sec} * 1'000'000'000 + s.st_mtim.tv_nsec;
    }
    if (::stat((path + "-wal").c_str(), &s) == 0) {
      stamp.journal = s.st_ino;
    }
    return stamp;
  }
};

// Returns when the time may next change the policy. Credits end with periods, and in every zone those end at a quarter
// of an hour.
Duration UntilTimeMatters(int64_t import_ends_s) {
  constexpr Duration kCoarseClockLag = Duration::Millis(15);  // of std::time
  const int64_t now_us =
      std::chrono::system_clock::now().time_since_epoch() / std::chrono::microseconds(1) - kCoarseClockLag.micros();
  const int64_t now_s = now_us / 1'000'000;
  const int64_t period_ends_s = (now_s / tz::kOffsetStepS + 1) * tz::kOffsetStepS;
  return Duration::Micros(std::clamp(import_ends_s, now_s + 1, period_ends_s) * 1'000'000 - now_us);
}

FileState StateOf(const absl::Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kNotFound:
    case absl::StatusCode::kUnavailable:
      return FileState::kMissing;
    case absl::StatusCode::kFailedPrecondition:
      return FileState::kSchema;
    default:
      return FileState::kCorrupt;
  }
}

}  // namespace

std::string_view ToString(FileState state) {
  switch (state) {
    case FileState::kOpening:
      return "opening";
    case FileState::kOk:
      return "ok";
    case FileState::kMissing:
      return "missing";
    case FileState::kCorrupt:
      return "corrupt";
    case FileState::kReplaced:
      return "replaced";
    case FileState::kSchema:
      return "schema";
  }
  return "unknown";
}

class Reader::Thread {
 public:
  explicit Thread(ReaderOptions options)
      : options_(std::move(options)),
        builder_(options_.environment, options_.encryption_key, options_.stored_public_only, options_.placer,
                 options_.region) {
    builder_.SetJwtKeys(options_.jwt_keys);
    builder_.SetHosting(options_.hosting);
    thread_ = std::thread([this] { Run(); });
  }

  ~Thread() {
    {
      const std::lock_guard lock(mu_);
      stop_ = true;
    }
    wake_.notify_all();
    thread_.join();
  }

  void Look() {
    {
      const std::lock_guard lock(mu_);
      look_ = true;
    }
    wake_.notify_all();
  }

  void Change(std::function<void(Builder&)> change) {
    const std::lock_guard lock(mu_);
    changes_.push_back(std::move(change));
    wake_.notify_all();
  }

  // A change of the held revocations. Without a call, all of them are released.
  struct Hold {
    std::optional<v1::HoldRevocations> call;
    std::function<void(bool enforced)> done;
  };

  void Add(Hold hold) {
    const std::lock_guard lock(mu_);
    holds_.push_back(std::move(hold));
    wake_.notify_all();
  }

  void Retire(std::shared_ptr<const model::Snapshot> snapshot) {
    const std::lock_guard lock(mu_);
    retired_.push_back(std::move(snapshot));
    wake_.notify_all();
  }

  ReaderState state() const {
    const std::lock_guard lock(mu_);
    return state_;
  }

 private:
  void Run() {
    while (true) {
      Step();
      std::vector<std::shared_ptr<const model::Snapshot>> retired;  // freed outside the lock
      std::unique_lock lock(mu_);
      const Duration pause = announced_ && file_ != nullptr ? options_.announced_poll_every : options_.poll_every;
      const Duration wait = std::min(pause, UntilTimeMatters(builder_.import_ends_s()));
      wake_.wait_for(lock, std::chrono::microseconds(wait.micros()),
                     [&] { return stop_ || look_ || !changes_.empty() || !holds_.empty() || !retired_.empty(); });
      called_ = std::exchange(look_, false);
      announced_ = announced_ || called_;
      unwatched_ = unwatched_ + pause;
      if (stop_) {
        return;
      }
      retired.swap(retired_);
    }
  }

  void Step() {
    bool publish = TakeChanges();
    publish |= builder_.SetTime(std::time(nullptr));
    ++polls_;
    if (file_ == nullptr) {
      // Opening costs more than a poll, so it is tried at the first poll and then at every tenth.
      if (polls_ == 1 || polls_ % 10 == 0) {
        publish |= TryOpen();
      }
    } else {
      const bool changed = Poll();
      announced_ = announced_ && (called_ || !changed);
      publish |= changed;
      if (file_ != nullptr) {  // the poll may have closed the file
        Watch();
      }
    }

    const std::vector<Hold> holds = TakeHolds();
    for (const Hold& hold : holds) {
      publish |= Reload(hold.call.has_value() ? held_.Update(*hold.call) : held_.Clear());
    }

    // Nothing is published before a file was loaded, because without keys no request could be served.
    if (publish && loaded_) {
      options_.publish(builder_.Build(seq_, Hex(seq_), epoch_));
      NoteProblems();
    }
    for (const Hold& hold : holds) {
      hold.done(/*enforced=*/file_ != nullptr);
    }
  }

  std::vector<Hold> TakeHolds() {
    const std::lock_guard lock(mu_);
    return std::exchange(holds_, {});
  }

  // Returns true if the snapshot may have changed. After an error the file is closed, so that TryOpen loads all rows.
  bool Reload(const std::vector<HeldRevocations::RowName>& rows) {
    if (file_ == nullptr) {
      return false;
    }
    for (const auto& [kind, id] : rows) {
      if (const absl::Status status = file_->LoadRow(kind, id, held_, builder_); !status.ok()) {
        Lose(status);
        file_ = nullptr;
        break;
      }
    }
    return !rows.empty();
  }

  bool TakeChanges() {
    std::vector<std::function<void(Builder&)>> taken;
    {
      const std::lock_guard lock(mu_);
      taken.swap(changes_);
    }
    for (const auto& change : taken) {
      change(builder_);
    }
    return !taken.empty();
  }

  bool TryOpen() {
    auto file = PolicyDb::Open(options_.path);
    const absl::StatusOr<bool> loaded = file.ok() ? Load(**file) : file.status();
    if (!loaded.ok()) {
      SetState(StateOf(loaded.status()), std::string(Std(loaded.status().message())));
      return false;
    }
    if (!*loaded) {
      return false;
    }
    file_ = *std::move(file);
    stamp_ = Stamp::Of(options_.path);
    SetState(FileState::kOk, "");
    return true;
  }

  // Loads everything in one read transaction. False = this file must not replace the present policy.
  absl::StatusOr<bool> Load(PolicyDb& file) {
    AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::BeginRead(file.db()));
    AURORA_ASSIGN_OR_RETURN(data_version_, file.db().DataVersion());
    AURORA_ASSIGN_OR_RETURN(std::string uid, file.NodeUid());
    AURORA_ASSIGN_OR_RETURN(schema::Position head, schema::HeadPosition(file.db()));
    if (uid.empty()) {
      return Unavailable(
          "aurora.db has no node identity yet; waiting for the control plane to finish its start");
    }
    if (loaded_ && !Continues(uid, head)) {
      return false;
    }
    // Reads everything before applying it. If the file is damaged in the middle, half a policy must not remain.
    AURORA_ASSIGN_OR_RETURN(Resolved all, file.LoadAll());
    AURORA_RETURN_IF_ERROR(std::move(tx).Commit());
    if (options_.placer != nullptr) {
      options_.placer->Begin(uid);
    }
    builder_.Clear();
    builder_.Reserve(all.size());
    held_.ApplyAlone(builder_);
    all.ForEach([&](std::string_view kind, std::string_view id, std::string_view spec) {
      held_.Apply(kind, id, spec, builder_);
    });
    uid_ = uid;
    seq_ = head.seq;
    epoch_ = head.epoch;
    loaded_ = true;
    return true;
  }

  // False, with the state set, if the file does not continue the history from which our policy came.
  bool Continues(const std::string& uid, const schema::Position& head) {
    if (uid == uid_ && head.seq >= seq_) {
      return true;
    }
    SetState(FileState::kReplaced,
             uid != uid_ ? "aurora.db belongs to another node; serving the policy loaded before. "
                           "Restart the data plane to accept it"
                         : "aurora.db is older than the policy in effect; serving the policy loaded before. Restart "
                           "the data plane to accept it");
    return false;
  }

  bool Poll() {
    auto version = file_->db().DataVersion();
    if (!version.ok()) {
      return Lose(version.status());
    }
    if (*version == data_version_) {
      return false;
    }
    bool changed = false;
    while (true) {
      auto more = LoadDelta(&changed);
      if (!more.ok()) {
        return Lose(more.status()) || changed;
      }
      if (file_ == nullptr) {
        return changed;
      }
      if (!*more) {
        break;
      }
    }
    data_version_ = *version;
    return changed;
  }

  absl::StatusOr<bool> LoadDelta(bool* changed) {
    AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::BeginRead(file_->db()));
    uint64_t seq = seq_;
    // A restarted control plane begins a new epoch, possibly without any change of policy.
    AURORA_ASSIGN_OR_RETURN(schema::Position head, schema::HeadPosition(file_->db()));
    AURORA_ASSIGN_OR_RETURN(std::string uid, file_->NodeUid());
    if (!Continues(uid, head)) {
      AURORA_RETURN_IF_ERROR(std::move(tx).Commit());
      file_ = nullptr;
      return false;
    }
    AURORA_ASSIGN_OR_RETURN(bool more, file_->LoadChanges(&seq, held_, builder_));
    AURORA_RETURN_IF_ERROR(std::move(tx).Commit());
    *changed |= seq != seq_ || head.epoch != epoch_;
    seq_ = seq;
    epoch_ = head.epoch;
    return more;
  }

  void Watch() {
    if (unwatched_ < options_.watch_every) {
      return;
    }
    unwatched_ = Duration();
    const absl::Status in_place = file_->db().CheckInPlace();
    if (!in_place.ok()) {
      file_ = nullptr;
      const absl::Status there = sqlite::FileIdentity::OfPath(options_.path).status();
      // A missing file gets the state that TryOpen will find, so that it is reported once.
      there.ok() ? SetState(FileState::kReplaced, std::string(Std(in_place.message()))) : (void)Lose(there);
    } else if (const Stamp now = Stamp::Of(options_.path); now != stamp_) {
      Recheck(now);
    }
  }

  // Opens the file again, because our open handle may still see old pages.
  void Recheck(const Stamp& now) {
    auto fresh = PolicyDb::Open(options_.path);
    if (!fresh.ok()) {
      Lose(fresh.status());
      return;
    }
    auto uid = (*fresh)->NodeUid();
    auto head = schema::HeadPosition((*fresh)->db());
    if (!uid.ok() || !head.ok()) {
      Lose(uid.ok() ? head.status() : uid.status());
    } else if (!Continues(*uid, *head) || now.journal != stamp_.journal) {
      file_ = nullptr;  // TryOpen loads everything again, or reports why it cannot
    } else {
      stamp_ = now;
    }
  }

  bool Lose(const absl::Status& status) {
    if (absl::IsUnavailable(status)) {
      announced_ = false;  // The file is busy, so the next poll must come soon.
    } else {
      file_ = nullptr;
      SetState(StateOf(status), std::string(Std(status.message())));
    }
    return false;
  }

  void NoteProblems() {
    ReaderState next = state();
    next.problems.assign(builder_.problems().begin(), builder_.problems().end());
    next.decrypt_errors = builder_.decrypt_errors();
    next.sealed_with_other = builder_.sealed_with_other();
    Announce(std::move(next));
  }

  void SetState(FileState file, std::string detail) {
    ReaderState next = state();
    next.file = file;
    next.detail = std::move(detail);
    Announce(std::move(next));
  }

  void Announce(ReaderState next) {
    {
      const std::lock_guard lock(mu_);
      if (next.file == state_.file && next.detail == state_.detail &&
          next.problems == state_.problems && next.decrypt_errors == state_.decrypt_errors &&
          next.sealed_with_other == state_.sealed_with_other) {
        return;
      }
      state_ = next;
    }
    if (options_.on_state) {
      options_.on_state(next);
    }
  }

  const ReaderOptions options_;

  // Used on the thread only.
  Builder builder_;
  HeldRevocations held_;
  std::unique_ptr<PolicyDb> file_;
  int64_t data_version_ = 0;
  uint64_t seq_ = 0;
  uint64_t epoch_ = 0;
  uint64_t polls_ = 0;
  Duration unwatched_;      // at most this much time has passed since Watch has looked
  bool called_ = false;     // Look has caused this step
  bool announced_ = false;  // no poll has found a change since the latest Look
  std::string uid_;
  Stamp stamp_;
  bool loaded_ = false;

  mutable std::mutex mu_;
  std::condition_variable wake_;
  bool stop_ = false;                                                             // guarded by mu_
  bool look_ = false;                                                             // guarded by mu_
  ReaderState state_;                                                             // guarded by mu_
  std::vector<std::function<void(Builder&)>> changes_;           // of what no file holds; guarded by mu_
  std::vector<std::shared_ptr<const model::Snapshot>> retired_;  // guarded by mu_
  std::vector<Hold> holds_;                                      // guarded by mu_
  std::thread thread_;
};

Reader::Reader(ReaderOptions options) : thread_(std::make_unique<Thread>(std::move(options))) {}
Reader::~Reader() = default;

void Reader::Look() {
  thread_->Look();
}
void Reader::SetDiscovered(std::string provider, std::vector<DiscoveredModel> models) {
  thread_->Change([provider = std::move(provider), models = std::move(models)](Builder& builder) {
    builder.SetDiscovered(provider, models);
  });
}
void Reader::SetHosting(HostingFindings findings) {
  thread_->Change([findings = std::move(findings)](Builder& builder) { builder.SetHosting(findings); });
}
void Reader::SetToken(std::string account, std::string token) {
  thread_->Change([account = std::move(account), token = std::move(token)](Builder& b) { b.SetToken(account, token); });
}
void Reader::SetApiKey(std::string provider, crypto::Secret key) {
  thread_->Change([provider = std::move(provider), key = std::move(key)](Builder& b) { b.SetApiKey(provider, key); });
}
void Reader::HoldRevocations(const v1::HoldRevocations& call, std::function<void(bool enforced)> done) {
  thread_->Add({call, std::move(done)});
}
void Reader::ReleaseRevocations() {
  thread_->Add({std::nullopt, [](bool) {}});
}
void Reader::Retire(std::shared_ptr<const model::Snapshot> snapshot) {
  thread_->Retire(std::move(snapshot));
}
ReaderState Reader::state() const {
  return thread_->state();
}

}  // namespace aurora::snapshot
