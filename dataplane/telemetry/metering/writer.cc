#include "dataplane/telemetry/metering/writer.h"

#include <pthread.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include "dataplane/telemetry/metering/texts.h"
#include "dataplane/telemetry/metering/traffic_file.h"
#include "shared/base/status.h"
#include "shared/schema/traffic_db.h"

namespace aurora::metering {
namespace {

constexpr int64_t kDeleteBatch = 2000;
constexpr int64_t kVacuumPages = 8000;
// When writer and loop share a core, the writer must never run for long: the scheduler lets it use up its time slice
// while requests wait. So it yields after some rows, which costs nothing if nobody waits. A lower priority would not
// help: with all cores busy the writer would get no time, and rows would be lost.
constexpr size_t kHurryFrom = UsageRing::kCapacity / 4;
// Records of one ring in one transaction. Committed records free their places in the ring.
constexpr size_t kBatch = 256;
constexpr size_t kKeepWhileFailing = UsageRing::kCapacity / 2;
// An idle writer has no rows to lose, and looks at its disk again before it writes the next one.
constexpr int kIdleWatchesSkipped = 3;

using Clock = std::chrono::steady_clock;

std::chrono::microseconds Chrono(Duration d) {
  return std::chrono::microseconds(d.micros());
}

int64_t UnixMicros() {
  return std::chrono::duration_cast<std::chrono::microseconds>(
             std::chrono::system_clock::now().time_since_epoch())
      .count();
}

struct RepriceOrder {
  RepriceRange range;
  ChargeFunction charge;
  std::function<void(absl::StatusOr<Repriced>)> done;
};

}  // namespace

class Writer::Thread {
 public:
  Thread(Options options, std::vector<UsageRing*> rings)
      : options_(std::move(options)), rings_(std::move(rings)) {
    if (!options_.free_bytes) {
      options_.free_bytes = FreeBytes;
    }
    if (!options_.now_us) {
      options_.now_us = UnixMicros;
    }
    const absl::Status opened = OpenIfClosed();
    if (!opened.ok()) {
      Fail(opened);
    }
    next_upkeep_ = Clock::now() + Chrono(options_.upkeep_every);
    thread_ = std::thread([this] { Run(); });
  }

  ~Thread() { Stop(); }

  void Stop() {
    {
      const std::lock_guard lock(mu_);
      stop_ = true;
    }
    wake_.notify_all();
    if (thread_.joinable()) {
      thread_.join();
    }
  }

  void WakeIfIdle() {
    if (idle_.load()) [[unlikely]] {
      {
        const std::lock_guard lock(mu_);
        idle_.store(false);
      }
      wake_.notify_all();
    }
  }

  void SaveDiscovered(std::string provider, ProviderList list) {
    {
      const std::lock_guard lock(mu_);
      notes_.lists.insert_or_assign(std::move(provider), std::move(list));
    }
    wake_.notify_all();
  }

  void SaveListErrors(std::vector<ListError> errors) {
    {
      const std::lock_guard lock(mu_);
      notes_.errors = std::move(errors);
    }
    wake_.notify_all();
  }

  void SaveUnpriced(std::vector<ProviderModel> models) {
    const std::lock_guard lock(mu_);
    notes_.unpriced = std::move(models);
  }

  void SaveEvent(std::string severity, std::string type, std::string text) {
    {
      const std::lock_guard lock(mu_);
      notes_.events.push_back({UnixMicros(), std::move(severity), std::move(type), std::move(text)});
      TrimEvents();
    }
    wake_.notify_all();
  }

  // The thread takes the text with its next cycle.
  void SaveText(model::KeptText text) {
    const std::lock_guard lock(mu_);
    notes_.texts.push_back(std::move(text));
    TrimEvents();
  }

  void ChangeCharge(ChargeChange change) {
    const size_t rows = change.rows.size();
    const std::lock_guard lock(mu_);  // So the thread cannot miss the notification.
    if (!charges_.Add(std::move(change))) {
      dropped_disk_.fetch_add(rows, std::memory_order_relaxed);
    }
    wake_.notify_all();
  }

  void Erase(const v1::Erasure& erasure) {
    const std::lock_guard lock(mu_);
    erasures_.Add(erasure);
  }

