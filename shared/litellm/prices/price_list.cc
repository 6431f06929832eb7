#include "shared/litellm/prices/price_list.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "shared/base/status.h"
#include "shared/json/parse.h"
#include "shared/litellm/advice.h"
#include "shared/litellm/prices/plausibility.h"
#include "shared/litellm/prices/rates.h"

namespace aurora::litellm {
namespace {

using Words = std::vector<std::string>;

// Our name of a service is a type of provider, or the name under which people configure it.
constexpr std::string_view kSameNames =
    "openai azure anthropic gemini groq deepseek openrouter xai mistral bedrock cerebras cloudflare cohere dashscope "
    "deepinfra moonshot nebius novita perplexity sambanova voyage zai";
constexpr std::pair<std::string_view, std::string_view> kOtherNames[] = {
    {"text-completion-openai", "openai"},
    {"azure_ai", "azure"},
    {"together_ai", "together"},
    {"fireworks_ai", "fireworks"},
    {"bedrock_converse", "bedrock"},
    {"cohere_chat", "cohere"},
    {"nvidia_nim", "nvidia"},
    {"aws_polly", "bedrock"},
    {"vertex_ai-embedding-models", "vertex"},
    {"vertex_ai-video-models", "vertex"},
};
constexpr std::string_view kServedModes =
    "audio_speech audio_transcription chat completion decisions embedding image_edit image_generation moderation "
    "ocr realtime rerank responses video_generation";

// "": the catalog does not have this entry.
std::string CatalogServiceOf(const Json& entry) {
  if (const std::string mode = TextIn(entry, "mode"); !mode.empty() && !MatchesAny(kServedModes, mode)) {
    return "";
  }
  const std::string name = TextIn(entry, "litellm_provider");
  for (const auto& [theirs, ours] : kOtherNames) {
    if (name == theirs) {
      return std::string(ours);
    }
  }
  const bool is_ranker = name == "vertex_ai" && TextIn(entry, "mode") == "rerank";
  const bool is_partner = name.starts_with("vertex_ai-") && name.ends_with("_models");
  // Gemini's other models have the same prices there as in the service "gemini".
  const bool has_surcharge = name.starts_with("vertex_ai") && entry.contains("regional_endpoint_uplift_multiplier");
  // Each service retires a model on a day of its own.
  const bool retires = name.starts_with("vertex_ai") && entry.contains("deprecation_date");
  if (is_ranker || is_partner || has_surcharge || retires) {
    return "vertex";
  }
  return MatchesAny(kSameNames, name) ? name : "";
}

// Such as "1024-x-1024/dall-e-2".
bool IsImageVariant(std::string_view name) {
  const size_t digits = std::min(name.find_first_not_of("0123456789"), name.size());
  return (digits > 0 && name.substr(digits).starts_with("-x-")) ||
         MatchesAny("low/* medium/* high/* standard/* hd/*", name);
}

Words WordsIn(const Json& entry, std::string_view name) {
  Words words;
  for (const Json& word : MemberOf(entry, name)) {
    if (word.is_string()) {
      words.push_back(word.get<std::string>());
    }
  }
  return words;
}

bool Supports(const Json& entry, const std::string& feature) {
  return MemberOf(entry, "supports_" + feature) == true;
}

Words InputModalitiesOf(const Json& entry) {
  Words words = WordsIn(entry, "supported_modalities");
  if (!words.empty()) {
    return words;
  }
  if (TextIn(entry, "mode") == "audio_transcription") {
    return {"audio"};
  }
  words = {"text"};
  for (const auto& [modality, feature] :
       {std::pair{"image", "vision"}, {"audio", "audio_input"}, {"video", "video_input"}, {"file", "pdf_input"}}) {
    if (Supports(entry, feature)) {
      words.emplace_back(modality);
    }
  }
  return words;
}

Words OutputModalitiesOf(const Json& entry) {
  Words words = WordsIn(entry, "supported_output_modalities");
  if (!words.empty()) {
    return words;
  }
  const std::string mode = TextIn(entry, "mode");
  if (mode == "audio_speech") {
    return {"audio"};
  }
  if (mode == "video_generation") {
    return {"video"};
  }
  words = {mode.starts_with("image_") ? "image" : mode == "embedding" ? "embedding" : "text"};
  if (Supports(entry, "audio_output")) {
    words.emplace_back("audio");
  }
  return words;
}

Words ReasoningLevelsOf(const Json& entry) {
  Words words = WordsIn(entry, "reasoning_effort_levels");
  if (words.empty() && Supports(entry, "reasoning")) {
    words = {"none", "minimal", "low", "medium", "high", "xhigh", "max"};
    std::erase_if(words, [&entry](const std::string& level) {
      return !MatchesAny("low medium high", level) && !Supports(entry, level + "_reasoning_effort");
    });
  }
  return words;
}

// Without the prefix by which LiteLLM selects the service.
std::string NameInService(const Json& entry, const std::string& name) {
  return std::string(absl::StripPrefix(absl::StripPrefix(name, TextIn(entry, "litellm_provider") + "/"), "vertex_ai/"));
}

void AddRetirement(const Json& entry, Json& model) {
  constexpr size_t kSuccessorBytesMax = 256;
  const std::string day = TextIn(entry, "deprecation_date");
  absl::Time parsed;
  if (!absl::ParseTime("%E4Y-%m-%d", day, &parsed, /*err=*/nullptr) || parsed <= absl::UnixEpoch()) {
    return;
  }
  model["retires_at"] = absl::FormatTime("%Y-%m-%dT00:00:00Z", parsed, absl::UTCTimeZone());
  std::string successor = NameInService(entry, TextIn(entry, "successor_model"));
  if (CatalogServiceOf(entry) == "azure") {  // The list has two names for it.
    successor = std::string(absl::StripPrefix(absl::StripPrefix(successor, "azure/"), "azure_ai/"));
  }
  if (!successor.empty() && successor.size() <= kSuccessorBytesMax) {
    model["successor"] = successor;
  }
}

Json CatalogModelOf(const std::string& name, const Json& entry) {
  Json model = Json::object({{"id", name}});
  for (const auto& [ours, theirs] :
       {std::pair{"context_window", "max_input_tokens"}, {"max_output_tokens", "max_output_tokens"}}) {
    if (const Json& tokens = MemberOf(entry, theirs); tokens.is_number() && tokens >= 1.0 && tokens < 1e9) {
      model[ours] = tokens.get<int64_t>();
    }
  }
  for (const auto& [field, words] : {std::pair{"input_modalities", InputModalitiesOf(entry)},
                                     {"output_modalities", OutputModalitiesOf(entry)},
                                     {"reasoning_levels", ReasoningLevelsOf(entry)}}) {
    if (!words.empty() && words != Words{"text"}) {
      model[field] = words;
    }
  }
  if (Json prices = PricesOf(name, entry); !prices.empty()) {
    model["prices"] = std::move(prices);
  }
  AddRetirement(entry, model);
  return model;
}

// The model then keeps its earlier price, or gets an estimate.
void RemoveImplausiblePrices(const std::string& service, Json& model, PriceList& list) {
  for (const Json& price : MemberOf(model, "prices")) {
    if (const std::string rate = ImplausibleRateOf(model, price); !rate.empty()) {
      list.implausible.insert(
          absl::StrCat(service, "/", TextIn(model, "id"), ": ", rate, " is implausible and not applied"));
      model.erase("prices");
      return;
    }
  }
}

// Copying a value is recursive.
bool IsShallowJson(std::string_view text) {
  constexpr int kDepthMax = 32;
  int deepest = 0;
  const auto measure = [&deepest](int depth, auto /*event*/, const auto& /*value*/) {
    deepest = std::max(deepest, depth);
    return false;
  };
  return !ParseJson(text, measure).is_discarded() && deepest <= kDepthMax;
}

}  // namespace

absl::StatusOr<PriceList> ReadPriceList(std::string_view text) {
  constexpr size_t kNameBytesMax = 128;
  if (text.find("\"litellm_provider\"") == std::string_view::npos) {
    return NotFound("it is not LiteLLM's price list: no entry has a litellm_provider");
  }
  const Json entries = IsShallowJson(text) ? ParseOrderedJson(text) : Json();
  if (!entries.is_object()) {
    return InvalidArgument("the price list is not a valid JSON object; its download may be incomplete");
  }
  PriceList list;
  for (const auto& item : entries.items()) {
    const Json& entry = item.value();
    const std::string service = CatalogServiceOf(entry);
    std::string name = NameInService(entry, item.key());
    if (service.empty() || name.empty() || name.size() > kNameBytesMax || IsImageVariant(name)) {
      continue;
    }
    name.insert(0, TextIn(entry, "litellm_provider") == "aws_polly" ? "polly-" : "");
    AccountForPriceFields(entry, list);
    Json model = CatalogModelOf(name, entry);
    RemoveImplausiblePrices(service, model, list);
    if (model.size() > 1) {
      list.catalog[service].emplace(name, std::move(model));
    }
  }
  return list;
}

}  // namespace aurora::litellm
