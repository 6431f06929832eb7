#include "dataplane/http/payload/service_tier.h"

#include "dataplane/http/payload/text_find.h"

namespace aurora::llm {
namespace {

// Without the underscore, and in lower case. The quotes stand only at its ends, so a new match begins only at a quote.
constexpr std::string_view kName = "\"servicetier\"";
constexpr uint8_t kColon = kName.size();
constexpr uint8_t kValue = kColon + 1;
constexpr uint8_t kFirst = kColon + 2;  // the first letter of the value

// The first letter is enough. "auto" is a wish and no tier.
model::ServiceTier TierOf(char first, model::ServiceTier before) {
  switch (first) {
    case 'a':
      return before;
    case 'b':
      return model::ServiceTier::kBatch;
    case 'f':
      return model::ServiceTier::kFlex;
    case 'p':
      return model::ServiceTier::kPriority;
    default:
      return model::ServiceTier::kStandard;
  }
}

}  // namespace

bool ReadServiceTierBehind(std::string_view rest, model::ServiceTier& tier) {
  constexpr std::string_view kBegin = ",\"service_tier\":\"";
  if (rest.size() <= kBegin.size() || !rest.starts_with(kBegin)) {
    return false;
  }
  tier = TierOf(static_cast<char>(rest[kBegin.size()] | 0x20), tier);
  return true;
}

void ServiceTierScan::Read(std::string_view bytes, model::ServiceTier& tier) {
  const char* at = bytes.data();
  const char* const end = at + bytes.size();
  while (at != end) {
    if (state_ == 0 && (at = FindQuotedS(at, end)) == end) {
      return;
    }
    const char c = *at++;
    if (state_ >= kColon) {
      if (state_ == kFirst) {
        tier = TierOf(static_cast<char>(c | 0x20), tier);
        state_ = 0;
      } else if (c == (state_ == kColon ? ':' : '"')) {
        ++state_;
      } else if (!IsJsonSpace(c)) {
        state_ = 0;
      }
    } else if (c == kName[state_] || (c != '"' && (c | 0x20) == kName[state_])) {
      ++state_;
    } else if (c != '_') {
      state_ = c == '"' ? 1 : 0;
    }
  }
}

}  // namespace aurora::llm