  void Reprice(RepriceOrder order) {
    {
      const std::lock_guard lock(mu_);
      if (!stop_ && !order_.has_value()) {
        order_ = std::move(order);
      }
    }
    if (order.done) {
      order.done(Unavailable("other costs are being computed; try again"));
    }
    wake_.notify_all();
  }

  const TeamSpend& spend() const { return spend_; }
  Counters counters() const {
    Counters c;
    c.written = written_.load(std::memory_order_relaxed);
    c.dropped_disk = dropped_disk_.load(std::memory_order_relaxed);
    c.errors = errors_.load(std::memory_order_relaxed);
    c.alarm = alarm_.load(std::memory_order_relaxed);
    for (const UsageRing* ring : rings_) {
      c.dropped_ring += ring->dropped();
    }
    return c;
  }

 private:
  void Run() {
    ::pthread_setname_np(::pthread_self(), "aurora-metering");
    while (true) {
      AwaitCycle();
      const bool stop = stopping();
      Cycle(stop);
      RunReprice();
      AdvanceErasures();
      if (stop) {
        DropOldest(0);
        file_ = nullptr;
        return;
      }
    }
  }

  void AwaitCycle() {
    const Clock::time_point earliest = Clock::now() + Chrono(options_.flush_every);
    // A new note alone does not wake a failing writer early, because it would then run without pause.
    const auto is_urgent = [this] { return stop_ || order_.has_value() || (HasNews() && file_ != nullptr); };

    std::unique_lock lock(mu_);
    if (file_ != nullptr && file_->eraser().is_idle() && erasures_.empty()) {
      idle_.store(true);
      wake_.wait_until(lock, std::min(next_watch_ + kIdleWatchesSkipped * Chrono(options_.retry_every), next_upkeep_),
                       [&] { return !idle_.load() || HasRecords() || is_urgent(); });
      idle_.store(false);
    }
    wake_.wait_until(lock, earliest, is_urgent);
  }

  void Cycle(bool last) {
    if (file_ == nullptr && !last && Clock::now() < next_open_) {
      DropOldest(kKeepWhileFailing);
      return;
    }
    if (!last && !HasWork()) {
      return;
    }
    const absl::Status status = WriteAll();
    if (!status.ok()) {
      Fail(status);
      DropOldest(kKeepWhileFailing);
      return;
    }
    SetAlarm("");
    if (!last && Clock::now() >= next_upkeep_ && !file_->eraser().is_scrubbing()) {
      const absl::Status kept = Upkeep();
      next_upkeep_ = Clock::now() + Chrono(options_.upkeep_every);
      if (!kept.ok()) {
        Fail(kept);
      }
    }
  }

  // Requires mu_.
  bool HasNews() const { return !notes_.empty() || !charges_.empty(); }

  bool HasRecords() const {
    return std::ranges::any_of(rings_, [](const UsageRing* ring) { return ring->Readable() > 0; });
  }

  // The writer looks at its disk even without rows.
  bool HasWork() const {
    const std::lock_guard lock(mu_);
    return HasRecords() || HasNews() || file_ == nullptr || Clock::now() >= std::min(next_watch_, next_upkeep_);
  }

  absl::Status WriteAll() {
    if (file_ == nullptr || Clock::now() >= next_watch_) {
      AURORA_RETURN_IF_ERROR(CheckSpace());
      AURORA_RETURN_IF_ERROR(OpenIfClosed());
      next_watch_ = Clock::now() + Chrono(options_.retry_every);
      const absl::Status in_place = file_->db().CheckInPlace();
      if (!in_place.ok()) {
        file_->db().SetCheckpointOnClose(false);
        if (absl::IsFailedPrecondition(in_place) && options_.on_lost) {
          options_.on_lost();
        }
        return in_place;
      }
    }
    AURORA_RETURN_IF_ERROR(Drain());
    AURORA_RETURN_IF_ERROR(charges_.Write(*file_, options_.node_id, [this](UsageRing& ring) { ConsumeCharged(ring); }));
    return WriteNotes();  // last, because the records may lead to notes
  }

