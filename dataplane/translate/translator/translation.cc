#include "dataplane/translate/translator/translation.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "dataplane/base/scan/scan.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/translate/clouds/vertex_partners.h"
#include "dataplane/translate/translator/correct.h"
#include "dataplane/translate/translator/dropped_fields.h"
#include "dataplane/translate/translator/embedding_jobs.h"
#include "dataplane/translate/translator/fit.h"
#include "dataplane/translate/translator/google_requests.h"
#include "dataplane/translate/translator/response_job.h"
#include "shared/http/query.h"
#include "shared/provider/types.h"

namespace aurora::translation {
namespace {

using dialect::Protocol;
using routes::Action;

using Api = provider::Capabilities::Api;

// `unlisted`: what the catalog says of a model that is not listed. It does not decide which API is used.
provider::Capabilities CapabilitiesOfTask(const Task& task, const model::Facts* unlisted = nullptr) {
  const model::Provider& provider = *task.provider;
  provider::CapabilitySources sources{.provider_overrides = provider.capability_overrides};
  if (unlisted != nullptr) {
    sources.catalog_levels = unlisted->reasoning_levels;
  }
  provider::Capabilities capabilities = task.capabilities != nullptr
                                            ? *task.capabilities
                                            : provider::CapabilitiesOf(provider.type, task.model_there, sources);
  capabilities.auto_cache = capabilities.auto_cache || (task.alias != nullptr && task.alias->auto_cache);
  if (capabilities.adapt_relayed == provider::Capabilities::Relayed::kUnchanged) {
    capabilities.tool_namespaces = true;
    capabilities.null_fields = true;
    capabilities.thinking_switch = provider::Capabilities::ThinkingSwitch::kNone;
  }
  if (!capabilities.AdaptsRelayed(task.alias != nullptr) || task.route->action != Action::kGenerate) {
    capabilities.adapt_relayed = provider::Capabilities::Relayed::kUnchanged;
  }
  return capabilities;
}

// What a search for names needs of the body.
std::string_view NamesOf(const Task& task) {
  return task.abridged.empty() ? task.body : task.abridged;
}

// A translation to Chat Completions turns such tools into plain functions, and their calls back.
bool LosesToolsInResponses(const Task& task, const provider::Capabilities& capabilities) {
  const bool rejected =
      std::ranges::count(task.corrections, dialect::Correction::Kind::kNamespaces, &dialect::Correction::kind) > 0;
  return (rejected || !capabilities.tool_namespaces) && dialect::NeedsPlainFunctions(task.body);
}

void ApplyCorrections(const Task& task, Protocol protocol, dialect::TranslatedRequest& request) {
  if (task.corrections.empty() || request.body.empty()) {
    return;
  }

  // The capabilities of a model without a known family are only defaults.
  const provider::Capabilities capabilities = CapabilitiesOfModel(task);
  const bool has_rules =
      capabilities.inherited || capabilities.adapt_relayed == provider::Capabilities::Relayed::kForAliases;
  dialect::Correct({.protocol = protocol,
                    .corrections = task.corrections,
                    .suspected = task.rejected && has_rules ? &capabilities : nullptr,
                    .betas = task.betas,
                    .extra_body = task.extra_body},
                   request);
}

Protocol ProviderProtocol(const Task& task, const provider::Capabilities& capabilities, Protocol client) {
  const model::Provider& provider = *task.provider;
  if (provider.dialect == Protocol::kVertex) {
    if (capabilities.api == Api::kChat) {
      return Protocol::kChat;
    }
    return capabilities.api == Api::kMessages ? Protocol::kMessages : Protocol::kGemini;
  }
  if (!provider.Speaks(Protocol::kResponses) || task.chat_only) {
    return provider.dialect;
  }
  switch (capabilities.api) {
    case Api::kChat:
      return Protocol::kChat;
    case Api::kResponses:
      return Protocol::kResponses;
    case Api::kResponsesForTools:
      return client != Protocol::kChat || UsesToolsWithReasoning(task.body, capabilities) ? Protocol::kResponses
                                                                                          : client;
    case Api::kBoth:
    case Api::kMessages:
      break;
  }
  return client == Protocol::kResponses && !LosesToolsInResponses(task, capabilities) ? client : Protocol::kChat;
}

// OpenAI's search tool exists only in that API.
bool SearchesInResponses(const Task& task, const provider::Capabilities& capabilities) {
  return capabilities.web_search == provider::Capabilities::Search::kTool &&
         ProviderProtocol(task, capabilities, Protocol::kResponses) == Protocol::kResponses;
}

// A gemini provider whose base URL is that of Vertex AI takes that API's requests as they are.
bool PointsToVertex(const model::Provider& provider) {
  return provider.dialect == Protocol::kGemini && provider.base_path.ends_with("/publishers/google");
}

bool CreatesBatch(const Task& task) {
  return task.route->endpoint == model::Endpoint::kBatches;
}

bool IsEmbedding(const Task& task) {
  if (task.route->action == Action::kUntranslatable) {
    return task.route->dialect == Protocol::kGemini && dialect::PredictsEmbeddings(task.body);
  }
  return task.route->action == Action::kEmbed || task.route->action == Action::kEmbedOne;
}

bool IsOther(const Task& task) {
  return task.route->action == Action::kUntranslatable;
}

bool IsCount(const Task& task) {
  return task.route->action == Action::kCountTokens;
}

// Azure serves most of its models for images in OpenAI's own API.
bool TranslatesMedia(const Task& task) {
  const model::Provider& provider = *task.provider;
  const std::string_view model = task.base_model.empty() ? task.model_there : task.base_model;
  return media::Serves(provider.type, task.route->operation, task.route->path) &&
         (!provider.Speaks(Protocol::kChat) || media::Find(provider.type, task.route->operation, model) != nullptr);
}

// Only OpenAI and Azure have a counter among those that speak OpenAI's protocol.
Protocol CounterProtocol(const Task& task, const provider::Capabilities& capabilities) {
  const provider::Type type = task.provider->type;
  if (task.provider->dialect != model::Dialect::kOpenAi) {
    return ProviderProtocol(task, capabilities, Protocol::kChat);
  }
  const bool counts =
      (type == provider::Type::kOpenAi || type == provider::Type::kAzure) && capabilities.api != Api::kChat;
  return counts ? Protocol::kResponses : Protocol::kChat;
}

// A body for Claude on Vertex AI is written with the first version.
void ReplaceApiVersion(const std::string& version, std::string& body) {
  if (const std::string_view first = llm::FindMember(body, "anthropic_version"); !first.empty()) {
    body.replace(static_cast<size_t>(first.data() - body.data()), first.size(), '"' + version + '"');
  }
}

// Without alt=sse Google streams an array of answers. Such a client gets an array of one, when the answer is complete.
bool WantsArray(const Task& task) {
  if (task.route->matching != routes::Matching::kGoogleMethod || task.route->streaming != routes::Streaming::kAlways) {
    return false;
  }
  for (std::string_view query = task.query; !query.empty();) {
    const std::string_view parameter = http::TakeParameter(query).text;
    if (parameter == "alt=sse" || parameter == "$alt=sse" || parameter == "%24alt=sse") {
      return false;
    }
  }
  return true;
}

}  // namespace

// Of a Chat Completions request, without parsing it. Inside a text, the quotes of these names would be escaped.
bool UsesToolsWithReasoning(std::string_view body, const provider::Capabilities& capabilities) {
  constexpr std::string_view kEffort = R"("reasoning_effort")";
  if (!scan::Contains(body, R"("tools")")) {
    return false;
  }
  const size_t name = scan::Find(body, kEffort);
  const size_t value =
      name == std::string_view::npos ? name : body.find_first_not_of(": \t\r\n", name + kEffort.size());
  if (value == std::string_view::npos || body[value] != '"') {
    return capabilities.reasons_by_default || scan::Contains(body, R"({"effort":)");  // the form of Responses
  }
  return !body.substr(value).starts_with(R"("none")");
}

provider::Capabilities CapabilitiesOfModel(const Task& task) {
  if (task.capabilities != nullptr) {
    return *task.capabilities;
  }
  const model::Provider& provider = *task.provider;
  return provider::CapabilitiesOf(provider.type, task.model_there,
                                  {.provider_overrides = provider.capability_overrides});
}

bool Needed(const Task& task) {
  for (const dialect::Correction& correction : task.corrections) {
    if (dialect::Applies(correction, {task.route->dialect, task.body, task.betas})) {
      return true;
    }
  }
  if (task.route->action == Action::kGenerate && dialect::MayHaveFields(NamesOf(task), task.drop_fields)) {
    return true;
  }
  if (IsEmbedding(task)) {
    const bool gemini_api = task.provider->dialect == Protocol::kGemini && !PointsToVertex(*task.provider);
    return task.provider->dialect != task.route->dialect ||
           (gemini_api && (IsOther(task) || dialect::NeedsRewriting(task.body, task.model != task.model_there)));
  }
  const Protocol client = task.route->dialect;
  if (task.route->action == Action::kNone) {
    return CreatesBatch(task) && task.model != task.model_there;
  }
  const bool at_vertex = task.provider->dialect == model::Dialect::kVertex;
  if (task.route->action == Action::kMedia) {
    return TranslatesMedia(task);
  }
  if (IsOther(task)) {
    return !task.provider->Speaks(client) && !at_vertex;
  }
  if (at_vertex || task.may_mix_protocols) {
    return true;
  }
  const provider::Capabilities capabilities = CapabilitiesOfTask(task);
  if (task.native >= NativeUse::kKnownBetas && NativeProtocol(task, capabilities).has_value()) {
    return true;
  }
  if (IsCount(task)) {
    return client == Protocol::kResponses || CounterProtocol(task, capabilities) != client;
  }
  return ProviderProtocol(task, capabilities, client) != client || dialect::HoldsForeignThinking(NamesOf(task)) ||
         dialect::MayNeedAdapting(client, capabilities, NamesOf(task)) ||
         dialect::MayNeedFitting(client, capabilities, task.body, NamesOf(task));
}

bool MayFallBackToChat(const Task& task) {
  if (task.route->action != Action::kGenerate) {
    return false;
  }
  const provider::Capabilities capabilities = CapabilitiesOfTask(task);
  return capabilities.api != Api::kResponses &&
         ProviderProtocol(task, capabilities, task.route->dialect) == Protocol::kResponses;
}

bool EmbedsTokens(std::string_view body) {
  const std::string_view input = llm::FindMember(body, "input");
  const size_t first = input.find_first_not_of("[ \t\r\n");
  return input.starts_with('[') && first != std::string_view::npos && input[first] >= '0' && input[first] <= '9';
}

steps::Verdict ErrorRewording::OnBody(int /*status*/, std::string_view body, steps::Work& work) {
  constexpr size_t kErrorBytesMax = size_t{16} << 10;
  dialect::JsonTree tree;
  std::string out;
  if (body.size() <= kErrorBytesMax && tree.Parse(body)) {
    dialect::Failure failure = dialect::InfoOf(client_).errors->read(400, "", tree.root());
    // Anthropic's errors have no code. Its clients read the numbers in these two.
    const bool known = client_ == Protocol::kMessages
                           ? failure.message.starts_with("prompt is too long") ||
                                 failure.message.find("exceed context limit") != std::string::npos
                           : failure.code == "context_length_exceeded";
    if (of_ == Of::kTokens) {
      failure.message.insert(0, std::string(dialect::kTokensNeedText) + " The provider's error: ");
      failure.code = "unsupported_parameter";
      failure.param = "input";
      dialect::WriteError(client_, failure, out);
    } else if (!known && dialect::RewordContextOverflow(client_, failure)) {
      dialect::WriteError(client_, failure, out);
    }
  }
  work.text = work.arena.Copy(out);
  return out.empty() ? steps::Verdict::kPass : steps::Verdict::kReplace;
}

Translation::Translation(dialect::Workspace& workspace, const Task& task)
    : workspace_(&workspace),
      client_(task.route->dialect),
      model_(task.model),
      provider_name_(task.provider->name),
      embeddings_(IsEmbedding(task)),
      counts_(IsCount(task)),
      array_(WantsArray(task)),
      offloads_(task.offloads) {
  if (task.drop_fields.empty()) {
    Translate(task);
  } else {
    TranslateWithoutFields(task);
  }
  ApplyCorrections(task, protocol_, request_);
  // Only OpenAI's errors have a member for the name of the field.
  if (dialect::Failure& refusal = request_.refusal;
      !refusal.param.empty() && provider::FamilyOf(client_) != Protocol::kChat) {
    refusal.message.insert(0, std::exchange(refusal.param, {}) + ": ");
  }
}

// An operator may name a member as the client writes it, or as the provider gets it.
void Translation::TranslateWithoutFields(const Task& task) {
  dialect::Losses losses;
  Task reduced = task;
  std::optional<std::string> body = dialect::WithoutFields(task.body, task.drop_fields, losses);
  if (body.has_value()) {
    const size_t size = body->size();
    reduced.body = std::string_view(body->append(memory::kPaddingBytes, '\0')).substr(0, size);
    reduced.abridged = {};
  }
  Translate(reduced);

  const auto reduce = [&](std::string& written) {
    if (std::optional<std::string> rest = dialect::WithoutFields(written, task.drop_fields, losses)) {
      written = *std::move(rest);
    }
  };
  reduce(request_.body);
  std::ranges::for_each(request_.more, reduce);
  if (!losses.dropped().empty()) {
    NoteDropped(losses.dropped());
  }
}

void Translation::Translate(const Task& task) {
  workspace_->Reset();
  if (CreatesBatch(task)) {
    served_ = dialect::RenameBatchModel(*workspace_, task.body, task.model, task.model_there, request_);
    request_.operation += task.route->suffix;
    return;
  }
  if (task.route->action == Action::kMedia) {
    TranslateMedia(task);
    return;
  }
  if (embeddings_ ? !dialect::HasEmbeddings(task.provider->dialect) : IsOther(task)) {
    request_.refusal = {400, "unsupported_operation",
                        "Provider '" + provider_name_ +
                            "' does not support this "
                            "operation.",
                        "", -1};
    return;
  }
  const std::shared_ptr<const model::Facts> unlisted = task.capabilities == nullptr && task.catalog != nullptr
                                                           ? task.catalog->Find(*task.provider, task.model_there)
                                                           : nullptr;
  const model::Facts* const known = unlisted.get();
  const provider::Capabilities capabilities = CapabilitiesOfTask(task, known);
  const dialect::RequestFacts facts{.model = task.model_there,
                                    .provider = provider_name_,
                                    .type = task.provider->type,
                                    .output_max = known != nullptr ? known->output_max : task.output_max,
                                    .capabilities = &capabilities,
                                    .stream = task.stream && !array_,
                                    .files = task.files,
                                    .asks_usage = task.asks_usage,
                                    .instructions = task.instructions,
                                    .unknown_names = task.unknown_names,
                                    .betas = task.betas,
                                    .extra_body = task.extra_body,
                                    .web_search = task.alias != nullptr && task.alias->web_search};
  if (embeddings_) {
    plan_.single = task.route->action == Action::kEmbedOne;
    plan_.predicts = IsOther(task);
    plan_.provider = dialect::EmbeddingProtocol(task.provider->dialect);
    served_ = dialect::TranslateEmbeddings(*workspace_, client_, task.body, facts, plan_, request_);
    return;
  }
  if (const std::optional<Protocol> native = NativeProtocol(task, capabilities)) {
    ChooseRoute(task, facts, *native);
  } else {
    TranslateCommon(task, facts);
  }
  if (!task.guardrail_config.empty() && !native_ && !counts_ && !request_.body.empty()) {
    request_.body = llm::MergeDefaults(request_.body, R"({"guardrailConfig":)" + task.guardrail_config + "}");
  }
}

void Translation::TranslateCommon(const Task& task, const dialect::RequestFacts& facts) {
  if (counts_) {
    protocol_ = count_.provider = CounterProtocol(task, *facts.capabilities);
    served_ = dialect::TranslateCount(*workspace_, client_, task.body, facts, count_, request_);
    if (served_ && count_.provider == client_ && !task.query.empty()) {
      request_.operation.append("?").append(task.query);
    }
    return;
  }
  if (facts.type == provider::Type::kVertex && facts.capabilities->api == Api::kChat) {
    TranslateForPartner(task, facts);
  } else {
    TranslateGeneration(task, facts);
  }
}

// The path and the body name a partner's model on Vertex AI in different ways.
void Translation::TranslateForPartner(const Task& task, dialect::RequestFacts facts) {
  const clouds::PartnerCall call = clouds::PartnerCallOf(task.model_there, facts.stream);
  facts.model = call.model;
  served_ = dialect::TranslateRequest(*workspace_, client_, Protocol::kChat, task.body, facts, request_);
  request_.operation = call.path;
  BeginAnswer(task, Protocol::kChat);
}

void Translation::TranslateGeneration(const Task& task, const dialect::RequestFacts& facts) {
  Protocol provider = ProviderProtocol(task, *facts.capabilities, client_);
  served_ = dialect::TranslateRequest(*workspace_, client_, provider, task.body, facts, request_);
  if (request_.lacks_search && provider == Protocol::kChat && SearchesInResponses(task, *facts.capabilities)) {
    provider = Protocol::kResponses;
    served_ = dialect::TranslateRequest(*workspace_, client_, provider, task.body, facts, request_);
  }
  if (served_ && provider == client_ && array_) {  // the provider's own array is relayed
    request_.operation.replace(request_.operation.rfind(':'), std::string::npos, task.route->suffix);
  }
  if (request_.relayed && !task.api_version.empty()) {
    ReplaceApiVersion(task.api_version, request_.body);
  }
  BeginAnswer(task, provider);
}

void Translation::BeginAnswer(const Task& task, Protocol provider) {
  protocol_ = provider;
  if (served_ && !request_.relayed) {
    answer_.emplace(dialect::AnswerFacts{.client = client_,
                                         .provider = provider,
                                         .model = model_,
                                         .provider_name = provider_name_,
                                         .unix_time_s = task.unix_s,
                                         .random = task.random,
                                         .node_tag = task.node_tag,
                                         .plan = std::move(request_.plan)});
  }
}

void Translation::SetEmbeddedTokens(std::string_view header) {
  if (uint32_t tokens = 0; embeddings_ && std::from_chars(header.begin(), header.end(), tokens).ec == std::errc()) {
    plan_.tokens = tokens;
  }
}

void Translation::OnReasoningChanged() {
  if (answer_.has_value()) {
    answer_->DropSignatures();
  }
}

void Translation::SetBreakReason(const llm::ApiError& error) {
  if (answer_.has_value()) {
    answer_->SetBreakReason({.status = error.status,
                             .code = std::string(error.code),
                             .message = std::string(error.message),
                             .param = std::string(error.param)});
  }
}

std::string_view Translation::content_type() const {
  return answer_.has_value() && !native_error_ ? answer_->content_type() : whole_type_;
}

steps::Verdict Translation::Take(dialect::AnswerTranslator::State state, steps::Work& work) {
  if (state == dialect::AnswerTranslator::State::kFailed) {
    work.error = dialect::ToApiError(answer_->failure());
    work.outcome = model::Outcome::kServerError;
    return steps::Verdict::kBlock;
  }
  work.text = text_;
  return steps::Verdict::kReplace;
}

steps::Verdict Translation::OnEvent(const steps::Event& event, steps::Work& work) {
  if (!answer_.has_value()) {
    return steps::Verdict::kPass;
  }
  text_.clear();
  workspace_->Reset();
  return Take(answer_->ReadEvent(*workspace_, event.raw, text_), work);
}

steps::Verdict Translation::OnEnd(steps::Work& work) {
  if (!answer_.has_value()) {
    return steps::Verdict::kPass;
  }
  text_.clear();
  workspace_->Reset();
  return Take(answer_->End(*workspace_, text_), work);
}

steps::Verdict Translation::OnBody(int status, std::string_view body, steps::Work& work) {
  if (relays_answer()) {
    return steps::Verdict::kPass;
  }
  text_.clear();
  workspace_->Reset();
  job_ = offloads_ && status < 300 && body.size() > kInlineVectorBytesMax ? JobFor(status, body, work) : nullptr;
  if (job_ != nullptr) {
    return work.Ask({.timeout = Duration::Seconds(60), .job = job_});
  }
  if (media_ != nullptr) {
    return OnMediaBody(status, body, work);
  }
  if (native_error_.has_value() && !counts_) {
    return OnNativeError(status, body, work);
  }
  status_ = counts_       ? dialect::TranslateCountAnswer(*workspace_, client_, count_, status, body, text_)
            : embeddings_ ? dialect::TranslateEmbeddingsAnswer(*workspace_, client_, plan_, model_, status, body, text_)
                          : answer_->ReadWhole(*workspace_, status, body, text_);
  return TakeAnswer(work);
}

std::shared_ptr<ResponseJob> Translation::JobFor(int status, std::string_view body, const steps::Work& work) const {
  if (counts_ || native_error_.has_value()) {
    return nullptr;
  }
  auto job = std::make_shared<ResponseJob>(status, work.Keep(body));
  if (media_ != nullptr) {
    job->media_row = media_;
    job->media_plan = media_plan_;
  } else if (embeddings_) {
    job->client = client_;
    job->model = model_;
    job->embedding_plan = plan_;
  } else if (answer_.has_value()) {
    job->answer = answer_->Twin();
  }
  return job;
}

steps::Verdict Translation::TakeAnswer(steps::Work& work) {
  work.is_stream = status_ < 300 && answer_.has_value() && answer_->streams();
  if (array_ && status_ < 300) {
    text_.insert(0, 1, '[');
    text_ += ']';
  }
  return TakeWhole(work);
}

steps::Verdict Translation::OnReply(int status, std::string_view /*body*/, steps::Work& work) {
  const std::shared_ptr<ResponseJob> job = std::move(job_);
  if (status == 0) {  // The other threads are busy, and the provider has billed this response.
    offloads_ = false;
    return OnBody(job->provider_status, job->body, work);
  }
  if (media_ != nullptr) {
    return TakeMedia(std::move(job->media_result), work);
  }

  status_ = job->status;
  plan_.tokens = job->embedding_plan.tokens;
  text_ = std::move(job->text);
  if (answer_.has_value()) {
    answer_->TakeResultOf(std::move(*job->answer));
  }
  return TakeAnswer(work);
}

steps::Verdict Translation::TakeWhole(steps::Work& work) {
  if (constexpr size_t kCopiedBytesMax = size_t{64} << 10; text_.size() <= kCopiedBytesMax) {
    work.text = work.arena.Copy(text_);
  } else {
    long_response_ = ShareWithPadding(std::exchange(text_, {}));
    work.text = long_response_.view;
    work.shared = long_response_;
  }
  return steps::Verdict::kReplace;
}

void Translation::FindBulk() {
  const std::string_view bulk = llm::BulkOf(body());
  bulk_at_ = bulk.empty() ? 0 : static_cast<size_t>(bulk.data() - body().data());
  bulk_size_ = bulk.size();
}

memory::SharedBytes Translation::ShareBody() {
  if (shared_body_ == nullptr) {
    shared_body_ = std::make_shared<const std::string>(std::exchange(request_.body, {}));
  }
  return {*shared_body_, shared_body_};
}

std::string_view Translation::Estimate() {
  text_.clear();
  if (counts_ && request_.body.empty() && !request_.waits) {
    dialect::WriteCount(client_, count_.estimate, text_);
  }
  return text_;
}

}  // namespace aurora::translation
