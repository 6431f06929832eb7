#include "shared/catalog/lineage.h"

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <span>

#include "absl/strings/ascii.h"

namespace aurora::catalog {
namespace {

using Words = std::span<const std::string_view>;

struct Family {
  std::string_view word;
  std::string_view name;
  int first_version = 0;   // Earlier ones have open weights.
  bool trademark = false;  // No other vendor begins a name with this word.
};

constexpr Family kFamilies[] = {
    {.word = "claude", .name = "claude", .trademark = true},
    {.word = "gemini", .name = "gemini", .trademark = true},
    {.word = "gpt", .name = "gpt", .first_version = 305},
    {.word = "chatgpt", .name = "gpt"},
    {.word = "codex", .name = "gpt"},
    {.word = "grok", .name = "grok", .first_version = 300},
};

// A word that begins with one of these shows open weights, also in a model that was distilled from a vendor's.
constexpr std::string_view kOpenWeights[] = {"oss",      "gemma",   "qwen",   "llama",  "ollama", "mistral",
                                             "deepseek", "distill", "alpaca", "vicuna", "neox",   "gguf",
                                             "gptq",     "awq",     "mlx",    "lora",   "local",  "vllm"};
constexpr std::string_view kSellers[] = {"anthropic", "openai", "google",  "xai", "ai",        "amazon",
                                         "azure",     "vertex", "bedrock", "ft",  "databricks"};
constexpr std::string_view kLabels[] = {"latest", "preview", "exp", "experimental", "beta", "default"};
constexpr std::string_view kMedia[] = {"embedding", "embeddings", "image", "banana", "canvas", "video",     "reel",
                                       "audio",     "realtime",   "sonic", "voice",  "tts",    "transcribe"};

bool IsAmong(std::string_view word, Words words) {
  return std::ranges::find(words, word) != words.end();
}

size_t LeadingDigits(std::string_view word) {
  return std::min(word.find_first_not_of("0123456789"), word.size());
}

int LeadingNumber(std::string_view word) {
  int number = 0;
  std::from_chars(word.begin(), word.end(), number);
  return number;
}

bool IsShortNumber(std::string_view word) {
  return !word.empty() && word.size() <= 2 && LeadingDigits(word) == word.size();
}

bool ShowsOpenWeights(std::string_view word) {
  const bool counts_parameters = LeadingDigits(word) > 0 && word.ends_with('b');
  return counts_parameters ||
         std::ranges::any_of(kOpenWeights, [word](std::string_view start) { return word.starts_with(start); });
}

// Removes what names an account, a snapshot or a mode of the client.
std::string_view WithoutAdditions(std::string_view name) {
  if (name.starts_with("arn:") || name.starts_with("models/") || name.find("/models/") != std::string_view::npos) {
    name.remove_prefix(name.rfind('/') + 1);
  }
  return name.substr(0, name.find_first_of(":@[", name.starts_with("ft:") ? 3 : 0));
}

std::vector<std::string_view> WordsOf(std::string_view name) {
  std::vector<std::string_view> words;
  while (!name.empty()) {
    const std::string_view word = name.substr(0, name.find_first_of("-._/: "));
    name.remove_prefix(std::min(word.size() + 1, name.size()));
    if (!word.empty()) {
      words.push_back(word);
    }
  }
  return words;
}

std::optional<Family> FamilyAt(std::string_view word, std::string_view previous) {
  if (const auto* found = std::ranges::find(kFamilies, word, &Family::word); found != std::end(kFamilies)) {
    return *found;
  }
  if (word == "nova" && previous == "amazon") {
    return Family{.word = word, .name = "nova", .trademark = true};
  }
  if (word == "embedding" && previous == "text") {
    return Family{.word = word, .name = "text-embedding"};
  }
  const bool begins_name = previous.empty() || IsAmong(previous, kSellers);
  if (begins_name && word.starts_with('o') && IsShortNumber(word.substr(1))) {
    return Family{.word = word, .name = "o"};
  }
  return std::nullopt;
}

int VersionOf(std::string_view family, int major, int minor) {
  if (family == "gpt" && major >= 35) {
    return major / 10 * 100 + major % 10;  // Azure's names omit the point.
  }
  return major * 100 + (family == "grok" && minor == 20 ? 2 : minor);  // Grok 4.20 came before 4.3.
}

// Reads the words that follow the family.
void ReadVersionAndVariant(Words words, Lineage& out) {
  for (size_t i = 0; i < words.size(); ++i) {
    const std::string_view word = words[i];
    const bool version_due = out.version == 0 && out.labels == 0;
    const bool is_revision = word.starts_with('v') && IsShortNumber(word.substr(1));

    if (version_due && IsShortNumber(word)) {
      const bool has_minor = i + 1 < words.size() && IsShortNumber(words[i + 1]);
      out.version = VersionOf(out.family, LeadingNumber(word), has_minor ? LeadingNumber(words[++i]) : 0);
    } else if (version_due && LeadingDigits(word) == 1 && word.substr(1) == "o") {
      out.version = VersionOf(out.family, LeadingNumber(word), 0);
      out.variant.emplace_back("o");
    } else if (LeadingDigits(word) == word.size() || is_revision || IsAmong(word, kLabels)) {
      ++out.labels;
    } else {
      out.variant.emplace_back(word);
    }

    if (const auto* medium = std::ranges::find(kMedia, word); medium != std::end(kMedia)) {
      out.media |= 1U << (medium - std::begin(kMedia));
    }
  }
}

std::optional<Lineage> ReadLineage(const Family& family, Words before, Words after) {
  Lineage out;
  out.family = family.name;
  for (const std::string_view word : before) {
    out.prefix.append(word).append(".");
  }
  if (family.name == "o") {
    out.version = VersionOf(family.name, LeadingNumber(family.word.substr(1)), 0);
  } else if (family.word == "codex") {
    out.variant.emplace_back(family.word);
  }
  ReadVersionAndVariant(after, out);

  // A line such as "gpt-image-1" has versions of its own.
  const bool version_of_family = !after.empty() && LeadingDigits(after.front()) > 0;
  if (version_of_family && out.version < family.first_version) {
    return std::nullopt;
  }
  if (out.version == 0 && out.variant.empty()) {
    return std::nullopt;
  }

  const bool usual_prefix = before.empty() || IsAmong(before.back(), kSellers);
  out.surely_vendors = usual_prefix && (family.trademark || version_of_family || family.name == "o" || out.media != 0);
  return out;
}

int WordsOnlyIn(const Lineage& one, const Lineage& other) {
  return static_cast<int>(std::ranges::count_if(one.variant, [&other](const std::string& word) {
    return std::ranges::find(other.variant, word) == other.variant.end();
  }));
}

// A model without a version is taken for the newest. A predecessor is nearer than a successor that is as far away.
int VersionsBetween(int model, int relative) {
  constexpr int kBeyondAll = 10'000;
  if (relative == 0) {
    return model == 0 ? 0 : 4 * kBeyondAll;
  }
  const int ahead = (model == 0 ? kBeyondAll : model) - relative;
  return 2 * std::abs(ahead) + (ahead < 0 ? 1 : 0);
}

}  // namespace

std::optional<Lineage> LineageOf(std::string_view model) {
  constexpr size_t kNameBytesMax = 256;
  if (model.size() > kNameBytesMax || model.ends_with(":free")) {
    return std::nullopt;
  }
  std::string name(model);
  absl::AsciiStrToLower(&name);
  const std::string_view plain = WithoutAdditions(name);
  const std::vector<std::string_view> words = WordsOf(plain);

  for (size_t i = 0; i < words.size(); ++i) {
    const std::optional<Family> family = FamilyAt(words[i], i == 0 ? "" : words[i - 1]);
    if (!family) {
      continue;
    }
    // Ollama writes the size after a colon. In the name of a tuned model, any text may stand there.
    const std::string_view tag = name.starts_with("ft:") ? "" : std::string_view(name).substr(name.rfind('/') + 1);
    if (std::ranges::any_of(words, ShowsOpenWeights) || std::ranges::any_of(WordsOf(tag), ShowsOpenWeights)) {
      return std::nullopt;
    }
    return ReadLineage(*family, Words(words).first(i), Words(words).subspan(i + 1));
  }
  return std::nullopt;
}

std::optional<Distance> DistanceBetween(const Lineage& model, const Lineage& relative) {
  const bool only_relative_is_tuned = relative.prefix == "ft." && model.prefix != "ft.";
  if (model.family != relative.family || model.media != relative.media || only_relative_is_tuned) {
    return std::nullopt;
  }

  const Distance distance{.missing_words = WordsOnlyIn(model, relative),
                          .extra_words = WordsOnlyIn(relative, model),
                          .versions = VersionsBetween(model.version, relative.version)};
  const bool same_variant = distance.missing_words == 0 && distance.extra_words == 0;
  return same_variant || model.surely_vendors ? std::optional(distance) : std::nullopt;
}

}  // namespace aurora::catalog
