// Reads the request parameters of a deployment as the defaults of its alias target.
#include <algorithm>
#include <array>

#include "shared/litellm/draft.h"
#include "shared/provider/capabilities.h"
#include "shared/provider/field_paths.h"

namespace aurora::litellm {
namespace {

// The bounds of extra_body in controlplane/policy/kinds/validate.cc.
constexpr size_t kBodyBytesMax = 8192;
constexpr int kBodyDepthMax = 8;

// A parameter's member in the provider's request, by protocol; "" = it has none.
struct Parameter {
  std::string_view name;
  std::string_view openai;
  std::string_view anthropic = {};
  std::string_view gemini = {};    // in generationConfig
  std::string_view converse = {};  // in inferenceConfig
  std::string_view cohere = {};
};
constexpr Parameter kParameters[] = {
    {"temperature", "temperature", "temperature", "temperature", "temperature", "temperature"},
    {"top_p", "top_p", "top_p", "topP", "topP", "p"},
    {"top_k", "top_k", "top_k", "topK", "", "k"},
    {"stop", "stop", "stop_sequences", "stopSequences", "stopSequences", "stop_sequences"},
    {"seed", "seed", "", "seed", "", "seed"},
    {"frequency_penalty", "frequency_penalty", "", "frequencyPenalty", "", "frequency_penalty"},
    {"presence_penalty", "presence_penalty", "", "presencePenalty", "", "presence_penalty"},
    {"thinking", "", "thinking"},
    {"response_format", "response_format"},
    {"service_tier", "service_tier"},
    {"min_p", "min_p"},
    {"repetition_penalty", "repetition_penalty"},
    {"chat_template_kwargs", "chat_template_kwargs"},
};

struct Placement {
  std::string_view Parameter::* column;
  std::string_view object = {};
};

Placement PlacementOf(const Deployment& d) {
  using Api = provider::Capabilities::Api;
  switch (d.service->type) {
    case provider::Type::kAnthropic:
      return {&Parameter::anthropic};
    case provider::Type::kVertex:
      // Vertex AI serves each publisher's models in another protocol.
      if (const Api api = provider::CapabilitiesOf(d.service->type, d.model).api;
          api == Api::kMessages || api == Api::kChat) {
        return {api == Api::kChat ? &Parameter::openai : &Parameter::anthropic};
      }
      [[fallthrough]];
    case provider::Type::kGemini:
      return {&Parameter::gemini, "generationConfig"};
    case provider::Type::kBedrock:
      return {&Parameter::converse, "inferenceConfig"};
    case provider::Type::kCohere:
      return {&Parameter::cohere};
    default:
      return {&Parameter::openai};
  }
}

// Converts the booleans of YAML 1.1. False: the value is too deep, or refers to a variable, which may be a secret.
bool Normalize(Json& value, int depth) {
  if (value.is_string()) {
    const std::string text = value.get<std::string>();
    if (text == "True" || text == "False") {
      value = text == "True";
    }
    return !text.starts_with(kVariablePrefix);
  }
  return !value.is_structured() ||
         (depth < kBodyDepthMax &&
          std::all_of(value.begin(), value.end(), [depth](Json& v) { return Normalize(v, depth + 1); }));
}

// Adds the members of `addition` to the target's extra_body, if the result is valid.
void AddToBody(Json addition, const Node& node, Deployment& d) {
  Json body = d.defaults.value("extra_body", Json::object());
  const bool fits = Normalize(addition, 0) && Dump(body).size() + Dump(addition).size() <= kBodyBytesMax;
  if (!fits || addition.contains("model") || addition.contains("stream") || addition.contains("stream_options")) {
    node.Say(Severity::kChanged,
             "is not imported: an extra_body has at most 8 KiB and 8 levels, and no model, stream, "
             "stream_options or variable");
    return;
  }
  body.update(addition, true);
  d.defaults["extra_body"] = std::move(body);
  d.default_nodes.push_back(node);
}

void ReadBodyParameters(Deployment& d) {
  const Placement placement = PlacementOf(d);
  const Node extra = d.params["extra_body"];
  for (const Parameter& parameter : kParameters) {
    const std::string member(parameter.*placement.column);
    const Node node = d.params[parameter.name];
    if (member.empty() || !node.present()) {
      continue;
    }
    if ((placement.object.empty() ? extra : extra[placement.object])[member].present()) {
      node.Skip(Severity::kInfo, "is replaced by the same member of extra_body");
      continue;
    }
    Json value = node.Copy();
    if (parameter.name == "stop" && member != "stop" && value.is_string()) {
      value = Json::array({value});
    }
    const Json addition = Json::object({{member, std::move(value)}});
    AddToBody(placement.object.empty() ? addition : Json::object({{std::string(placement.object), addition}}), node, d);
  }
  if (extra.is_object()) {
    AddToBody(extra.Copy(), extra, d);
  }
}

void ReadEffort(Deployment& d) {
  constexpr std::array<std::string_view, 7> kEfforts = {"none", "minimal", "low", "medium", "high", "xhigh", "max"};
  const Node node = d.params["reasoning_effort"];
  const std::optional<std::string> effort = node.Text();
  if (effort.has_value() && std::find(kEfforts.begin(), kEfforts.end(), *effort) != kEfforts.end()) {
    d.defaults["reasoning_effort"] = *effort;
    d.default_nodes.push_back(node);
  } else if (effort.has_value()) {
    node.Say(Severity::kChanged, "is not imported: allowed are none, minimal, low, medium, high, xhigh and max");
  }
}

void ReadMaxTokens(Deployment& d) {
  const bool older = d.params["max_tokens"].present();
  const Node node = d.params[older ? "max_tokens" : "max_completion_tokens"];
  const std::optional<double> tokens = node.Number();
  if (!tokens.has_value()) {
    return;
  }
  if (*tokens < 1 || *tokens > 1e8) {
    node.Say(Severity::kChanged, "is not imported: allowed are 1 to 100000000");
    return;
  }
  d.defaults["max_tokens"] = static_cast<int64_t>(*tokens);
  d.default_nodes.push_back(node);
  const provider::Type type = d.service->type;
  if (older && (type == provider::Type::kOpenAi || type == provider::Type::kAzure) && d.endpoint.contains("base_url")) {
    node.Say(Severity::kChanged,
             "is sent as max_completion_tokens; if the server knows only max_tokens, move it to "
             "the target's extra_body");
  }
}

void ReadDroppedFields(Deployment& d) {
  constexpr size_t kFieldsMax = 32;  // as in proto/aurora/v1/policy.proto
  Json paths = Json::array();
  for (const Node& node : d.params["additional_drop_params"].Elements()) {
    const std::optional<std::string> path = node.Text();
    if (!path.has_value() || std::find(paths.begin(), paths.end(), *path) != paths.end()) {
      continue;
    }
    if (const std::string problem = provider::CheckDroppedField(*path); !problem.empty()) {
      node.Say(Severity::kChanged, "is not imported as one of the target's drop_fields: it " + problem);
    } else if (paths.size() == kFieldsMax) {
      node.Say(Severity::kChanged, "is not imported: a target has at most 32 drop_fields");
    } else {
      paths.push_back(*path);
    }
  }
  if (!paths.empty()) {
    d.defaults["drop_fields"] = std::move(paths);
    d.default_nodes.push_back(d.params["additional_drop_params"]);
  }
}

}  // namespace

void ReadDefaults(Deployment& deployment) {
  ReadEffort(deployment);
  ReadMaxTokens(deployment);
  ReadBodyParameters(deployment);
  ReadDroppedFields(deployment);
}

}  // namespace aurora::litellm
