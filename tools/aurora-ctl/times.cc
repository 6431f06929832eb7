#include "tools/aurora-ctl/times.h"

#include <chrono>

#include "shared/base/status.h"
#include "shared/config/value.h"
#include "shared/protojson/dates.h"

namespace aurora::ctl {
namespace {

int64_t CurrentSecond() {
  return std::chrono::duration_cast<std::chrono::seconds>(std::chrono::system_clock::now().time_since_epoch()).count();
}

}  // namespace

bool HasPassed(const google::protobuf::Timestamp& time) {
  return time.seconds() <= CurrentSecond();
}

absl::Status CheckNotPassed(std::string_view flag, const std::string& text, const google::protobuf::Timestamp& time) {
  return HasPassed(time)
             ? InvalidArgument(std::string(flag) + ": " + config::Quoted(text) + " is in the past; want a future time")
             : absl::OkStatus();
}

absl::Status SetTime(std::string_view flag, const std::string& text, std::string_view field,
                     google::protobuf::Timestamp* out) {
  if (const auto span = config::ParseDuration(text); span.has_value()) {
    const int64_t seconds = span->micros() / 1'000'000;
    out->set_seconds(field == "expires_at" ? CurrentSecond() + seconds : CurrentSecond() - seconds);
    return absl::OkStatus();
  }
  AURORA_RETURN_IF_ERROR(WithContext(flag, protojson::ReadDay(text).status()));
  const auto time = protojson::ReadTime(field, text);
  if (!time.ok()) {
    return InvalidArgument(std::string(flag) + ": " + config::Quoted(text) +
                           " is not a time, want \"2026-07-28T10:00:00Z\", \"2026-07-28\" or a duration such as 30d");
  }
  out->set_seconds(time->seconds);
  out->set_nanos(time->nanos);
  return absl::OkStatus();
}

}  // namespace aurora::ctl
