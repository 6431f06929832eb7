// The formats behind ExchangeSetting, and what they share. Thread: pure.
#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <string_view>

#include "shared/base/status.h"
#include "tools/client/settings/edit.h"

namespace aurora::client {

using SettingPath = std::span<const std::string_view>;

inline constexpr std::string_view kWhiteSpace = " \t\r\n";

// Every position may be the end of the text.
struct Document {
  std::string& text;
  std::string newline = text.find("\r\n") == std::string::npos ? "\n" : "\r\n";
  size_t start = text.starts_with("\xef\xbb\xbf") ? 3 : 0;

  std::string_view View(size_t begin, size_t end) const { return std::string_view(text).substr(begin, end - begin); }
  bool Has(size_t at, std::string_view part) const { return View(at, text.size()).starts_with(part); }
  size_t Skip(size_t at, std::string_view set) const { return std::min(text.find_first_not_of(set, at), text.size()); }
  size_t LineEnd(size_t at) const { return std::min(text.find('\n', at), text.size()); }
  size_t NextLine(size_t at) const { return std::min(LineEnd(at) + 1, text.size()); }
  void Splice(size_t begin, size_t end, std::string_view part) const { text.replace(begin, end - begin, part); }
  // Behind the string that `quote` opens at `at`; `at` if it does not end. Only triple quotes may span lines.
  size_t StringEnd(size_t at, std::string_view quote) const;
  absl::Status Error(size_t at, std::string_view what) const;
};

absl::StatusOr<Literal> ExchangeInJsonc(const Document& in, SettingPath path, const Literal& value);
absl::StatusOr<Literal> ExchangeInToml(const Document& in, SettingPath path, const Literal& value);

}  // namespace aurora::client
