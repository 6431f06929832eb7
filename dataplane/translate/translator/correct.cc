#include "dataplane/translate/translator/correct.h"

#include <algorithm>
#include <charconv>

#include "dataplane/http/payload/json_members.h"
#include "dataplane/translate/translator/context_room.h"
#include "dataplane/translate/translator/fit.h"
#include "dataplane/translate/translator/null_fields.h"
#include "dataplane/translate/translator/system_role.h"

namespace aurora::dialect {
namespace {

// Bedrock takes the betas in the body.
constexpr std::string_view kBetasMember = "anthropic_beta";

// Splits a header's value, or a JSON array of such words.
std::vector<std::string_view> ListedWords(std::string_view list) {
  constexpr size_t kWordsMax = 1000;
  std::vector<std::string_view> words;
  while (!list.empty() && words.size() < kWordsMax) {
    const std::string_view word = list.substr(0, list.find_first_of(", \t\r\n\"[]"));
    list.remove_prefix(std::min(word.size() + 1, list.size()));
    if (!word.empty()) {
      words.push_back(word);
    }
  }
  return words;
}

int64_t RoomOf(const Correction& correction) {
  int64_t room = 0;
  std::from_chars(correction.result.data(), correction.result.data() + correction.result.size(), room);
  return room;
}

// The rest of the body keeps its bytes.
void EditMember(const ParameterChange& change, std::string& body) {
  constexpr std::string_view kBlanks = " \t\r\n";
  const std::string_view value = llm::FindMember(body, change.path);
  if (value.empty()) {
    return;
  }
  const auto value_begin = static_cast<size_t>(value.data() - body.data());
  const size_t name_end = body.rfind('"', value_begin - 1);
  size_t begin = body.rfind('"', name_end - 1);

  if (!change.value.empty()) {
    body.replace(value_begin, value.size(), change.value);
    if (!change.name.empty()) {
      body.replace(begin + 1, name_end - begin - 1, change.name);
    }
    return;
  }

  size_t end = std::min(body.find_first_not_of(kBlanks, value_begin + value.size()), body.size());
  if (const size_t before = body.find_last_not_of(kBlanks, begin - 1); body[before] == ',') {
    begin = before;
  } else if (body[end] == ',') {
    ++end;
  }
  body.erase(begin, end - begin);
}

class Corrector {
 public:
  Corrector(const CorrectionRules& rules, TranslatedRequest& request) : rules_(rules), request_(request) {
    for (const std::string_view name : ListedWords(request.dropped)) {
      losses_.Drop(name);
    }
  }

  void Run() {
    // A correction may have been learned from a request that had the earlier ones already.
    const std::vector<bool> at_first = WhichApply();
    for (size_t i = 0; i < rules_.corrections.size(); ++i) {
      if (at_first[i] || (!corrected_.empty() && Applies(rules_.corrections[i], sent()))) {
        Apply(rules_.corrections[i]);
      }
    }

    if (rules_.suspected != nullptr) {
      FitSuspected(*rules_.suspected);
    }
    request_.dropped = losses_.dropped();
  }

 private:
  SentRequest sent() const {
    return {rules_.protocol, request_.body, request_.betas ? std::string_view(*request_.betas) : rules_.betas};
  }

  std::vector<bool> WhichApply() const {
    std::vector<bool> applies;
    applies.reserve(rules_.corrections.size());
    for (const Correction& correction : rules_.corrections) {
      applies.push_back(Applies(correction, sent()));
    }
    return applies;
  }

  void Change(const std::vector<ParameterChange>& changes) {
    for (const ParameterChange& change : changes) {
      if (!change.adds) {
        EditMember(change, request_.body);
      } else if (llm::FindMember(rules_.extra_body, change.path).empty()) {
        AddFitted(change, request_.body);
      }
      corrected_.push_back(change.path);
      if (change.listed) {
        losses_.Drop(change.path);
      }
    }
  }

  void Apply(const Correction& correction) {
    switch (correction.kind) {
      case Correction::Kind::kReplace:
        Change({{correction.path, correction.result}});
        break;
      case Correction::Kind::kRename:
        Change(RenameLimit(correction.path, request_.body));
        losses_.Drop(correction.path);
        break;
      case Correction::Kind::kThinking:
        Change(ChangeThinking(correction.result, request_.body));
        if (correction.result == "enabled") {
          Change({{.path = "output_config.effort", .listed = false}});  // The budget stands for it.
        }
        break;
      case Correction::Kind::kBeta:
        RemoveBeta(correction.rejected);
        break;
      case Correction::Kind::kSystemRole:
        RewriteSystemRole(request_.body, losses_);
        break;
      case Correction::Kind::kNulls:
        OmitNulls(request_.body);
        break;
      case Correction::Kind::kRoom:
        Change(LowerLimit(RoomOf(correction), request_.body));
        break;
      case Correction::Kind::kNamespaces:  // It has decided the protocol.
        break;
    }
  }

