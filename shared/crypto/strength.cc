#include "shared/crypto/strength.h"

#include <algorithm>
#include <array>
#include <set>

namespace aurora::crypto {
namespace {

constexpr size_t kLengthMin = 16;
constexpr size_t kVarietyMin = 8;

// In lower case. Texts that consist of such words, digits and signs alone are among the first that are tried.
constexpr std::array<std::string_view, 28> kCommonWords = {
    "admin",   "administrator", "api",     "aurora", "change", "changeme", "default", "demo",     "dev",    "example",
    "gateway", "key",           "letmein", "master", "me",     "my",       "pass",    "password", "please", "prod",
    "qwerty",  "root",          "secret",  "sk",     "test",   "this",     "token",   "welcome"};

bool IsLetter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

bool IsCommon(std::string_view word) {
  constexpr std::string_view kAlphabet = "abcdefghijklmnopqrstuvwxyz";
  const bool begins_alphabet = word.size() >= 3 && kAlphabet.starts_with(word);
  return begins_alphabet || std::ranges::contains(kCommonWords, word);
}

// Returns true for a digit that follows from the one before it, as in "1234567890".
bool CountsOn(std::string_view text, size_t at) {
  constexpr std::string_view kDigits = "01234567890";
  return at > 0 && kDigits.contains(text.substr(at - 1, 2));
}

// True if every word is common and no digits carry more than a count or a year.
bool OnlyCommonWords(std::string_view text) {
  constexpr size_t kDigitsMax = 10;
  size_t others = 0;
  std::string word;
  for (size_t i = 0; i <= text.size(); ++i) {
    if (i < text.size() && IsLetter(text[i])) {
      word.push_back(static_cast<char>(text[i] | 0x20));
      continue;
    }
    others += i < text.size() && !CountsOn(text, i) ? 1U : 0U;
    if (!word.empty() && !IsCommon(word)) {
      return false;
    }
    word.clear();
  }
  return others <= kDigitsMax;
}

}  // namespace

std::string WeakBecause(std::string_view text) {
  if (text.size() < kLengthMin) {
    return "it has only " + std::to_string(text.size()) + " characters";
  }
  if (const size_t variety = std::set<char>(text.begin(), text.end()).size(); variety < kVarietyMin) {
    return "it is made of only " + std::to_string(variety) + " different characters";
  }
  return OnlyCommonWords(text) ? "it consists of common words and sequences" : "";
}

}  // namespace aurora::crypto
