// CacheDiagnosis: finds the vendor's own reason for a miss of its prompt cache, in a response that arrives in parts.
// Source: Anthropic's `diagnostics.cache_miss_reason` and OpenAI's `prompt_cache_diagnostics`, which only a request
// that names the previous response gets. Thread: one loop. Pure. Memory: a few hundred bytes between two parts.
#pragma once

#include <string>
#include <string_view>

namespace aurora::exchange {

class CacheDiagnosis {
 public:
  void OnBytes(std::string_view bytes);
  // Returns a word such as "tools_changed", or "".
  std::string_view reason() const { return reason_; }

 private:
  std::string recent_;
  std::string reason_;
};

}  // namespace aurora::exchange
