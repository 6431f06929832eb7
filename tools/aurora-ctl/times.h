// Times as flags of the command line give them: a time, a day, or a span from now. They read the clock.
// Errors: InvalidArgument, with the flag and its value.
#pragma once

#include <string>
#include <string_view>

#include <google/protobuf/timestamp.pb.h>

#include "absl/status/status.h"

namespace aurora::ctl {

// A time or a date as protojson::ReadTime takes it for `field`, or a span before now; for expires_at after now. `flag`
// is named in errors.
absl::Status SetTime(std::string_view flag, const std::string& text, std::string_view field,
                     google::protobuf::Timestamp* out);
bool HasPassed(const google::protobuf::Timestamp& time);
// For a new key or token: one that is expired from the start is a slip.
absl::Status CheckNotPassed(std::string_view flag, const std::string& text, const google::protobuf::Timestamp& time);

}  // namespace aurora::ctl
