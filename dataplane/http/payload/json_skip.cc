#include "dataplane/http/payload/json_skip.h"

#include "dataplane/base/scan/scan.h"
#include "dataplane/http/payload/json_impl.h"

namespace aurora::llm {

size_t SkipJson(std::string_view text, size_t from, std::vector<std::string_view>* middles) {
  scan::Skipped skipped{.middles = middles};
  const size_t end = scan::SkipJsonValue(text, from, skipped);
  const bool valid = end != scan::kNone && (skipped.ascii || simdjson::validate_utf8(text.data() + from, end - from));
  return valid ? end : kNoEnd;
}

}  // namespace aurora::llm
