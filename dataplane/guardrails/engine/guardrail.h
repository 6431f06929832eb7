// Guardrail and Workflow: the operator's rules as plain values, converted from the stored policy.
// Source: proto/aurora/v1/policy.proto. Thread: a value.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/base/types/types.h"
#include "dataplane/guardrails/detect/detector.h"
#include "dataplane/guardrails/pii/pii.h"
#include "shared/base/time.h"

namespace aurora::remote_guard {
struct Service;
}  // namespace aurora::remote_guard

namespace aurora::guard {

enum class Type : uint8_t {
  kSystemPrompt,
  kRegexBlock,
  kPiiRedact,
  kSensitiveData,
  kLengthLimit,
  kLlmJudge,
  kWebhook,
  kRemote,  // a vendor's detector, which gets texts with the escapes of their JSON decoded
  kUnknown,
};

// What is done with a finding. pii_redact always redacts, and a webhook's replacement is always made.
enum class Action : uint8_t {
  kBlock,
  kWithhold,
  kRedact,  // a finding without a span is withheld
};

// What is done with a file that is neither text nor media.
enum class Files : uint8_t { kAsOnError, kAllow, kWithhold, kBlock };

// Who has written a text, as bits of a mask.
enum Author : uint8_t { kBySystem = 1, kByUser = 2, kByAssistant = 4, kByTool = 8 };
inline constexpr uint8_t kAllAuthors = 15;

// Where the text of a system_prompt goes.
enum class PromptMode : uint8_t { kInject, kPrepend, kAppend, kReplace };

struct Guardrail {
  std::string name;
  Type type = Type::kRegexBlock;
  bool input = true;    // checks requests
  bool output = false;  // checks answers
  bool enabled = true;
  bool block_on_error = true;  // a text that cannot be checked is refused
  int32_t order = 0;           // lower first
  std::string user_path;       // "" = all users
  Action action = Action::kBlock;
  bool monitor = false;  // the action is only recorded
  Files files = Files::kAsOnError;
  uint64_t identity = 0;  // A hash of the settings that decide what passes it.

  std::string text;  // system_prompt: the text; llm_judge: the prompt
  PromptMode mode = PromptMode::kInject;
  std::vector<std::string> patterns;
  std::vector<std::string> rules;  // the name of each pattern; or none
  bool ignore_case = false;
  bool spares_system = false;  // system prompts and the inputs of embeddings are not checked
  std::string message;         // for a caller whose text was blocked; "" = the built-in one
  uint8_t entities = pii::kAllEntities;
  std::string replacement;     // "" = the name of the entity: "[EMAIL]"
  bool restore = false;        // the answer gets back what was replaced in the request
  int64_t characters_max = 0;  // 0 = no limit
  int64_t messages_max = 0;
  std::string model;                              // of one that calls a model: the name that a client would use
  std::string provider;                           // of one that calls a provider, but no model
  std::shared_ptr<const model::Provider> server;  // of a guardrail with a URL; null: it cannot be called
  Duration timeout = Duration::Seconds(5);
  std::shared_ptr<const detect::Detector> detector;      // sensitive_data; null: it cannot check anything
  std::shared_ptr<const remote_guard::Service> service;  // how a server is called, and what it has returned before
  uint8_t roles = kAllAuthors;                           // whose texts in a request a server gets

  bool Reads(bool response) const { return type != Type::kSystemPrompt && (response ? output : input); }
  // Whether the values that it restores stay hidden in later requests.
  bool Remembers() const { return restore && detector != nullptr && !monitor; }
  bool CallsServer() const { return type == Type::kLlmJudge || type == Type::kWebhook || type == Type::kRemote; }
};

struct Workflow {
  std::string name;
  std::string provider;   // "" = any
  std::string model;      // "" = any
  std::string user_path;  // "" = all users
  bool guardrails = true;
  bool usage = true;
  bool fallback = true;
  bool cache = true;
  bool budget = true;
  bool audit = false;               // what is asked and answered is kept
  std::vector<std::string> refs;    // names of guardrails, in the order in which they run; empty = those of the user
  std::vector<std::string> exempt;  // names of guardrails of the user that do not run
};

}  // namespace aurora::guard
