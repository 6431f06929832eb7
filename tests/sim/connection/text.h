// Small helpers for the texts of the connection simulator. Thread: pure.
#pragma once

#include <array>
#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace aurora::connsim {

inline void Append(std::string& out, std::string_view part) {
  out += part;
}
inline void Append(std::string& out, int64_t number) {
  out += std::to_string(number);
}
inline void Append(std::string& out, size_t number) {
  out += std::to_string(number);
}
inline void Append(std::string& out, int number) {
  out += std::to_string(number);
}

template <class... Parts>
std::string Cat(const Parts&... parts) {
  std::string out;
  (Append(out, parts), ...);
  return out;
}

// One chunk of a body with Transfer-Encoding: chunked.
inline std::string Chunk(std::string_view bytes) {
  std::array<char, 16> digits{};
  const char* const end = std::to_chars(digits.begin(), digits.end(), bytes.size(), 16).ptr;
  return Cat(std::string_view(digits.data(), end), "\r\n", bytes, "\r\n");
}

inline bool Has(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}

inline std::string Replaced(std::string text, std::string_view from, std::string_view to) {
  for (size_t at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size())) {
    text.replace(at, from.size(), to);
  }
  return text;
}

// A tag such as "ztext12q" says where a text comes from. It passes every translation and guardrail unchanged,
// and is too long to occur in a random id.
inline constexpr std::string_view kPromptTag = "zprompt";  // with the number of a prompt
inline constexpr std::string_view kTextTag = "ztext";      // with the number of an attempt, in its text
inline constexpr std::string_view kIdTag = "zident";       // the same in its ids

inline std::string Tag(std::string_view kind, size_t number) {
  return Cat(kind, number, "q");
}

inline std::vector<size_t> FindTags(std::string_view kind, std::string_view text) {
  std::vector<size_t> numbers;
  for (size_t at = text.find(kind); at != std::string_view::npos; at = text.find(kind, at + 1)) {
    size_t end = at + kind.size();
    size_t number = 0;
    for (; end < text.size() && text[end] >= '0' && text[end] <= '9'; ++end) {
      number = 10 * number + static_cast<size_t>(text[end] - '0');
    }
    if (end > at + kind.size() && text.substr(end).starts_with('q')) {
      numbers.push_back(number);
    }
  }
  return numbers;
}

// On one line, and without the middle if it is longer than `size_max`.
inline std::string Printable(std::string_view bytes, size_t size_max = 240) {
  if (bytes.size() > size_max) {
    const size_t half = size_max / 2;
    return Cat(Printable(bytes.substr(0, half), half), " [", bytes.size() - 2 * half, " more] ",
               Printable(bytes.substr(bytes.size() - half), half));
  }
  std::string out;
  for (const char c : bytes) {
    out += c == '\n' ? "\\n" : c == '\r' ? "\\r" : c >= ' ' && c <= '~' ? std::string(1, c) : "?";
  }
  return out;
}

}  // namespace aurora::connsim
