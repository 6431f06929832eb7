// What the tests of translations share: short calls for a request, a whole answer and a stream.
// Thread: one. Errors: a refused request is returned as "400 PARAM".
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/translate/translator/translate.h"

namespace aurora::dialect {

// NOLINTBEGIN(readability-identifier-naming): tables of pairs of protocols need short names
inline constexpr Protocol C = Protocol::kChat;
inline constexpr Protocol R = Protocol::kResponses;
inline constexpr Protocol A = Protocol::kMessages;
inline constexpr Protocol G = Protocol::kGemini;
inline constexpr Protocol B = Protocol::kConverse;
inline constexpr Protocol H = Protocol::kCohere;
// NOLINTEND(readability-identifier-naming)

inline provider::Type TypeOf(Protocol protocol) {
  return std::ranges::find(provider::kTypes, provider::FamilyOf(protocol), &provider::TypeInfo::dialect)->type;
}

struct Exchange {
  Exchange(Protocol client_protocol, Protocol provider_protocol, std::string_view model, std::string_view provider)
      : client(client_protocol), from(provider_protocol) {
    facts.model = model;
    facts.provider = provider;
    facts.type = provider::TypeFromName(provider).value_or(TypeOf(provider_protocol));
  }

  std::string Ask(std::string_view body) {
    sent = TranslatedRequest();
    if (!TranslateRequest(workspace, client, from, body, facts, sent)) {
      return std::to_string(sent.refusal.status) + " " + sent.refusal.param;
    }
    return sent.body;
  }

  AnswerTranslator Translator() const {
    AnswerFacts answer;
    answer.client = client;
    answer.provider = from;
    answer.model = "asked";
    answer.provider_name = facts.provider;
    answer.unix_time_s = 7;
    answer.plan = sent.plan;
    return AnswerTranslator(std::move(answer));
  }

  std::string Whole(std::string_view body, int provider_status = 200) {
    AnswerTranslator translator = Translator();
    std::string out;
    status = translator.ReadWhole(workspace, provider_status, body, out);
    failure = translator.failure();
    return WithoutId(out);
  }

  // `data` is the data of one event each, or one frame of Converse each.
  std::string Stream(const std::vector<std::string>& data) {
    sent.plan.stream = true;
    AnswerTranslator translator = Translator();
    std::string out;
    for (const std::string& event : data) {
      state = translator.ReadEvent(workspace, from == B ? event : "data: " + event + "\n\n", out);
    }
    state = translator.End(workspace, out);
    failure = translator.failure();
    return WithoutId(out);
  }

  // The random part of ids is "ID" in expected texts.
  static std::string WithoutId(std::string text) {
    constexpr std::string_view kId = "7YREFt0BKvTOYnuWDWVTYNDg";
    for (size_t at = text.find(kId); at != std::string::npos; at = text.find(kId, at)) {
      text.replace(at, kId.size(), "ID");
    }
    return text;
  }

  const Protocol client;
  const Protocol from;
  Workspace workspace;
  RequestFacts facts;
  TranslatedRequest sent;
  Failure failure;
  int status = 0;
  AnswerTranslator::State state = AnswerTranslator::State::kOpen;
};

}  // namespace aurora::dialect