  absl::Status CheckSpace() {
    AURORA_ASSIGN_OR_RETURN(uint64_t free, options_.free_bytes(options_.path));
    if (free < options_.min_free_bytes) {
      return ResourceExhausted("only " + std::to_string(free) + " bytes free for traffic.db, " +
                               std::to_string(options_.min_free_bytes) +
                               " needed; free some space, rows are not being written");
    }
    return absl::OkStatus();
  }

  absl::Status OpenIfClosed() {
    if (file_ == nullptr) {
      AURORA_ASSIGN_OR_RETURN(file_, TrafficFile::Open(options_.path, [this] { Pause(); }));
    }
    return absl::OkStatus();
  }

  // Yields the core, unless a ring is filling up or the writer is to stop.
  void Pause() const {
    for (const UsageRing* ring : rings_) {
      if (ring->Readable() >= kHurryFrom) {
        return;
      }
    }
    if (!stopping()) {
      std::this_thread::yield();
    }
  }

  // Writes until the rings hold only records that arrived meanwhile.
  absl::Status Drain() {
    for (size_t left = UsageRing::kCapacity / kBatch; left > 0; --left) {
      AURORA_ASSIGN_OR_RETURN(const bool all, DrainBatch());
      if (all) {
        break;
      }
      Pause();
    }
    return absl::OkStatus();
  }

  // Writes one transaction over all rings. Records leave the rings after the commit. True if no ring held more than the
  // transaction took.
  absl::StatusOr<bool> DrainBatch() {
    std::vector<size_t> counts;
    size_t rows = 0;
    bool all = true;
    for (const UsageRing* ring : rings_) {
      const size_t n = std::min(ring->Readable(), kBatch);
      all = all && n < kBatch;
      counts.push_back(n);
      for (size_t i = 0; i < n; ++i) {
        rows += ring->At(i).metered ? 1U : 0U;
        TellIfUnpriced(ring->At(i));
      }
    }
    const Counters lost = counters();
    const bool news = lost.dropped_ring != saved_ring_ || lost.dropped_disk != saved_disk_;
    if (rows == 1 && !news) {  // one statement is a transaction by itself
      AURORA_RETURN_IF_ERROR(Insert(counts));
    } else if (rows > 0 || news) {
      AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(file_->db()));
      Pause();
      AURORA_RETURN_IF_ERROR(Insert(counts));
      Pause();  // The commit is the longest step and cannot be divided, so it runs alone.
      if (news) {
        AURORA_RETURN_IF_ERROR(file_->AddToCounter(kLostRing, lost.dropped_ring - saved_ring_));
        AURORA_RETURN_IF_ERROR(file_->AddToCounter(kLostDisk, lost.dropped_disk - saved_disk_));
      }
      AURORA_RETURN_IF_ERROR(std::move(tx).Commit());
      saved_ring_ = lost.dropped_ring;
      saved_disk_ = lost.dropped_disk;
      Pause();
    }
    for (size_t r = 0; r < rings_.size(); ++r) {
      Consume(*rings_[r], counts[r]);
    }
    written_.fetch_add(rows, std::memory_order_relaxed);
    return all;
  }

  void Consume(UsageRing& ring, size_t count) {
    spend_.Add(ring, count);
    if (count > 0 && options_.on_records) {
      options_.on_records(ring, count, options_.now_us() / 1'000'000);
    }
    ring.Consume(count);
  }

  absl::Status Insert(const std::vector<size_t>& counts) {
    MergeByEnd(rings_, counts, merged_);
    AURORA_RETURN_IF_ERROR(file_->Add(merged_, options_.node_id));
    return file_->Flush();
  }

  void ConsumeCharged(UsageRing& ring) {
    for (size_t i = 0; i < ring.Readable(); ++i) {
      written_.fetch_add(ring.At(i).metered ? 1U : 0U, std::memory_order_relaxed);
      TellIfUnpriced(ring.At(i));
    }
    Consume(ring, ring.Readable());
  }

  void TellIfUnpriced(const model::UsageRecord& record) const {
    const bool estimated = record.cost_source == model::CostSource::kEstimate && record.cost_nano_usd > 0;
    const bool notable = estimated || record.lacks_model_price() || record.lacks_operation_price() || record.ownerless;
    if (notable && record.metered && options_.on_unpriced) {
      options_.on_unpriced(record);
    }
  }

