// Import: Aurora's documents from a LiteLLM proxy's config.yaml, also in a manifest, and the responses of its API.
// Source: the behaviour of LiteLLM 1.114; tests/e2e/drills/litellm_compare.py compares the requests of both.
// Thread: pure. Errors: InvalidArgument names a file that cannot be parsed. Everything else becomes a note.
// Always: each key of the input is imported with the same behaviour or named in a note (source.h). No document or note
// contains a credential, only the name of the variable that has it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include "absl/status/statusor.h"
#include "shared/policyfile/documents.h"
#include "shared/provider/types.h"

namespace aurora::litellm {

using Environment = std::map<std::string, std::string>;

// In the order of the summary.
enum class Severity : uint8_t {
  kProtection,  // a limit, budget, guardrail or access rule no longer holds
  kChanged,     // requests behave differently, or the operator has to act
  kInfo,
};

struct Note {
  std::string field;  // "model_list[2].litellm_params.tpm"
  std::string text;
  Severity severity = Severity::kChanged;
  std::string file = {};
  int line = 0;  // 0 = unknown
};

struct Imported {
  std::vector<policyfile::Document> documents;
  std::vector<Note> notes;  // by severity, then by position
  Environment secrets;      // by the variable that a document names: secrets that the configuration wrote out
};

struct File {
  std::string path;
  std::string text;           // UTF-8
  bool read_by_node = false;  // The memory of the import is bounded, because the text comes from a client.
};

// Reads the file that `include` names in the file `parent`. One file must always get the same path.
using IncludeReader = std::function<absl::StatusOr<File>(const std::string& name, const std::string& parent)>;

// Whether Aurora's router serves a route of the client API, such as "/v1/embeddings", with a model of this provider.
using RouterServes = std::function<bool(provider::Type type, std::string_view path, std::string_view model)>;

struct ProxyState;

// `environment`: for addresses and the like that the configuration takes from variables. Without `read_include`, each
// included file gets a note. `proxy`: null if only files are imported. Without `serves`, no model is checked.
absl::StatusOr<Imported> Import(const std::vector<File>& files, const Environment& environment,
                                const IncludeReader& read_include, const ProxyState* proxy = nullptr,
                                const RouterServes& serves = nullptr);

// The same for one parsed file. Its notes have no lines.
Imported FromLiteLlm(const nlohmann::ordered_json& config, const Environment& environment);

}  // namespace aurora::litellm
