// The text of UsageRow::secrets: a line for each secret that guardrails have found in the request, with its fields
// separated by tabs. Thread: stateless.
// Always: each line begins with kSecretMark, so that a search can skip the batches without secrets.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace aurora::schema {

inline constexpr std::string_view kSecretMark = "\n#$\t";
inline constexpr size_t kFingerprintDigits = 16;

struct UsageSecret {
  std::string_view fingerprint;  // in hex; "": the request had further secrets, which are not recorded
  std::string_view rule = {};
  bool sent = false;  // to a provider, without a redaction
};

inline void AppendSecret(const UsageSecret& secret, std::string& text) {
  text.append(kSecretMark).append(secret.fingerprint).append("\t").append(secret.rule);
  text.append(secret.sent ? "\t1" : "\t");
}

// Removes the first secret from `text`. Returns false if there is none. Fields of later versions are skipped.
inline bool TakeSecret(std::string_view& text, UsageSecret& secret) {
  if (!text.starts_with(kSecretMark)) {
    return false;
  }
  text.remove_prefix(kSecretMark.size());
  std::string_view line = text.substr(0, text.find('\n'));
  text.remove_prefix(line.size());
  const auto take = [&line] {
    const std::string_view field = line.substr(0, line.find('\t'));
    line.remove_prefix(std::min(field.size() + 1, line.size()));
    return field;
  };
  secret = {take(), take(), !take().empty()};
  return true;
}

}  // namespace aurora::schema