  void RunReprice() {
    std::optional<RepriceOrder> order;
    {
      const std::lock_guard lock(mu_);
      order.swap(order_);
    }
    if (order.has_value()) {
      order->done(file_ == nullptr || stopping()
                      ? absl::StatusOr<Repriced>(Unavailable("traffic.db cannot be written now"))
                      : metering::Reprice(file_->db(), order->range, order->charge, [this] { return Drain(); }));
      if (file_ != nullptr) {
        file_->eraser().OnRowsChanged();
      }
    }
  }

  // Takes one short step in each cycle, so that usage is written meanwhile.
  void AdvanceErasures() {
    erasure::Selection added;
    {
      const std::lock_guard lock(mu_);
      std::swap(added, erasures_);
    }
    if (file_ == nullptr || Clock::now() < next_erasure_) {
      return;
    }

    absl::Status status = file_->eraser().Add(added);
    if (status.ok()) {
      status = file_->eraser().Step();
    }
    if (!status.ok()) {
      next_erasure_ = Clock::now() + Chrono(options_.upkeep_every);
      Fail(status);
    }
  }

  absl::Status WriteNotes() {
    Notes notes;
    {
      const std::lock_guard lock(mu_);
      std::swap(notes, notes_);
    }
    if (notes.empty()) {
      return absl::OkStatus();
    }
    const absl::Status status = [&]() -> absl::Status {
      AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(file_->db()));
      for (const auto& [provider, list] : notes.lists) {
        AURORA_RETURN_IF_ERROR(file_->ReplaceDiscovered(provider, list.models, UnixMicros() / 1000));
        AURORA_RETURN_IF_ERROR(file_->ReplaceRetirements(provider, list.retirements));
      }
      if (notes.errors.has_value()) {
        AURORA_RETURN_IF_ERROR(file_->ReplaceListErrors(*notes.errors));
      }
      if (notes.unpriced.has_value()) {
        AURORA_RETURN_IF_ERROR(file_->ReplaceUnpriced(*notes.unpriced));
      }
      for (const DataPlaneEvent& event : notes.events) {
        AURORA_RETURN_IF_ERROR(file_->AddEvent(event));
      }
      std::erase_if(notes.texts, [&erased = file_->eraser().all()](const model::KeptText& text) {
        return erased.ErasesText({text.request_id, text.at_us, text.auth_key_id, text.user_path});
      });
      AURORA_RETURN_IF_ERROR(AddTexts(file_->db(), notes.texts));
      return std::move(tx).Commit();
    }();
    if (!status.ok()) {
      const std::lock_guard lock(mu_);
      notes_.PutBack(std::move(notes));
      TrimEvents();
    }
    return status;
  }

  // Requires mu_.
  void TrimEvents() {
    while (notes_.events.size() > kEventsWaiting) {
      notes_.events.pop_front();
    }
    while (notes_.texts.size() > kTextsWaiting) {
      notes_.texts.pop_front();
    }
  }

  absl::Status Upkeep() {
    if (options_.max_age < Duration::Max()) {
      const int64_t limit = options_.now_us() - options_.max_age.micros();
      while (!stopping()) {
        AURORA_ASSIGN_OR_RETURN(int64_t deleted, file_->DeleteBefore(limit, kDeleteBatch));
        if (deleted < kDeleteBatch) {
          break;
        }
        AURORA_RETURN_IF_ERROR(Drain());  // the rings must not fill up during the other work
      }
    }
    const int64_t oldest_text =
        options_.texts_max_age < Duration::Max() ? options_.now_us() - options_.texts_max_age.micros() : 0;
    AURORA_ASSIGN_OR_RETURN(const uint64_t texts, TrimTexts(file_->db(), oldest_text, options_.texts_max_bytes));
    while (options_.max_bytes > 0 && !stopping()) {
      AURORA_ASSIGN_OR_RETURN(uint64_t used, file_->UsedBytes());
      if (used <= options_.max_bytes + texts) {
        break;
      }
      AURORA_ASSIGN_OR_RETURN(int64_t deleted, file_->DeleteOldest(kDeleteBatch));
      if (deleted == 0) {
        break;
      }
      AURORA_RETURN_IF_ERROR(Drain());
    }
    return file_->Vacuum(kVacuumPages);
  }

  // After a failure the file is opened again later, because SQLite handles do not recover.
  void Fail(const absl::Status& status) {
    errors_.fetch_add(1, std::memory_order_relaxed);
    file_ = nullptr;
    next_open_ = Clock::now() + Chrono(options_.retry_every);
    SetAlarm("traffic.db: " + std::string(Std(status.message())));
  }

  void DropOldest(size_t keep) {
    for (UsageRing* ring : rings_) {
      const size_t n = ring->Readable();
      const size_t drop = n > keep ? n - keep : 0;
      uint64_t rows = 0;
      for (size_t i = 0; i < drop; ++i) {
        rows += ring->At(i).metered ? 1U : 0U;
      }
      Consume(*ring, drop);
      dropped_disk_.fetch_add(rows, std::memory_order_relaxed);
    }
  }

  void SetAlarm(const std::string& why) {
    if (why == why_) {
      return;
    }
    why_ = why;
    alarm_.store(!why.empty(), std::memory_order_relaxed);
    if (options_.on_alarm) {
      options_.on_alarm(why);
    }
  }

  bool stopping() const {
    const std::lock_guard lock(mu_);
    return stop_;
  }

  Options options_;
  const std::vector<UsageRing*> rings_;

  // Used on the thread only, once it runs.
  std::unique_ptr<TrafficFile> file_;
  std::vector<const ClientUsage*> merged_;  // It is kept between transactions only for its memory.
  Clock::time_point next_open_{};
  Clock::time_point next_watch_{};
  Clock::time_point next_upkeep_{};
  Clock::time_point next_erasure_{};
  std::string why_;
  uint64_t saved_ring_ = 0;  // the number of lost rows that the file already contains
  uint64_t saved_disk_ = 0;

  PendingCharges charges_;
  TeamSpend spend_;
  std::atomic<uint64_t> written_{0};
  std::atomic<uint64_t> dropped_disk_{0};
  std::atomic<uint64_t> errors_{0};
  std::atomic<bool> alarm_{false};
  // The thread sleeps until there is work. Every request reads this flag, so it has a cache line of its own.
  alignas(64) std::atomic<bool> idle_{false};

  alignas(64) mutable std::mutex mu_;
  std::condition_variable wake_;
  bool stop_ = false;   // guarded by mu_
  Notes notes_;         // guarded by mu_
  std::optional<RepriceOrder> order_;  // guarded by mu_
  erasure::Selection erasures_;        // guarded by mu_
  std::thread thread_;
};

