#include "controlplane/admin/handlers/plans/coverage.h"

#include <numeric>

#include "absl/strings/str_cat.h"
#include "aurora/v1/replay.pb.h"

namespace aurora::admin {
namespace {

// The totals count a request in the hour in which it begins, and the log when it ends, so the two never quite agree.
constexpr int64_t kMissingPercentMax = 5;

}  // namespace

std::optional<MissingRequests> FindMissingRequests(int64_t in_totals,
                                                   const google::protobuf::RepeatedPtrField<std::string>& parts) {
  int64_t read = 0;
  for (const std::string& bytes : parts) {
    v1::RecentTraffic part;
    part.ParseFromString(bytes);
    for (const v1::RecentTraffic::Group& group : part.groups()) {
      read = std::accumulate(group.requests().begin(), group.requests().end(), read);
    }
  }

  const int64_t missing = in_totals - read;
  if (100 * missing <= kMissingPercentMax * in_totals) {
    return std::nullopt;
  }
  return MissingRequests{.count = missing,
                         .note = absl::StrCat("the hour had up to ", in_totals, " requests, but only ", read,
                                              " could be read from the logs of the present nodes")};
}

}  // namespace aurora::admin
