// Request scan: each offset delimits the value that it claims to, and the edited body scans as one that asks for usage.
// Conversations: whatever the text is, it is read to an end, and twice with the same result.
#include <cstdint>
#include <string>

#include "dataplane/http/payload/conversation.h"
#include "dataplane/http/payload/json_scan.h"
#include "shared/base/check.h"
#include "tests/fuzz/linear.h"

static int CheckInput(const uint8_t* data, size_t size) {
  using namespace aurora::llm;
  JsonParser parser;
  std::string text(reinterpret_cast<const char*>(data), size);
  text.append(kJsonPadding, '"');
  const std::string body = std::string(kCachedBytesMin, ' ') + text;  // shorter ones are not read
  const std::string_view longer = std::string_view(body).substr(0, kCachedBytesMin + size);
  AURORA_CHECK(ConversationOf(longer) == ConversationOf(longer));
  RequestScan scan;
  ScanRequest(parser, longer, scan);
  if (scan.error == ScanError::kNone) {
    for (const ByteRange part : {scan.prompt.tools, scan.prompt.system, scan.prompt.messages}) {
      AURORA_CHECK(part.begin <= part.end && part.end <= longer.size());
    }
    AURORA_CHECK(HashPrompt(longer, scan.prompt, 1).opening == HashPrompt(longer, scan.prompt, 1).opening);
  }
  ScanRequest(parser, std::string_view(text).substr(0, size), scan);
  if (scan.error != ScanError::kNone) {
    return 0;
  }
  if (scan.has_model) {
    AURORA_CHECK(scan.model_at.begin < scan.model_at.end && scan.model_at.end <= size);
    const std::string_view model =
        std::string_view(text).substr(scan.model_at.begin, scan.model_at.end - scan.model_at.begin);
    AURORA_CHECK(model == "null" || (model.size() >= 2 && model.front() == '"' && model.back() == '"'));
  }
  AURORA_CHECK(scan.usage_at.begin <= scan.usage_at.end && scan.usage_at.end <= size);
  if (scan.usage_edit != UsageEdit::kNone) {
    const bool empty = scan.empty_object;
    std::string edited(reinterpret_cast<const char*>(data), size);
    edited.replace(scan.usage_at.begin, scan.usage_at.end - scan.usage_at.begin,
                   UsageEditText(scan.usage_edit, empty));
    const size_t edited_size = edited.size();
    edited.append(kJsonPadding, '"');
    RequestScan again;
    JsonParser second;
    ScanRequest(second, std::string_view(edited).substr(0, edited_size), again);
    AURORA_CHECK(again.error == ScanError::kNone);
    AURORA_CHECK(again.usage_edit == UsageEdit::kNone);
    AURORA_CHECK(again.stream == scan.stream && again.has_model == scan.has_model);
  }
  return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  aurora::fuzz::CheckLinear({reinterpret_cast<const char*>(data), size}, [](std::string_view input) {
    CheckInput(reinterpret_cast<const uint8_t*>(input.data()), input.size());
  });
  return 0;
}
