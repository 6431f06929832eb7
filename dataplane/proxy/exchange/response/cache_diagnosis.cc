#include "dataplane/proxy/exchange/response/cache_diagnosis.h"

#include <algorithm>
#include <array>

#include "dataplane/base/scan/scan.h"
#include "dataplane/http/payload/json_members.h"

namespace aurora::exchange {
namespace {

constexpr std::array<std::string_view, 2> kDiagnosisNames = {R"("cache_miss_reason")", R"("prompt_cache_diagnostics")"};
constexpr size_t kDiagnosisBytesMax = 384;
constexpr size_t kDiagnosisWordMax = 40;

// `rest` follows the member's name. Returns "" for null, and for an object that has not arrived in full.
std::string_view ReasonOfDiagnosis(std::string_view rest) {
  const size_t begin = rest.find_first_not_of(": \t\r\n");
  const size_t end = rest.find('}');
  if (begin == std::string_view::npos || end == std::string_view::npos || rest[begin] != '{') {
    return {};
  }

  const std::string_view object = rest.substr(begin, end + 1 - begin);
  std::string_view word = llm::FindMember(object, "reason");
  if (!word.starts_with('"')) {
    word = llm::FindMember(object, "type");
  }
  word = word.size() > 2 && word.starts_with('"') ? word.substr(1, word.size() - 2) : "";

  const bool is_word = std::ranges::all_of(word, [](char c) { return (c >= 'a' && c <= 'z') || c == '_'; });
  return is_word && word.size() <= kDiagnosisWordMax ? word : "";
}

}  // namespace

void CacheDiagnosis::OnBytes(std::string_view bytes) {
  if (!reason_.empty()) {
    return;
  }

  recent_ += bytes;
  const std::string_view text = recent_;
  for (const std::string_view name : kDiagnosisNames) {
    for (size_t at = scan::Find(text, name); at != scan::kNone && reason_.empty();
         at = scan::Find(text, name, at + 1)) {
      reason_ = ReasonOfDiagnosis(text.substr(at + name.size(), kDiagnosisBytesMax));
    }
  }
  recent_ = std::string(text.substr(text.size() - std::min(text.size(), 2 * kDiagnosisBytesMax)));
}

}  // namespace aurora::exchange
