#include "controlplane/admin/usage/traffic_events.h"

#include <charconv>
#include <future>
#include <memory>
#include <utility>
#include <vector>

#include "controlplane/admin/usage/usage_queries.h"
#include "controlplane/policy/store/reader.h"
#include "controlplane/policy/store/writer.h"
#include "shared/base/status.h"
#include "shared/schema/aurora_db.h"

namespace aurora::traffic {

TrafficEvents::TrafficEvents(store::Store* store, std::string traffic_path)
    : store_(store), path_(std::move(traffic_path)), worker_(1) {}

// A commit becomes visible some time after its write, so the file is read again after one, and then now and again.
bool TrafficEvents::MayHaveNews() {
  constexpr Duration kReadAfterWrite = Duration::Seconds(3);
  constexpr uint64_t kIdleLooksPerRead = 30;
  return watch_.QuietFor() < kReadAfterWrite || is_behind_ || ++looks_ % kIdleLooksPerRead == 0;
}

void TrafficEvents::Look() {
  if (busy_ || !MayHaveNews()) {
    return;
  }
  busy_ = true;
  is_behind_ = true;
  Worker::Task task = [this](bool run) {
    if (run) {
      Copy().IgnoreError();  // the next call tries again, and the store tells of its own problems
    }
    busy_ = false;
  };
  if (!worker_.Post(task)) {
    busy_ = false;
  }
}

absl::Status TrafficEvents::ReadLast() {
  std::string text;
  std::promise<absl::Status> done;
  store_->Read(
      [&text](store::Reader& reader) -> absl::Status {
        AURORA_ASSIGN_OR_RETURN(text, reader.Meta(schema::kMetaTrafficEvent));
        return absl::OkStatus();
      },
      [&done](const absl::Status& status) { done.set_value(status); });
  absl::Status status = done.get_future().get();
  if (!status.ok() && !absl::IsNotFound(status)) {
    return status;
  }
  last_ = 0;
  std::from_chars(text.data(), text.data() + text.size(), last_);
  return absl::OkStatus();
}

absl::Status TrafficEvents::Copy() {
  if (last_ < 0) {
    AURORA_RETURN_IF_ERROR(ReadLast());
  }
  AURORA_ASSIGN_OR_RETURN(const std::vector<TrafficEvent> events, EventsAfter(path_, last_, kEventsPerLook));
  if (events.empty()) {
    is_behind_ = false;
    return absl::OkStatus();
  }
  std::promise<absl::Status> done;
  store_->Background(
      [&events](store::Writer& writer, uint64_t) -> absl::Status {
        for (const TrafficEvent& event : events) {
          AURORA_RETURN_IF_ERROR(
              writer.AppendEvent(static_cast<uint64_t>(event.at_us / 1000), event.severity, event.type, event.text));
        }
        return writer.SetMeta(schema::kMetaTrafficEvent, std::to_string(events.back().id));
      },
      [&done](const absl::Status& status) { done.set_value(status); });
  AURORA_RETURN_IF_ERROR(done.get_future().get());
  last_ = events.back().id;
  return absl::OkStatus();
}

}  // namespace aurora::traffic
