// Api: how one kind of detector is called, and how its response is read. Thread: immutable.
// Errors: a response that does not have the documented form is a problem, and never counts as a clean text.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/base/json/json.h"
#include "dataplane/guardrails/remote/finding.h"
#include "dataplane/guardrails/remote/request.h"

namespace aurora::remote_guard {

using Texts = std::span<const std::string_view>;

// What a call depends on besides its texts. The pointers are into the snapshot.
struct Context {
  const model::Catalog* catalog = nullptr;
  const model::Provider* server = nullptr;  // that of the guardrail's URL
  bool output = false;
  std::string user_path = {};
};

struct Response {
  std::vector<Finding> findings = {};  // one for each text, or a single one for Joined(texts)
  std::string message = {};            // for the client
  std::string problem = {};            // if there are no findings
};

// Which texts may share a call.
enum class Packing : uint8_t {
  kAll,          // the server gets a list, and judges each text separately
  kShort,        // neighbours can dilute a verdict, so only identifiers do, and short texts if there are many
  kIdentifiers,  // neighbours change which names are found, and the prompt cache needs the same ones on every node
};

class Api {
 public:
  struct Traits {
    Packing packing = Packing::kAll;
    size_t texts_per_call = 32;
    bool replaces = false;  // a finding may have a replacement
    bool sends_user_path = false;
    bool billed = false;  // its calls are charged to the checked request
  };

  virtual ~Api() = default;
  virtual Traits traits() const = 0;
  virtual Request Write(const Context& context, Texts texts) const = 0;
  // `status`: 0 if there was no response.
  Response Read(const Request& request, Texts texts, int status, std::string_view body) const;

 private:
  // No findings: the response is invalid.
  virtual Response Parse(dialect::Json body, Texts texts) const = 0;
};

// For a server that takes one text. It is valid UTF-8, and a single text keeps its offsets.
std::string Joined(Texts texts);
// A JSON array of strings.
std::string QuotedList(Texts texts);
// The decoded text of a JSON string; "" for other values.
std::string TextOf(dialect::Json value);

struct PresidioSettings {
  std::vector<std::string> entities;  // as Presidio names them
  std::string language;
  double score_threshold = 0;
  std::function<bool(std::string_view)> allows;  // whether a value may stay
};

// Empty `categories` mean all.
std::unique_ptr<const Api> WebhookApi(std::string guardrail);
std::unique_ptr<const Api> JudgeApi(std::string model, std::string prompt);
std::unique_ptr<const Api> LlamaGuardApi(std::string model, std::vector<std::string> categories);
std::unique_ptr<const Api> ModerationApi(std::string model, std::vector<std::string> categories);
std::unique_ptr<const Api> PresidioApi(const PresidioSettings& settings);
std::unique_ptr<const Api> BedrockApi(std::string provider, std::string_view id, std::string_view version);

}  // namespace aurora::remote_guard
