// Times as flags of the command line give them: a time, a day, or a span from now. They read the clock.
// Errors: InvalidArgument, with the flag and its value.
#pragma once

#include <optional>
#include <ostream>
#include <string>
#include <string_view>

#include <google/protobuf/timestamp.pb.h>

#include "absl/status/statusor.h"

namespace aurora::ctl {

// A time or a date as protojson::ReadTime takes it for `field`, or a span before now; for expires_at after now. `flag`
// is named in errors.
absl::Status SetTime(std::string_view flag, const std::string& text, std::string_view field,
                     google::protobuf::Timestamp* out);

struct TimeRange {
  std::optional<google::protobuf::Timestamp> since;
  std::optional<google::protobuf::Timestamp> until;

  template <class Request>
  void CopyTo(Request& request) const {
    if (since.has_value()) {
      *request.mutable_since() = *since;
    }
    if constexpr (requires { request.mutable_until(); }) {
      if (until.has_value()) {
        *request.mutable_until() = *until;
      }
    }
  }
};

// Reads the flags --since and --until, which may be empty. They also take a local time, such as "14:03" or
// "2027-01-06 14:03", and a line on `notes` then names that time with its zone.
absl::StatusOr<TimeRange> ReadTimeRange(const std::string& since, const std::string& until, std::ostream& notes);

bool HasPassed(const google::protobuf::Timestamp& time);
// For a new key or token: one that is expired from the start is a slip.
absl::Status CheckNotPassed(std::string_view flag, const std::string& text, const google::protobuf::Timestamp& time);

}  // namespace aurora::ctl