Writer::Writer(Options options, std::vector<UsageRing*> rings)
    : thread_(std::make_unique<Thread>(std::move(options), std::move(rings))) {}
Writer::~Writer() = default;

void Writer::Stop() {
  thread_->Stop();
}
void Writer::OnPushed() {
  thread_->WakeIfIdle();
}
void Writer::SaveDiscovered(std::string provider, std::vector<std::string> models,
                            std::vector<ListedRetirement> retirements) {
  thread_->SaveDiscovered(std::move(provider), {std::move(models), std::move(retirements)});
}
void Writer::SaveListErrors(std::vector<ListError> errors) {
  thread_->SaveListErrors(std::move(errors));
}
void Writer::SaveUnpriced(std::vector<ProviderModel> models) {
  thread_->SaveUnpriced(std::move(models));
  thread_->WakeIfIdle();
}

void Writer::SaveEvent(std::string severity, std::string type, std::string text) {
  thread_->SaveEvent(std::move(severity), std::move(type), std::move(text));
}
void Writer::SaveText(model::KeptText text) {
  thread_->SaveText(std::move(text));
  thread_->WakeIfIdle();
}
void Writer::ChangeCharge(ChargeChange change) {
  thread_->ChangeCharge(std::move(change));
}
void Writer::Erase(const v1::Erasure& erasure) {
  thread_->Erase(erasure);
  thread_->WakeIfIdle();
}
void Writer::Reprice(RepriceRange range, ChargeFunction charge, std::function<void(absl::StatusOr<Repriced>)> done) {
  thread_->Reprice({std::move(range), std::move(charge), std::move(done)});
}
std::vector<TeamSpend::Series> Writer::spend() const {
  return thread_->spend().Read();
}

Counters Writer::counters() const {
  return thread_->counters();
}

}  // namespace aurora::metering
