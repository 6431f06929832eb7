#include "dataplane/http/operations/table.h"

#include <algorithm>

#include "shared/http/message.h"

namespace aurora::operations {
namespace {

using enum Billing;

constexpr Collection kCollections[] = {
    {.name = "completions", .ownership = Ownership::kSealedId},
    {.name = "conversations", .ownership = Ownership::kSealedId},
    {.name = "interactions", .ownership = Ownership::kSealedId},
    {.name = "responses", .ownership = Ownership::kSealedId},
    {.name = "batches", .makes_files = true},
    {.name = "jobs", .makes_files = true},
    {.name = "operations", .makes_files = true},
    {.name = "tuningJobs", .makes_files = true},
    {.name = "uploads", .makes_files = true},
    {.name = "agents", .chosen_names = true},
    {.name = "credentials", .chosen_names = true},
    {.name = "templates", .chosen_names = true},
    {"assistants"},
    {"async-invoke"},
    {"automations"},
    {"batchPredictionJobs"},
    {"cachedContents"},
    {"characters"},
    {"chatkit"},
    {"checkpoints"},
    {"containers"},
    {"content_provenance_checks"},
    {"corpora"},
    {"datasets"},
    {"deployment_runs"},
    {"deployments"},
    {"dreams"},
    {"embed-jobs"},
    {"environments"},
    {"evals"},
    {"fileSearchStores"},
    {"files"},
    {"fine_tuning"},
    {"libraries"},
    {"memory_stores"},
    {"ragCorpora"},
    {"sessions"},
    {"skills"},
    {"threads"},
    {"triggers"},
    {"tunedModels"},
    {"tunnels"},
    {"user_profiles"},
    {"vaults"},
    {"vector_stores"},
    {"videos"},
    {"voice_consents"},
    {"voices"},
};

// These come first, so that no other row can lift them. The words for credentials match below any path, so they also
// cover operations that no SDK has yet.
constexpr Operation kRestricted[] = {
    {kAnyMethod, "organization|organizations|projects|dashboard|usage|billing|keys|credits|activity/**", kFree,
     kWholeAccount},
    {kAnyMethod, "compliance|safety|webhook_endpoints|webhooks/**", kFree, kWholeAccount},
    {kAnyMethod, "fine_tuning/checkpoints/{id}/permissions/**", kFree, kWholeAccount},
    {kDelete, "**/models/*/**", kFree, kWholeAccount},
    {kPost,
     "**/"
     "auth_tokens|authTokens|issueToken|client_secrets|access_tokens|ephemeral_tokens|ephemeral_keys|api_keys|api-keys/"
     "**",
     kUnmetered, kIssuesCredential},
    {kPost, "**/auth|oauth|oauth2/token|keys/**", kUnmetered, kIssuesCredential},
    {kPost, "realtime|realtimeapi/**/sessions|transcription_sessions", kUnmetered, kIssuesCredential},
    {kPost, "chatkit/sessions/{id}/refresh", kUnmetered, kIssuesCredential},
    {kGet, "environments/{id}/work/poll", kFree, kIssuesCredential},  // The work comes with a token for its session.
    {kPost, "chatkit/sessions", kUnmetered, kIssuesCredential | kCreates},
    {kPost, "tunnels/{id}/reveal_token|rotate_token", kFree, kIssuesCredential},
};

// A collection within another one comes before it, because "{id}" matches its name too.
constexpr Operation kOpenAi[] = {
    // Azure puts the name of a deployment before these.
    {kPost, "**/chat/completions", kUsage},
    {kPost, "**/completions|embeddings|rerank|ocr", kUsage},
    {kPost, "**/audio/speech|transcriptions|translations", kUsage},
    {kPost, "**/images/generations|edits|variations", kUsage},
    {kPost, "moderations", kFree},
    {kPost, "decisions", kUsage},
    {kGet, "models/**", kFree},
    {kGet, "webhook_event_types", kFree},
    {kPost, "content_provenance_checks", kUnmetered, kCreates},

    {kGet, "chat/completions", kFree},
    {kGet | kPost | kDelete, "chat/completions/{id}", kFree},
    {kGet, "chat/completions/{id}/messages", kFree},
    {kPost, "responses", kUsage, kCreates},
    {kPost, "responses/compact", kUsage},
    {kPost, "responses/input_tokens", kFree},
    {kGet | kDelete, "responses/{id}/**", kFree},
    {kPost, "responses/{id}/cancel", kFree},
    {kPost, "conversations", kFree, kCreates},
    {kGet | kPost | kDelete, "conversations/{id}", kFree},
    {kGet | kDelete, "conversations/{id}/items/**", kFree},
    {kPost, "conversations/{id}/items/**", kFree, kOnlyUses},

    {kGet, "files|batches|containers|vector_stores|skills|assistants|evals|videos|vaults|agents", kFree},
    {kPost, "files|uploads|skills|evals|vaults|agents", kFree, kCreates},
    {kPost, "assistants", kStorage, kCreates},  // Its files can create a vector store.
    {kGet | kDelete, "files/{id}/**", kFree},
    {kPost, "uploads/{id}/parts|complete|cancel", kFree},
    {kPost, "batches", kJob, kCreates},
    {kGet | kDelete, "batches/{id}", kFree},
    {kPost, "batches/{id}/cancel", kFree},
    {kGet | kPost | kDelete, "skills|assistants|evals|vaults/{id}", kFree},
    {kGet | kDelete, "skills|evals|vaults/{id}/**", kFree},
    {kPost, "skills/{id}/versions", kFree},
    {kPost, "vaults/{id}/credentials/**", kFree},
    {kPost, "evals/{id}/runs", kUnmetered, kOnlyUses},
    {kPost, "evals/{id}/runs/*/cancel", kFree},

    {kPost, "containers|vector_stores", kStorage, kCreates},
    {kGet | kDelete, "containers|vector_stores/{id}/**", kFree},
    {kPost, "containers/{id}/files", kStorage},  // Any use keeps a container running.
    {kPost, "vector_stores/{id}", kStorage},     // It can postpone the expiry.
    {kPost, "vector_stores/{id}/files|file_batches", kStorage},
    {kPost, "vector_stores/{id}/search", kStorage, kOnlyUses},
    {kPost, "vector_stores/{id}/files/*", kFree},
    {kPost, "vector_stores/{id}/file_batches/*/cancel", kFree},

    // The files of a thread or of a message can create a vector store.
    {kPost, "threads", kStorage, kCreates},
    {kPost, "threads/runs", kUnmetered, kCreates},
    {kGet | kDelete, "threads/{id}/**", kFree},
    {kPost, "threads/{id}", kFree},
    {kPost, "threads/{id}/messages", kStorage, kOnlyUses},
    {kPost, "threads/{id}/runs", kUnmetered, kOnlyUses},
    {kPost, "threads/{id}/messages|runs/*", kFree},
    {kPost, "threads/{id}/runs/*/submit_tool_outputs", kUnmetered, kOnlyUses},
    {kPost, "threads/{id}/runs/*/cancel", kFree, kOnlyUses},

    {kGet, "fine_tuning/jobs", kFree},
    {kPost, "fine_tuning/jobs", kUnmetered, kCreates},
    {kGet, "fine_tuning/jobs/{id}/**", kFree},
    {kPost, "fine_tuning/jobs/{id}/cancel|pause", kFree},
    {kPost, "fine_tuning/jobs/{id}/resume", kUnmetered},
    {kPost, "fine_tuning/alpha/graders/run", kUnmetered},
    {kPost, "fine_tuning/alpha/graders/validate", kFree},

    {kPost, "videos", kUnmetered, kCreates},
    {kPost, "videos/edits|extensions|characters", kUnmetered, kCreates},
    {kGet, "videos/characters/{id}", kFree},
    {kGet | kDelete, "videos/{id}/**", kFree},
    {kPost, "videos/{id}/remix", kUnmetered, kCreates},
    {kGet, "audio/voice_consents", kFree},
    {kPost, "audio/voices|voice_consents", kFree, kCreates},
    {kGet | kPost | kDelete, "audio/voices|voice_consents/{id}", kFree},

    {kGet, "agents/automations|environments|sessions", kFree},
    {kGet, "agents/environments/templates", kFree},
    {kPost, "agents/environments/templates", kFree, kCreates},
    {kGet | kPost | kDelete, "agents/environments/templates/{id}", kFree},
    {kPost, "agents/environments", kStorage, kCreates},
    {kPost, "agents/automations|sessions", kUnmetered, kCreates},
    {kGet | kDelete, "agents/automations|environments|sessions/{id}/**", kFree},
    {kPost, "agents/environments/{id}/files", kFree},
    {kPost, "agents/automations/{id}", kUnmetered},  // It can change the schedule.
    {kPost, "agents/automations/{id}/invocations|resume", kUnmetered},
    {kPost, "agents/automations/{id}/pause", kFree},
    {kPost, "agents/sessions/{id}", kUnmetered},
    {kPost, "agents/sessions/{id}/events", kUnmetered, kOnlyUses},
    {kGet | kPost | kDelete, "agents/{id}", kFree},

    {kGet, "chatkit/threads", kFree},
    {kGet | kDelete, "chatkit/threads/{id}/**", kFree},
    {kPost, "chatkit/sessions/{id}/cancel", kFree},

    // The media of these calls do not pass this gateway.
    {kPost, "realtime/calls", kUnmetered},
    {kPost, "realtime/calls/*/accept", kUnmetered},
    {kPost, "realtime/calls/*/hangup|refer|reject", kFree},
    {kPost, "live/sessions", kUnmetered, kCreates},
    {kGet, "live/sessions/{id}/content", kFree},
    {kPost, "live/sessions/{id}/accept", kUnmetered, kOnlyUses},
    {kPost, "live/sessions/{id}/fork", kUnmetered, kCreates},
    {kPost, "live/sessions/{id}/hangup|refer|reject", kFree, kOnlyUses},
};

constexpr Operation kAnthropic[] = {
    {kPost, "messages|complete", kUsage},
    {kPost, "messages/count_tokens", kFree},
    {kGet, "messages/batches", kFree},
    {kPost, "messages/batches", kJob, kCreates},
    {kGet | kDelete, "messages/batches/{id}/**", kFree},
    {kPost, "messages/batches/{id}/cancel", kFree},

    {kGet, "deployments|deployment_runs|dreams|environments|memory_stores|sessions|tunnels|user_profiles", kFree},
    {kPost, "environments|memory_stores|tunnels|user_profiles", kFree, kCreates},
    {kPost, "deployments|dreams|sessions", kUnmetered, kCreates},
    {kGet, "deployments|deployment_runs|dreams/{id}", kFree},
    {kGet | kDelete, "environments|memory_stores|sessions|tunnels|user_profiles/{id}/**", kFree},
    {kGet, "agents/{id}/versions", kFree},
    {kPost, "environments|memory_stores|user_profiles/{id}", kFree},
    {kPost, "sessions/{id}", kUnmetered},  // It can raise the session's own budget.
    {kPost, "agents|deployments|dreams|environments|memory_stores|sessions|tunnels|vaults/{id}/archive", kFree},
    {kPost, "deployments/{id}", kUnmetered},  // It can change the schedule.
    {kPost, "deployments/{id}/run", kUnmetered, kCreates},
    {kPost, "deployments/{id}/unpause", kUnmetered},
    {kPost, "deployments/{id}/pause", kFree},
    {kPost, "dreams/{id}/cancel", kFree},
    {kPost, "environments/{id}/work/**", kFree, kOnlyUses},
    {kPost, "memory_stores/{id}/memories|memory_versions/**", kFree},
    {kPost, "sessions/{id}/events", kUnmetered, kOnlyUses},
    {kPost, "sessions/{id}/resources/**", kFree},
    {kPost, "sessions/{id}/threads/*/archive", kFree},
    {kPost, "tunnels/{id}/certificates/**", kFree},
    {kPost, "user_profiles/{id}/action_urls|enrollment_url", kFree},
    {kPost, "user_profiles/{id}/providers/google/data_controls", kFree},
};

constexpr Operation kGoogle[] = {
    {kPost, "**/generateContent|streamGenerateContent|embedContent|batchEmbedContents|predict", kUsage},
    {kPost, "**/count-tokens/rawPredict", kFree},
    {kPost, "**/rawPredict|streamRawPredict", kUsage},
    {kPost, "**/countTokens|computeTokens|fetchPredictOperation", kFree},
    {kPost, "**/batchGenerateContent|asyncBatchEmbedContent", kJob, kCreates},
    {kPost, "**/predictLongRunning", kUnmetered, kCreates},
    {kGet, "models/*/operations/{id}", kFree},
    {kGet, "operations/{id}", kFree},
    {kPatch, "models/*", kFree, kWholeAccount},

    {kPost, "interactions", kUsage, kCreates},
    {kGet | kDelete, "interactions/{id}/**", kFree},
    {kPost, "interactions/{id}/cancel", kFree},
    {kPost, "files/register", kFree, kCreates},
    {kPut, "files", kFree, kCreates},  // a part of an upload
    {kPost, "cachedContents", kStorage, kCreates},
    {kPatch, "cachedContents/{id}", kStorage},  // It sets the expiry.

    {kGet, "cachedContents|fileSearchStores|batchPredictionJobs|tuningJobs|tunedModels|credentials|triggers|voices",
     kFree},
    {kGet | kDelete, "cachedContents|fileSearchStores|batchPredictionJobs|tuningJobs|tunedModels/{id}/**", kFree},
    {kPost, "fileSearchStores|credentials", kFree, kCreates},
    {kPost, "voices", kUsage, kCreates},
    {kPatch, "batches/{id}/**", kFree},
    {kPost, "fileSearchStores/{id}/importFile|uploadToFileSearchStore", kStorage},
    {kPost, "batchPredictionJobs|tuningJobs|tunedModels|triggers", kUnmetered, kCreates},
    {kPost, "batchPredictionJobs|tuningJobs|tunedModels/{id}/cancel", kFree},
    {kPost, "tuningJobs/validateReinforcementTuningReward", kUnmetered},
    {kPatch, "tunedModels/{id}", kFree},

    {kGet, "agents/templates", kFree},
    {kPost, "agents/templates", kFree, kCreates},
    {kGet | kPatch | kDelete, "agents/templates/{id}", kFree},
    {kGet | kPatch | kDelete, "agents|credentials|voices/{id}", kFree},
    {kPut, "environments/{id}/files/**", kFree},
    {kGet | kDelete, "triggers/{id}/**", kFree},
    {kPatch, "triggers/{id}", kUnmetered},  // It can resume the trigger.
    {kPost, "triggers/{id}/executions", kUnmetered, kCreates},
};

// The name of a model has several segments if it is an ARN or ends in a revision.
constexpr Operation kBedrock[] = {
    {kPost, "model/**/converse|converse-stream|invoke|invoke-with-response-stream", kUsage},
    {kPost, "model/**/count-tokens", kFree},
    {kPost, "model/**/invoke-with-bidirectional-stream", kUnmetered},
    {kPost, "guardrail/**/apply", kUnmetered},
    {kPost, "guardrail-checks/invoke", kUnmetered},
    {kPost, "async-invoke", kUnmetered, kCreates},
    {kGet, "async-invoke", kFree},
    {kGet, "async-invoke/{id}/**", kFree},
};

// Unlike OpenAI's, Mistral's conversations run a model.
constexpr Operation kMistral[] = {
    {kPost, "conversations", kUsage, kCreates},
    {kPost, "conversations/{id}", kUsage, kOnlyUses},
    {kPost, "conversations/{id}/restart", kUsage, kOnlyUses},
    {kPost, "batch/jobs", kUnmetered, kCreates},
    {kPost, "libraries", kFree, kCreates},
};

constexpr Operation kCohere[] = {
    {kPost, "chat|embed|classify|generate", kUsage},
    {kPost, "tokenize|detokenize", kFree},
    {kPost, "datasets", kFree, kCreates},
    {kPost, "embed-jobs", kUnmetered, kCreates},
};

constexpr Operation kSelfHosted[] = {
    {kPost, "chat|generate|embed|embedding|completion|infill|score|classify|pooling", kUsage},
    {kPost, "tokenize|detokenize|show|apply-template", kFree},
};

using Table = std::span<const Operation>;
constexpr Table kAtMistral[] = {kRestricted, kMistral, kOpenAi, kAnthropic, kGoogle, kBedrock};
constexpr Table kAtCohere[] = {kRestricted, kCohere, kOpenAi, kAnthropic, kGoogle, kBedrock};
constexpr Table kAtSelfHosted[] = {kRestricted, kSelfHosted, kOpenAi, kAnthropic, kGoogle, kBedrock};
constexpr Table kAtGoogle[] = {kRestricted, kGoogle, kOpenAi, kAnthropic, kBedrock};
constexpr Table kAtOthers[] = {kRestricted, kOpenAi, kAnthropic, kGoogle, kBedrock};

}  // namespace

std::span<const Table> TablesOf(provider::Type type) {
  if (type == provider::Type::kMistral) {
    return kAtMistral;
  }
  if (type == provider::Type::kCohere) {
    return kAtCohere;
  }
  if (type == provider::Type::kGemini || type == provider::Type::kVertex) {
    return kAtGoogle;
  }
  if (provider::InfoOf(type).self_hosted) {
    return kAtSelfHosted;
  }
  return kAtOthers;
}

const Collection* CollectionNamed(std::string_view name) {
  const auto* const found = std::ranges::find_if(
      kCollections, [name](const Collection& one) { return http::EqualsIgnoreCase(one.name, name); });
  return found == std::end(kCollections) ? nullptr : found;
}

}  // namespace aurora::operations
