// Plan: the guardrails that apply to the requests of one workflow or user path, compiled once when the policy changes.
// Source: docs/guides/guardrails.md. Thread: immutable, shared by all loops.
// Order: the texts are checked first, guardrail by guardrail. Then the judges are asked, and what was taken out
// of a request is put back into its answer. System prompts are put in last, so that no guardrail checks what another
// one wrote.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "dataplane/guardrails/engine/clean_texts.h"
#include "dataplane/guardrails/engine/found_values.h"
#include "dataplane/guardrails/engine/guardrail.h"
#include "dataplane/guardrails/engine/stage.h"

namespace aurora::objects {
class Registry;
}  // namespace aurora::objects

namespace aurora::guard {

using GuardrailPtr = std::shared_ptr<const Guardrail>;

// What a pass over a complete stream that has been checked knows about it (dataplane/guardrails/engine/text_pass.h).
struct Rereading {
  std::set<uint64_t> resumed;  // texts that have continued after the next one began; they are not cut there again
};

// What is done with the texts of one direction.
struct Checks {
  std::vector<std::shared_ptr<const Stage>> stages;
  std::vector<const Guardrail*> lengths;
  std::vector<const Guardrail*> judges;  // those that ask another server
  std::shared_ptr<CleanTexts> clean;     // the texts that all stages have passed; null: none is remembered
  uint32_t number = 0;                   // tells these checks from all others that share `clean`
  Rereading* rereading = nullptr;        // null in all plans of a policy
  // An earlier check has done that. Another correction could give the rest of a text to the next one.
  bool indexes_corrected = false;
  bool before_translation = false;  // which reads the result in the place of a client
  bool reads_names = false;         // see Stage::FindsByName
  uint8_t authors = kAllAuthors;    // whose texts in a request the stages get

  // How many of the first stages pass this complete text unchanged.
  size_t CountPassing(std::string_view text, const Traits& traits) const;
  bool empty() const { return stages.empty() && lengths.empty() && judges.empty(); }
};

struct Plan {
  std::vector<GuardrailPtr> guardrails;  // those that are enforced, in order
  Checks input;
  Checks output;
  std::vector<const Guardrail*> prompts;
  std::vector<const Guardrail*> prompts_of_models;  // if the model is unknown: these fail on a conversation
  std::shared_ptr<const Plan> restoring;  // gives answers their originals after the judges; null: `output` does
  std::shared_ptr<const Plan> before_translation;  // `output` without lengths and restoring; null: that is empty
  std::string missing;  // a guardrail that the workflow names and that does not exist: requests are refused
  std::vector<std::shared_ptr<const Plan>> monitors;  // one for each guardrail and direction
  bool only_restores = false;                         // `output` does nothing else
  bool numbers = false;                               // it has a pii_redact that restores
  bool remembers = false;                             // see Guardrail::Remembers
};

// Compiles plans, which share what they have in common. Thread: one. Lifetime: only while the policy is built.
class Compiler {
 public:
  // `secret`: for CleanTexts; "": no text is remembered.
  explicit Compiler(std::string secret = "") : secret_(std::move(secret)) {}

  // Patterns of guardrails of one type that follow each other become one set. `by_path`: only if they have the same
  // user path, so that the plans of all paths share the sets of the paths above.
  std::shared_ptr<const Plan> Compile(std::vector<GuardrailPtr> guardrails, bool by_path, std::string missing = "");

 private:
  using Group = std::vector<const Guardrail*>;
  std::shared_ptr<Plan> CompileEnforced(std::vector<GuardrailPtr> guardrails, bool by_path);
  std::shared_ptr<const Plan> CompileMonitor(const Guardrail& guardrail, bool output);
  void AddChecks(const std::vector<GuardrailPtr>& guardrails, bool by_path, bool output, Checks& checks);
  void AddPatterns(const Group& group, bool streams, Checks& checks);

  std::map<std::pair<Group, bool>, std::shared_ptr<const Stage>> patterns_;            // by guardrails and `streams`
  std::map<std::pair<const Guardrail*, bool>, std::shared_ptr<const Plan>> monitors_;  // by guardrail and `output`
  const std::string secret_;
  std::shared_ptr<CleanTexts> clean_;  // null until a plan needs it
  uint32_t plans_ = 0;
};

// Where the files that a request names are recorded.
struct StoredFiles {
  using WasChecked = bool (*)(const objects::Registry&, std::string_view provider, std::string_view id, uint64_t by);

  WasChecked was_checked = nullptr;
  const objects::Registry* registry = nullptr;  // of the request's snapshot; null: no file is known
  std::string_view provider;
};

// What the guardrails did with a request, for its usage record.
struct Report {
  bool checked = false;
  bool redacted = false;
  bool rewritten = false;        // by a webhook
  bool may_be_reshaped = false;  // a replaced text is no mere prose (dataplane/guardrails/engine/structure.h)
  bool plain_text = false;       // the response was read as one text, not as JSON or as its lines
  bool hid_text = false;         // a stage has, which restoring does not
  bool changed_reasoning = false;
  bool lost_files = false;     // they were withheld
  bool embeds = false;         // the request is for embeddings
  bool uploads_batch = false;  // it uploads a file that was read as a batch
  bool continues = false;      // it continues a stored conversation, under a plan that remembers
  bool retryable = false;      // with `failed`: the cause may be gone at the next attempt
  const Guardrail* withheld = nullptr;
  const Guardrail* skipped = nullptr;  // could not check, and lets such texts pass
  const Guardrail* blocked = nullptr;
  bool failed = false;      // with `blocked`: the text could not be checked
  std::string reason;       // with `blocked`: what a webhook says to the caller; "" = nothing
  std::string rule;         // with `blocked`: the one that has matched at findings.place(); "": unknown
  std::string cause;        // with `blocked`: a sentence about what could not be checked; "": none
  std::string named_cause;  // the same with the name of a file, which only the client may get
  std::string problem;      // for UsageRecord::guardrail_problem
  Findings findings;
  Originals originals;
  std::optional<FoundValues> found;  // only if the request is logged
  StoredFiles files;
  std::shared_ptr<std::set<std::string, std::less<>>>
      judged;               // the texts that passed before a translation; may be null
  std::string_view tenant;  // whose request it is, for CleanTexts; "": its texts are not remembered

  void Block(const Guardrail& guardrail, std::string_view matched) {
    blocked = &guardrail;
    rule = matched;
  }
  // A guardrail could not check a text. `why`: as in dataplane/guardrails/engine/unchecked.h. False: it blocks.
  bool Fail(const Guardrail& guardrail, std::string_view why);
};

// Runs the stages over one text that may arrive in parts.
class Filter {
 public:
  // `passing`: how many of the first stages are known to pass the text. `name`: see Flow.
  explicit Filter(const Checks& checks, const Traits& traits = {}, size_t passing = 0, std::string_view name = {});
  // Appends to `out` what may go on. False: the text is blocked, as `report` says.
  bool Push(std::string_view part, bool last, std::string& out, Report& report);
  // That its stages keep back. An escape may count as the character that it stands for.
  size_t held_bytes() const;

 private:
  const Checks& checks_;
  const Traits traits_;
  const size_t passing_;
  std::vector<Flow> flows_;
  std::array<std::string, 2> between_;  // the input and the output of a stage, so that a short part allocates nothing
};

}  // namespace aurora::guard
