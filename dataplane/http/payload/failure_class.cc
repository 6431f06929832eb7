#include "dataplane/http/payload/failure_class.h"

#include <algorithm>
#include <charconv>
#include <span>
#include <string>

#include "dataplane/base/scan/scan.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/http/payload/opening.h"
#include "shared/http/message.h"

namespace aurora::llm {
namespace {

struct FailureSign {
  std::string_view text;
  FailureClass failure;
};

// Values of an error's `code`, `type`, `status` or `details.error_code`.
constexpr FailureSign kFailureCodes[] = {
    {"context_length_exceeded", FailureClass::kContextWindow},    // OpenAI, Azure, Groq, Cerebras
    {"exceed_context_size_error", FailureClass::kContextWindow},  // llama.cpp
    {"tokens_limit_reached", FailureClass::kContextWindow},       // GitHub Models
    {"content_filter", FailureClass::kContentPolicy},             // Azure
    {"content_policy_violation", FailureClass::kContentPolicy},   // OpenAI
    {"moderation_blocked", FailureClass::kContentPolicy},
    {"cyber_policy", FailureClass::kContentPolicy},
    {"bio_policy", FailureClass::kContentPolicy},
    {"misalignment_policy_violation", FailureClass::kContentPolicy},
    {"image_content_policy_violation", FailureClass::kContentPolicy},
    {"data_inspection_failed", FailureClass::kContentPolicy},    // Alibaba
    {"invalid_encrypted_content", FailureClass::kOtherAccount},  // OpenAI
    {"data_residency_mismatch", FailureClass::kOtherAccount},
    {"compaction_signature_invalid", FailureClass::kOtherAccount},  // Anthropic
    {"organization_not_enrolled_in_beta", FailureClass::kOtherAccount},
    // These two concern the user profile that a client has named, so the credential must get no cooldown.
    {"linked_organization_billing_unavailable", FailureClass::kOtherAccount},
    {"linked_organization_spend_limit_reached", FailureClass::kOtherAccount},
    {"request_body_timeout", FailureClass::kModel},  // Anthropic's 400 in the place of a 408
    {"organization_on_hold", FailureClass::kCredential},
    {"claude_code_key_creator_not_member", FailureClass::kCredential},
    {"cmek_key_disabled", FailureClass::kCredential},
    {"cmek_key_network_blocked", FailureClass::kCredential},
    {"contract_spend_limit_reached", FailureClass::kCredential},
    {"enforced_spend_limit_reached", FailureClass::kCredential},
    {"invalid_api_key", FailureClass::kCredential},  // OpenAI
    {"credit_balance_exhausted", FailureClass::kCredential},
    {"usage_limit_exceeded", FailureClass::kCredential},
    {"organization_spend_limit_exceeded", FailureClass::kCredential},
    {"organization_usage_limit_exceeded", FailureClass::kCredential},
    {"project_spend_limit_exceeded", FailureClass::kCredential},
    {"billing_hard_limit_reached", FailureClass::kCredential},
    {"billing_not_active", FailureClass::kCredential},
    {"billing_error", FailureClass::kCredential},            // Anthropic
    {"organization_restricted", FailureClass::kCredential},  // Groq
    {"Arrearage", FailureClass::kCredential},                // Alibaba
};

// The same for an error inside a response with status 200, with the types of Amazon's exception frames. Any other name
// is a server error.
constexpr FailureSign kEventCodes[] = {
    {"rate_limit_exceeded", FailureClass::kRateLimited},
    {"rate_limit_error", FailureClass::kRateLimited},
    {"too_many_requests", FailureClass::kRateLimited},
    {"insufficient_quota", FailureClass::kRateLimited},
    {"RESOURCE_EXHAUSTED", FailureClass::kRateLimited},
    {"throttlingException", FailureClass::kRateLimited},
    {"serviceQuotaExceededException", FailureClass::kRateLimited},
    {"flex_unavailable", FailureClass::kRateLimited},
    {"authentication_error", FailureClass::kCredential},
    {"modelTimeoutException", FailureClass::kModel},
    {"modelStreamErrorException", FailureClass::kModel},
    {"invalid_request_error", FailureClass::kNone},
    {"invalid_prompt", FailureClass::kNone},
    {"INVALID_ARGUMENT", FailureClass::kNone},
    {"validationException", FailureClass::kNone},
    {"not_found_error", FailureClass::kNone},
    {"permission_error", FailureClass::kNone},
    {"request_too_large", FailureClass::kNone},
    {"conflict_error", FailureClass::kNone},
    {"invalid_request", FailureClass::kNone},
    {"resource_not_found", FailureClass::kNone},
    {"vector_store_timeout", FailureClass::kModel},
    // A failed response of OpenAI has these for an image of the client.
    {"invalid_image", FailureClass::kNone},
    {"invalid_image_format", FailureClass::kNone},
    {"invalid_image_mode", FailureClass::kNone},
    {"invalid_image_url", FailureClass::kNone},
    {"invalid_base64_image", FailureClass::kNone},
    {"image_too_large", FailureClass::kNone},
    {"image_too_small", FailureClass::kNone},
    {"image_parse_error", FailureClass::kNone},
    {"image_file_too_large", FailureClass::kNone},
    {"image_file_not_found", FailureClass::kNone},
    {"unsupported_image_media_type", FailureClass::kNone},
    {"empty_image_file", FailureClass::kNone},
    {"failed_to_download_image", FailureClass::kNone},
};

// Amazon's errors with status 400 that are no fault of the request. All but the first are among those that botocore
// retries for any service.
constexpr FailureSign kAmazonErrors[] = {
    {"ServiceQuotaExceededException", FailureClass::kOversized},  // Waiting does not help.
    {"ThrottlingException", FailureClass::kRateLimited},
    {"Throttling", FailureClass::kRateLimited},
    {"ThrottledException", FailureClass::kRateLimited},
    {"RequestThrottled", FailureClass::kRateLimited},
    {"RequestThrottledException", FailureClass::kRateLimited},
    {"RequestLimitExceeded", FailureClass::kRateLimited},
    {"LimitExceededException", FailureClass::kRateLimited},
    {"TooManyRequestsException", FailureClass::kRateLimited},
    {"ProvisionedThroughputExceededException", FailureClass::kRateLimited},
    {"RequestTimeout", FailureClass::kModel},
    {"RequestTimeoutException", FailureClass::kModel},
};

// How the messages begin that reject a credential with status 400 or 403.
constexpr std::string_view kCredentialMessages[] = {
    "Your credit balance is too low",  // Anthropic
    "You have reached your specified",
    "This organization has been disabled",
    "API key not valid",  // Google
    "API key expired",
    "Your API key was reported as leaked",
    "Permission denied: Consumer",
    "This API method requires billing",
    "Incorrect API key provided",  // xAI
    "Your API key is currently blocked",
    "Your newly created team doesn't have any credits",
    "The security token included in the request is",  // Amazon
    "The request signature we calculated does not match",
    "Authentication failed: Please make sure your API Key",
    "Invalid API Key format",
    "Bearer Token has expired",
    "Authorization failed",  // NVIDIA
    "Key limit exceeded",    // OpenRouter
};

// The same with status 429. Waiting does not help against these.
constexpr std::string_view kSpendingCapMessages[] = {
    "You have reached your API usage limits",  // Anthropic
    "This request would exceed your account's monthly spend limit",
    "Your project has exceeded its monthly spending cap",  // Google
    "Your prepayment credits are depleted",
};

// The request alone exceeds a quota.
constexpr std::string_view kTooLargeMessage = "Request too large";

// In lower case.
constexpr std::string_view kContextPhrases[] = {
    "prompt is too long",                        // Anthropic
    "exceed context limit",                      // Anthropic, of input and max_tokens together
    "maximum context length",                    // OpenAI, vLLM, SGLang, DeepSeek, Mistral, OpenRouter
    "exceeds the context window",                // OpenAI's Responses
    "input tokens exceed the configured limit",  // OpenAI
    "exceeds the maximum number of tokens",      // Gemini
    "but model only supports up to",             // Vertex AI
    "input is too long",                         // Bedrock
    "too many input tokens",                     // Bedrock
    "maximum prompt length",                     // xAI
    "too many tokens",                           // Cohere
    "tokens (prompt and prediction) cannot",     // Cohere
    "exceeds the available context size",        // llama.cpp
    "context size has been exceeded",            // llama.cpp
    "longer than the model's context length",    // SGLang
    "exceeds the maximum allowed length",        // SGLang
    "longer than the maximum model length",      // vLLM
    "reduce the length of the messages",         // Groq, Cerebras
    "`inputs` tokens + `max_new_tokens`",        // Together, Hugging Face
    "greater than the context length",           // LM Studio
    "with context length of only",               // LM Studio
    "exceeds the context length",                // Ollama
    "longer than the context length",            // Ollama
    "the model's context length is only",        // vLLM
    "cannot be greater than max_model_len",      // vLLM, of max_tokens alone
    "`inputs` must have less than",              // Hugging Face
};

constexpr FailureSign kFailureMessages[] = {
    {"content filtering policy", FailureClass::kContentPolicy},                // Anthropic
    {"content management policy", FailureClass::kContentPolicy},               // Azure
    {"violating our usage policy", FailureClass::kContentPolicy},              // OpenAI
    {"Content violates usage guidelines", FailureClass::kContentPolicy},       // xAI
    {"Content Exists Risk", FailureClass::kContentPolicy},                     // DeepSeek
    {"Your input was flagged", FailureClass::kContentPolicy},                  // OpenRouter
    {"Invalid `signature` in `thinking` block", FailureClass::kOtherAccount},  // Anthropic
    {"Corrupted thought signature", FailureClass::kOtherAccount},              // Google
};

constexpr FailureSign kUnknownModelCodes[] = {
    {"model_not_found", FailureClass::kUnknownModel},       // OpenAI, Groq, Cerebras
    {"model_decommissioned", FailureClass::kUnknownModel},  // Groq
    {"model_not_available", FailureClass::kUnknownModel},   // Together
    {"invalid_model", FailureClass::kUnknownModel},         // Mistral
    {"DeploymentNotFound", FailureClass::kUnknownModel},    // Azure
    {"ModelDeprecated", FailureClass::kUnknownModel},
};

// How the messages begin that report an unknown model with status 400.
constexpr std::string_view kUnknownModelMessages[] = {
    "The provided model identifier is invalid",  // Bedrock
    "Model Not Exist",                           // DeepSeek
    "Model not found",                           // xAI, Fireworks
};

// The same with status 404 or 410, in any case. A missing file, response or path has another subject.
constexpr std::string_view kModelSubjects[] = {
    "model",                   // Anthropic, Gemini, Cohere, Ollama
    "the model",               // OpenAI, vLLM
    "this model",              // Bedrock, Gemini
    "publisher model",         // Vertex AI
    "no endpoints found for",  // OpenRouter
};

std::string_view Unquoted(std::string_view value) {
  return value.size() >= 2 && value.front() == '"' ? value.substr(1, value.size() - 2) : std::string_view();
}

// The parts of an error in any protocol. Texts keep their escapes.
struct ErrorParts {
  std::string_view names[5];
  std::string_view amazon_type = {};
  std::string_view message;
  int status = 0;  // if the error states one
};

// `error` is the object that has the code and the message, or the message alone.
ErrorParts PartsOf(std::string_view error) {
  ErrorParts parts{.names = {}, .message = Unquoted(error)};
  size_t count = 0;
  for (const std::string_view member : {"code", "details.error_code", "type", "status"}) {
    const std::string_view value = FindMember(error, member);
    const std::string_view name = parts.names[count++] = value.starts_with('"') ? Unquoted(value) : value;
    int status = 0;
    if (name.size() == 3 && std::from_chars(name.data(), name.data() + 3, status).ec == std::errc() && status >= 400 &&
        status < 600) {
      parts.status = status;
    }
  }
  for (const std::string_view member : {"message", "Message", "detail"}) {
    parts.message = parts.message.empty() ? Unquoted(FindMember(error, member)) : parts.message;
  }
  parts.amazon_type = Unquoted(FindMember(error, "__type"));
  return parts;
}

template <size_t N>
std::optional<FailureClass> ClassOfNames(const ErrorParts& parts, const FailureSign (&signs)[N]) {
  for (const std::string_view name : parts.names) {
    for (const FailureSign& sign : signs) {
      if (name == sign.text) {
        return sign.failure;
      }
    }
  }
  return std::nullopt;
}

FailureClass ClassOfRejection(const ErrorParts& parts) {
  if (const std::optional<FailureClass> named = ClassOfNames(parts, kFailureCodes)) {
    return *named;
  }
  for (const std::string_view start : kCredentialMessages) {
    // Validation errors begin with the name of the client's field: "NAME: Extra inputs are not permitted".
    if (parts.message.starts_with(start) && !scan::Contains(parts.message, "Extra inputs are not permitted")) {
      return FailureClass::kCredential;
    }
  }
  for (const FailureSign& sign : kFailureMessages) {
    if (scan::Contains(parts.message, sign.text)) {
      return sign.failure;
    }
  }
  return SaysContextIsFull(parts.message) ? FailureClass::kContextWindow : FailureClass::kNone;
}

FailureClass ClassOfErrorInSuccess(const ErrorParts& parts) {
  const FailureClass stated = parts.status != 0 ? ClassOfStatus(parts.status)
                                                : ClassOfNames(parts, kEventCodes).value_or(FailureClass::kServerError);
  if (stated == FailureClass::kRateLimited && parts.message.starts_with(kTooLargeMessage)) {
    return FailureClass::kOversized;
  }
  // A rate limit may speak of too many tokens too.
  const FailureClass rejection = stated == FailureClass::kRateLimited ? stated : ClassOfRejection(parts);
  return rejection == FailureClass::kNone ? stated : rejection;
}

bool ReportsUnknownModel(const ErrorParts& parts, std::span<const std::string_view> starts) {
  const auto begins = [&parts](std::string_view start) { return http::StartsWithIgnoreCase(parts.message, start); };
  return ClassOfNames(parts, kUnknownModelCodes).has_value() || std::ranges::any_of(starts, begins);
}

FailureClass ClassOfError(int status, const ErrorParts& parts) {
  if (status == 404 || status == 410) {
    return ReportsUnknownModel(parts, kModelSubjects) ? FailureClass::kUnknownModel : FailureClass::kNone;
  }
  if (const std::optional<FailureClass> of_amazon = ClassOfAmazonError(parts.amazon_type)) {
    return *of_amazon;
  }
  // With 403, OpenAI's model_not_found concerns one credential.
  return status == 400 && ReportsUnknownModel(parts, kUnknownModelMessages) ? FailureClass::kUnknownModel
                                                                            : ClassOfRejection(parts);
}

FailureClass ClassOfObject(std::string_view object, int status) {
  const bool success = status < 300;
  // The searches spare most responses the reader.
  if (success && !scan::Contains(object, "\"error\"") && !scan::Contains(object, "\"blockReason\"")) [[likely]] {
    return FailureClass::kNone;
  }
  const EventFacts facts = ReadFactsOfDocument(object);
  return success ? ClassOf(facts) : ClassOfError(status, PartsOf(facts.error.empty() ? object : facts.error));
}

FailureClass ClassOf429(std::string_view object) {
  const std::string_view error = FindMember(object, "error");
  const ErrorParts parts = PartsOf(HoldsError(error) ? error : object);
  const auto begins = [&parts](std::string_view start) { return parts.message.starts_with(start); };
  if (parts.names[0] == "insufficient_quota" || ClassOfNames(parts, kFailureCodes) == FailureClass::kCredential ||
      std::ranges::any_of(kSpendingCapMessages, begins) || std::ranges::any_of(kCredentialMessages, begins)) {
    return FailureClass::kCredential;
  }
  return parts.message.starts_with(kTooLargeMessage) ? FailureClass::kOversized : FailureClass::kNone;
}

}  // namespace

FailureClass ClassOfStatus(int status) {
  if (status == 429 || status >= 500) {
    return status == 429 ? FailureClass::kRateLimited : FailureClass::kServerError;
  }
  if (status == 401 || status == 402) {
    return FailureClass::kCredential;
  }
  return status == 408 || status == 424 ? FailureClass::kModel : FailureClass::kNone;
}

FailureClass ClassOf(const EventFacts& facts) {
  if (facts.error.empty()) {
    return facts.blocked ? FailureClass::kContentPolicy : FailureClass::kNone;
  }
  ErrorParts parts = PartsOf(facts.error);
  parts.names[4] = facts.type;  // Amazon names an exception only in its frame
  return ClassOfErrorInSuccess(parts);
}

std::optional<FailureClass> ClassOfAmazonError(std::string_view type) {
  type = type.substr(0, type.find(':'));
  return ClassOfNames({.names = {type.substr(type.rfind('#') + 1)}, .message = {}}, kAmazonErrors);
}

std::optional<FailureClass> ClassOfCode(std::string_view code) {
  const ErrorParts parts{.names = {code}, .message = {}};
  const std::optional<FailureClass> of_rejection = ClassOfNames(parts, kFailureCodes);
  return of_rejection.has_value() ? of_rejection : ClassOfNames(parts, kEventCodes);
}

std::string_view RetryDelayIn(std::string_view body) {
  constexpr std::string_view kName = "\"retryDelay\"";
  const size_t name = body.find(kName);
  const size_t begin = name == std::string_view::npos ? name : body.find('"', name + kName.size());
  return begin == std::string_view::npos ? "" : body.substr(begin + 1, body.find('"', begin + 1) - begin - 1);
}

bool HasError(std::string_view object) {
  return HoldsError(FindMember(object, "error"));
}

bool IsContextCode(std::string_view code) {
  return ClassOfNames({.names = {code}, .message = {}}, kFailureCodes) == FailureClass::kContextWindow;
}

bool SaysContextIsFull(std::string_view message) {
  std::string lower(message.substr(0, kErrorBytesMax));
  for (char& c : lower) {
    c = c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c;
  }
  return std::any_of(std::begin(kContextPhrases), std::end(kContextPhrases),
                     [&lower](std::string_view phrase) { return scan::Contains(lower, phrase); });
}

std::optional<FailureClass> FailureDetector::Read(std::string_view start, bool complete) {
  const size_t most = body_ == Body::kEventsAfterOpening ? kFailureStartMax : kErrorBytesMax;
  const std::string_view part = start.substr(0, most);
  std::optional<FailureClass> failure = body_ == Body::kWhole ? ReadObject(part) : ReadEvents(part);
  if (!failure && complete && body_ != Body::kWhole && start.size() <= most && !part.empty()) {
    failure = ReadEvent(part.substr(begin_));  // the last event may lack its blank line
    const char end = part[std::min(part.find_last_not_of(" \r\n"), part.size() - 1)];
    failure = failure == FailureClass::kNone && end != '}' && end != ']' ? std::nullopt : failure;  // it is cut
  }
  decided_ = failure.has_value();
  return failure || (!complete && start.size() <= most) ? failure : FailureClass::kNone;
}

// Empty: the event does not tell.
std::optional<FailureClass> FailureDetector::ReadEvent(std::string_view raw) {
  const size_t line = scan::Find(raw, "data");
  // Only data of several lines needs to be joined.
  std::string joined(scan::Find(raw, "data", line + 1) == std::string_view::npos ? 0 : raw.size(), '\0');
  const SseEvent event = ParseSseEvent(raw, joined.data());
  if (!event.has_data && !event.frame) {
    return std::nullopt;
  }
  const EventFacts facts = ReadFacts(event);
  const FailureClass failure = ClassOf(facts);
  if (failure == FailureClass::kNone && facts.error.empty() && event.has_data && body_ == Body::kEventsAfterOpening &&
      LacksContent(facts.type, event.data)) {
    opened_ = true;
    return std::nullopt;
  }
  return failure;
}

std::optional<FailureClass> FailureDetector::ReadEvents(std::string_view start) {
  while (read_ < start.size()) {
    const SseSplitter::Step step = splitter_.Next(start.substr(read_));
    read_ += static_cast<uint32_t>(step.bytes);
    if (!step.complete) {
      break;
    }
    const std::string_view event = start.substr(begin_, read_ - begin_);
    begin_ = read_;
    if (const std::optional<FailureClass> failure = ReadEvent(event)) {
      return failure;
    }
  }
  return std::nullopt;
}

// Google's streams and some of its errors are arrays, of which the first object is read.
std::optional<FailureClass> FailureDetector::ReadObject(std::string_view start) {
  for (; read_ < start.size(); ++read_) {
    const char c = start[read_];
    if (in_string_) {
      in_string_ = escaped_ || c != '"';
      escaped_ = !escaped_ && c == '\\';
    } else if (c == '{') {
      begin_ = depth_++ == 0 ? read_ : begin_;
    } else if (depth_ == 0 && std::string_view("[ \t\r\n").find(c) == std::string_view::npos) {
      return FailureClass::kNone;
    } else if (c == '}' && --depth_ == 0) {
      const std::string_view object = start.substr(begin_, read_ + 1 - begin_);
      return status_ == 429 ? ClassOf429(object) : ClassOfObject(object, status_);
    } else {
      in_string_ = c == '"';
    }
  }
  return std::nullopt;
}

}  // namespace aurora::llm