  void RemoveBeta(std::string_view rejected) {
    std::string header;
    for (const std::string_view beta : ListedWords(sent().betas)) {
      if (beta != rejected) {
        header.append(header.empty() ? "" : ",").append(beta);
      }
    }
    request_.betas = std::move(header);

    std::string list;
    for (const std::string_view beta : ListedWords(llm::FindMember(request_.body, kBetasMember))) {
      if (beta != rejected) {
        JsonWriter(list).Text(beta);
      }
    }
    EditMember({kBetasMember, list.empty() ? "" : "[" + list + "]"}, request_.body);
    losses_.Drop("anthropic-beta", rejected);
  }

  void FitSuspected(Capabilities capabilities) {
    capabilities.adapt_relayed = Capabilities::Relayed::kAdapted;
    std::vector<ParameterChange> changes = FitUnparsed(rules_.protocol, capabilities, request_.body, rules_.extra_body);
    const std::string_view stop = capabilities.stop ? "" : llm::FindMember(request_.body, "stop");
    if (!stop.empty() && stop != "null") {
      changes.push_back({"stop"});
    }

    // What the provider has said about a parameter takes precedence. The limit's two names change together.
    const auto is_limit = [](std::string_view path) { return path.starts_with("max_"); };
    const bool limit_corrected = std::ranges::any_of(corrected_, is_limit);
    std::erase_if(changes, [&](const ParameterChange& change) {
      return is_limit(change.path) ? limit_corrected : std::ranges::count(corrected_, change.path) > 0;
    });
    Change(changes);

    if (rules_.protocol == Protocol::kMessages && !capabilities.system_role) {
      RewriteSystemRole(request_.body, losses_);
    }
  }

  const CorrectionRules& rules_;
  TranslatedRequest& request_;
  Losses losses_;
  std::vector<std::string_view> corrected_;  // paths
};

}  // namespace

// Many models take a temperature only without reasoning, a high effort only with it, and top_p only alone.
std::string ValueInContext(const SentRequest& sent, std::string_view path) {
  constexpr size_t kValueBytesMax = 128;
  const auto value_at = [&sent](std::string_view at) {
    return llm::FindMember(sent.body, at).substr(0, kValueBytesMax);
  };
  std::string text(value_at(path));
  if (text.empty()) {
    return text;
  }

  if (sent.protocol == Protocol::kMessages) {
    text.append(" ").append(value_at("thinking.type"));
  } else if (sent.protocol == Protocol::kConverse) {
    text.append(" ").append(value_at("additionalModelRequestFields.thinking.type"));
  } else if (provider::FamilyOf(sent.protocol) == Protocol::kChat) {
    text.append(" ").append(value_at(sent.protocol == Protocol::kChat ? "reasoning_effort" : "reasoning.effort"));
  }
  if (path == "top_p" || path == "inferenceConfig.topP") {
    text.append(value_at(path == "top_p" ? "temperature" : "inferenceConfig.temperature").empty() ? "" : " both");
  }
  return text;
}

std::vector<std::string_view> BetasOf(const SentRequest& sent) {
  if (sent.protocol != Protocol::kMessages) {
    return {};
  }
  const std::string_view member = llm::FindMember(sent.body, kBetasMember);
  return ListedWords(member.empty() ? sent.betas : member);
}

bool NeedsPlainFunctions(std::string_view body) {
  const auto has_type = [body](std::string_view type) { return HasMemberWith(body, R"("type")", type); };
  const auto is_set = [body](std::string_view name) {
    const std::string_view value = llm::FindMember(body, name);
    return !value.empty() && value != "null";
  };
  return (has_type(R"("namespace")") || has_type(R"("custom")")) && !is_set("previous_response_id") &&
         !is_set("conversation");
}

bool Applies(const Correction& correction, const SentRequest& sent) {
  switch (correction.kind) {
    case Correction::Kind::kReplace:
    case Correction::Kind::kThinking:
      return ValueInContext(sent, correction.path) == correction.rejected;
    case Correction::Kind::kRename:
      return sent.protocol == Protocol::kChat && !RenameLimit(correction.path, sent.body).empty();
    case Correction::Kind::kBeta:
      return std::ranges::count(BetasOf(sent), correction.rejected) > 0;
    case Correction::Kind::kSystemRole:
      return sent.protocol == Protocol::kMessages && MayHaveSystemRole(sent.body);
    case Correction::Kind::kNulls:
      return MayHaveNulls(sent.protocol, sent.body);
    case Correction::Kind::kRoom:
      return TokenLimitOf(sent.body) > RoomOf(correction);
    case Correction::Kind::kNamespaces:
      break;
  }
  return sent.protocol == Protocol::kResponses && NeedsPlainFunctions(sent.body);
}

void Correct(const CorrectionRules& rules, TranslatedRequest& request) {
  Corrector(rules, request).Run();
}

}  // namespace aurora::dialect
