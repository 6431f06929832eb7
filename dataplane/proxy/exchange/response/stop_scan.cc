#include "dataplane/proxy/exchange/response/stop_scan.h"

#include <algorithm>

#include "dataplane/base/scan/scan.h"
#include "dataplane/translate/ir/stop_reason.h"

namespace aurora::exchange {
namespace {

constexpr std::string_view kEndOfReasonName = "eason\"";
constexpr std::string_view kJsonSpaceAndColon = " \t\r\n:";

// `rest` follows the name of a member. Returns "" unless the value is a complete string.
std::string_view TextOfMember(std::string_view rest) {
  rest = rest.substr(0, kStopBytesMax);
  const size_t begin = rest.find_first_not_of(kJsonSpaceAndColon);
  if (begin == std::string_view::npos || rest[begin] != '"' || !rest.substr(0, begin).contains(':')) {
    return {};
  }
  const size_t end = rest.find('"', begin + 1);
  return end == std::string_view::npos ? std::string_view() : rest.substr(begin + 1, end - begin - 1);
}

// `before` ends with the first letter of "reason".
bool NamesStopReason(std::string_view before) {
  for (const std::string_view name : {"\"finish_r", "\"stop_r", "\"finishR", "\"stopR", "\"blockR"}) {
    if (before.ends_with(name)) {
      return true;
    }
  }
  if (!before.ends_with("\"r")) {
    return false;
  }
  before.remove_suffix(2);
  return before.substr(0, before.find_last_not_of(" \t\r\n:{") + 1).ends_with("\"incomplete_details\"");
}

}  // namespace

model::Stopped FindStop(std::string_view json) {
  for (size_t at = scan::Find(json, kEndOfReasonName); at != scan::kNone;
       at = scan::Find(json, kEndOfReasonName, at + 1)) {
    const std::string_view reason = TextOfMember(json.substr(at + kEndOfReasonName.size()));
    if (reason == "stop" || reason.empty() || !NamesStopReason(json.substr(0, at))) {
      continue;
    }
    const dialect::Stop stop = dialect::KnownStopOf(reason).value_or(dialect::Stop::kNone);
    if (stop == dialect::Stop::kLimit || stop == dialect::Stop::kContext) {
      return model::Stopped::kTruncated;
    }
    if (stop == dialect::Stop::kFiltered) {
      return model::Stopped::kRefused;
    }
  }
  return model::Stopped::kNot;
}

}  // namespace aurora::exchange
