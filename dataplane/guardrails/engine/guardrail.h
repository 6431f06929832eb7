// Guardrail and Workflow: the operator's rules as plain values, converted from the stored policy.
// Source: proto/aurora/v1/policy.proto. Thread: a value.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/base/types/types.h"
#include "dataplane/guardrails/pii/pii.h"
#include "shared/base/time.h"

namespace aurora::guard {

enum class Type : uint8_t { kSystemPrompt, kRegexBlock, kPiiRedact, kLengthLimit, kLlmJudge, kWebhook, kUnknown };

// Where the text of a system_prompt goes.
enum class PromptMode : uint8_t { kInject, kPrepend, kAppend, kReplace };

// What a server says of the texts that it was asked about.
enum class Opinion : uint8_t {
  kPass,
  kBlock,
  kReplace,  // only a webhook
  kNone,     // there is no reply that this gateway understands
};

struct Guardrail {
  std::string name;
  std::string_view lasting_name;  // the same, valid until the process ends, for records that outlive the policy
  Type type = Type::kRegexBlock;
  bool input = true;    // checks requests
  bool output = false;  // checks answers
  bool enabled = true;
  bool block_on_error = true;  // a text that cannot be checked is refused
  int32_t order = 0;           // lower first
  std::string user_path;       // "" = all users

  std::string text;  // system_prompt: the text; llm_judge: the prompt
  PromptMode mode = PromptMode::kInject;
  std::vector<std::string> patterns;
  bool ignore_case = false;
  bool spares_system = false;  // system prompts are not checked
  std::string message;         // for a caller whose text was blocked; "" = the built-in one
  uint8_t entities = pii::kAllEntities;
  std::string replacement;     // "" = the name of the entity: "[EMAIL]"
  bool restore = false;        // the answer gets back what was replaced in the request
  int64_t characters_max = 0;  // 0 = no limit
  int64_t messages_max = 0;
  std::string model;                              // llm_judge: the name that a client would use
  std::string url;                                // webhook
  std::shared_ptr<const model::Provider> server;  // that of `url`; null: it cannot be asked
  Duration timeout = Duration::Seconds(5);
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
  bool audit = false;             // what is asked and answered is kept
  std::vector<std::string> refs;  // names of guardrails, in the order in which they run; empty = those of the user
};

}  // namespace aurora::guard
