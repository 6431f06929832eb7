#include "dataplane/translate/translator/translation.h"

#include <algorithm>
#include <utility>

#include "shared/provider/types.h"

namespace aurora::translation {
namespace {

using dialect::Protocol;
using routes::Action;

Protocol ProviderProtocol(const Task& task, Protocol client) {
  const model::Provider& provider = *task.provider;
  if (provider.dialect == Protocol::kVertex) {
    return task.model_there.starts_with("claude") ? Protocol::kMessages : Protocol::kGemini;
  }
  return provider.Speaks(client) ? client : provider.dialect;
}

bool IsEmbedding(const Task& task) {
  return task.route->action == Action::kEmbed || task.route->action == Action::kEmbedOne;
}

bool IsOther(const Task& task) {
  return task.route->action == Action::kUntranslatable;
}

bool IsCount(const Task& task) {
  return task.route->action == Action::kCountTokens;
}

// Only OpenAI and Azure have a counter among those that speak OpenAI's protocol.
Protocol CounterProtocol(const Task& task) {
  const provider::Type type = task.provider->type;
  return task.provider->dialect != model::Dialect::kOpenAi                   ? ProviderProtocol(task, Protocol::kChat)
         : type == provider::Type::kOpenAi || type == provider::Type::kAzure ? Protocol::kResponses
                                                                             : Protocol::kChat;
}

// Without alt=sse Google streams an array of answers. Such a client gets an array of one, when the answer is complete.
bool WantsArray(const Task& task) {
  if (task.route->matching != routes::Matching::kGoogleMethod || task.route->streaming != routes::Streaming::kAlways) {
    return false;
  }
  for (std::string_view query = task.query; !query.empty();) {
    const std::string_view parameter = query.substr(0, query.find('&'));
    if (parameter == "alt=sse" || parameter == "$alt=sse" || parameter == "%24alt=sse") {
      return false;
    }
    query.remove_prefix(std::min(parameter.size() + 1, query.size()));
  }
  return true;
}

}  // namespace

bool Needed(const Task& task) {
  if (IsEmbedding(task)) {
    return task.provider->dialect != task.route->dialect;
  }
  const Protocol client = task.route->dialect;
  if (task.route->action == Action::kNone) {
    return false;
  }
  if (IsCount(task)) {
    return client == Protocol::kResponses || CounterProtocol(task) != client ||
           task.provider->dialect == model::Dialect::kVertex;
  }
  return ProviderProtocol(task, client) != client || task.provider->dialect == model::Dialect::kVertex ||
         (!IsOther(task) && dialect::HoldsForeignThinking(task.body));
}

Translation::Translation(dialect::Workspace& workspace, const Task& task)
    : workspace_(&workspace),
      client_(task.route->dialect),
      model_(task.model),
      provider_name_(task.provider->name),
      embeddings_(IsEmbedding(task)),
      counts_(IsCount(task)),
      array_(WantsArray(task)) {
  workspace_->Reset();
  if (IsOther(task) || (embeddings_ && !dialect::HasEmbeddings(task.provider->dialect))) {
    request_.refusal = {400, "unsupported_operation",
                        "Provider '" + provider_name_ +
                            "' does not support this "
                            "operation.",
                        "", -1};
    return;
  }
  const dialect::RequestFacts facts{.model = task.model_there,
                                    .provider = provider_name_,
                                    .type = task.provider->type,
                                    .output_max = task.output_max,
                                    .stream = task.stream && !array_,
                                    .files = task.files};
  if (embeddings_) {
    plan_.single = task.route->action == Action::kEmbedOne;
    plan_.provider = task.provider->dialect;
    served_ = dialect::TranslateEmbeddings(*workspace_, client_, task.body, facts, plan_, request_);
    return;
  }
  if (counts_) {
    count_.provider = CounterProtocol(task);
    served_ = dialect::TranslateCount(*workspace_, client_, task.body, facts, count_, request_);
    if (served_ && count_.provider == client_ && !task.query.empty()) {
      request_.operation.append("?").append(task.query);
    }
    return;
  }
  const Protocol provider = ProviderProtocol(task, client_);
  served_ = dialect::TranslateRequest(*workspace_, client_, provider, task.body, facts, request_);
  if (served_ && provider == client_ && array_) {  // the provider's own array is relayed
    request_.operation.replace(request_.operation.rfind(':'), std::string::npos, task.route->suffix);
  }
  if (served_ && provider != client_) {
    answer_.emplace(dialect::AnswerFacts{.client = client_,
                                         .provider = provider,
                                         .model = model_,
                                         .provider_name = provider_name_,
                                         .unix_time_s = task.unix_s,
                                         .random = task.random,
                                         .plan = std::move(request_.plan)});
  }
}

std::string_view Translation::content_type() const {
  return answer_.has_value() ? answer_->content_type() : std::string_view("application/json");
}

steps::Verdict Translation::Take(dialect::AnswerTranslator::State state, steps::Work& work) {
  if (state == dialect::AnswerTranslator::State::kFailed) {
    work.error = dialect::ToApiError(answer_->failure());
    work.outcome = model::Outcome::kServerError;
    return steps::Verdict::kBlock;
  }
  work.text = work.arena.Copy(text_);
  return steps::Verdict::kReplace;
}

steps::Verdict Translation::OnEvent(const steps::Event& event, steps::Work& work) {
  text_.clear();
  workspace_->Reset();
  return Take(answer_->ReadEvent(*workspace_, event.raw, text_), work);
}

steps::Verdict Translation::OnEnd(steps::Work& work) {
  text_.clear();
  workspace_->Reset();
  return Take(answer_->End(*workspace_, text_), work);
}

steps::Verdict Translation::OnAnswer(int status, std::string_view body, steps::Work& work) {
  text_.clear();
  workspace_->Reset();
  status_ = counts_       ? dialect::TranslateCountAnswer(*workspace_, client_, count_, status, body, text_)
            : embeddings_ ? dialect::TranslateEmbeddingsAnswer(*workspace_, client_, plan_, model_, status, body, text_)
                          : answer_->ReadWhole(*workspace_, status, body, text_);
  if (array_ && status_ < 300) {
    text_.insert(0, 1, '[');
    text_ += ']';
  }
  work.text = work.arena.Copy(text_);
  return steps::Verdict::kReplace;
}

std::string_view Translation::Estimate() {
  text_.clear();
  if (counts_ && request_.body.empty() && !request_.waits) {
    dialect::WriteCount(client_, count_.estimate, text_);
  }
  return text_;
}

std::string_view Translation::Break() {
  text_.clear();
  workspace_->Reset();
  if (answer_.has_value() && answer_->End(*workspace_, text_) == dialect::AnswerTranslator::State::kFailed) {
    text_.clear();
  }
  return text_;
}

}  // namespace aurora::translation
