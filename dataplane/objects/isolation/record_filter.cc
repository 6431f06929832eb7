#include "dataplane/objects/isolation/record_filter.h"

#include <algorithm>
#include <charconv>
#include <memory>

#include "absl/time/time.h"
#include "dataplane/objects/registry/object_json.h"
#include "shared/provider/model_names.h"

namespace aurora::objects {

using dialect::Json;
using steps::Verdict;

namespace {

// Whether this request has created a file with the name of one that has expired. Google repeats the last response of a
// finished upload on request, which does not show that the name was free.
bool ReusesName(const Scope& scope, Json file) {
  const ObjectPtr known = scope.registry().Find(scope.provider().name, IdOf(file));
  if (known == nullptr || !known->named_by_path || known->provider != scope.provider().name) {
    return false;
  }

  constexpr absl::Duration kClockError = absl::Minutes(1);
  absl::Time created;
  return absl::ParseTime(absl::RFC3339_full, std::string(file["createTime"].text()), &created, nullptr) &&
         created + kClockError >= absl::FromUnixMicros(scope.record.started_unix_us);
}

// Google writes the size as a string.
model::JobInput InputOfFile(Json file) {
  constexpr int64_t kBytesPerToken = 4;
  constexpr int64_t kBytesMax = int64_t{1} << 40;
  int64_t bytes = file["bytes"].Int().value_or(0);
  const std::string_view digits = file["sizeBytes"].text();
  std::from_chars(digits.begin(), digits.end(), bytes);
  return {.tokens = std::clamp<int64_t>(bytes, 0, kBytesMax) / kBytesPerToken};
}

}  // namespace

uint8_t RecordFilter::sees() const {
  const bool whole = task_.creates || task_.deletes || task_.reads || task_.background || task_.runs_code;
  return static_cast<uint8_t>((whole ? kBody : 0) | (task_.runs_code || task_.creates ? kEvents : 0));
}

// Null: it has an owner already.
Object* RecordFilter::Add(std::string_view id, const std::string& owner) {
  const std::string& provider = scope_.provider().name;
  const ObjectPtr known = scope_.registry().Find(provider, id);
  if (id.empty() || (known != nullptr && known->provider == provider) || !seen_.emplace(id).second) {
    return nullptr;
  }
  return &found_.emplace_back(Object{provider, std::string(id), owner});
}

void RecordFilter::AddCreated(Json root) {
  const std::string_view id = task_.location.in("async-invoke") ? GuessIdOf(root) : IdOf(root);
  const bool chosen = scope_.at_google() && task_.location.collection->chosen_names;
  // Otherwise a team could keep all others from one of Google's own agents.
  const bool reserved = chosen && (id.starts_with("antigravity-") || id.starts_with("deep-research-"));
  Object* const object = reserved ? nullptr : Add(id, owner_);
  if (object != nullptr && chosen) {
    object->named_by_path = true;
  }
  if (object != nullptr && (task_.location.in("batches") || task_.tunes)) {
    Job job = scope_.NewJob(/*batch=*/!task_.tunes);
    job.tuning = task_.tunes;
    job.estimate = task_.estimate;
    object->job = std::make_shared<const Job>(std::move(job));
    starts_job_ = true;
  }
  if (object != nullptr && task_.location.in("files")) {
    object->checked_by = task_.checked_by;
    object->input = task_.input.requests > 0 ? task_.input : InputOfFile(root);
    object->models = task_.models;
  }
  if (object != nullptr && task_.location.in("videos")) {
    object->models = task_.models;
    if (const std::string_view name = IdIn(root["model"]); object->models.empty() && !name.empty()) {
      object->models.push_back({std::string(name), ""});  // It is the provider's default.
    }
  }
  if (task_.location.in("threads")) {
    Add(IdIn(root["thread_id"]), owner_);  // a run has created its thread
  }
  if (ReusesName(scope_, root["file"])) {
    found_.emplace_back(Object{scope_.provider().name, std::string(IdOf(root["file"])), owner_}).named_by_path = true;
  }
  AddFilesOf(root, owner_);
  AddModelsOf(root, owner_);
  AddCompanions(root);
}

// Agents, sessions and runs can create the environment, the interaction or the session in which they run.
void RecordFilter::AddCompanions(Json root) {
  for (const std::string_view id : {IdIn(root["environment_id"]), IdOf(root["environment"]),
                                    IdIn(root["interaction_id"]), IdIn(root["session_id"]), IdOf(root["session"])}) {
    if (task_.ids.IsNew(id)) {
      Add(id, owner_);
    }
  }

  // The files of a new assistant or thread get a vector store.
  for (const Json store : root["tool_resources"]["file_search"]["vector_store_ids"]) {
    if (task_.ids.IsNew(IdIn(store))) {
      Add(IdIn(store), owner_);
    }
  }

  // These are the files that Google has registered.
  for (const Json file : task_.location.in("files") ? root["files"] : Json()) {
    if (Object* const object = Add(IdOf(file), owner_); object != nullptr) {
      object->named_by_path = true;
    }
  }
}

void RecordFilter::AddFilesOf(Json object, const std::string& owner) {
  for (const Json file : {object["output_file_id"], object["output_file"], OutputOfBatch(object)["responsesFile"]}) {
    if (Object* const results = Add(IdIn(file), owner); results != nullptr) {
      results->results_of = IdOf(object);
    }
  }
  Add(IdIn(object["error_file_id"]), owner);
  Add(IdIn(object["error_file"]), owner);
  if (Object* const file = Add(IdOf(object["file"]), owner); file != nullptr) {
    file->named_by_path = scope_.at_google();
    file->input = InputOfFile(object["file"]);
  }
  for (const Json sample : object["response"]["generateVideoResponse"]["generatedSamples"]) {
    const std::string_view method = IdIn(sample["video"]["uri"]);  // "ID:download?alt=media"
    if (Object* const video = Add(method.substr(0, method.find(':')), owner); video != nullptr) {
      video->named_by_path = true;
    }
  }
  for (const Json file : object["result_files"]) {
    Add(IdIn(file), owner);
  }
}

void RecordFilter::AddTunedModel(Json name, const std::string& owner_of_job) {
  Object* const model = Add(IdIn(name), std::string(TeamOfOwner(owner_of_job)));
  if (model == nullptr) {
    return;
  }
  model->tuned_model = name.text();

  // A name that the client may have chosen must not stop the conversations in which that word occurs.
  const bool is_generated = provider::SplitModelName(name.text()).tuned || name.text().contains("/endpoints/");
  model->named_by_path = !is_generated;
}

void RecordFilter::AddModelsOf(Json job, const std::string& owner) {
  // A server that tunes a model in place must not take it from the other teams.
  if (job["fine_tuned_model"].text() != job["model"].text()) {
    AddTunedModel(job["fine_tuned_model"], owner);
  }

  // Vertex serves the model and its checkpoints at endpoints. The Gemini API names it in the operation that tunes it.
  AddTunedModel(job["tunedModel"]["endpoint"], owner);
  for (const Json checkpoint : job["tunedModel"]["checkpoints"]) {
    AddTunedModel(checkpoint["endpoint"], owner);
  }
  if (task_.location.in("tunedModels")) {
    AddTunedModel(job["metadata"]["tunedModel"], owner);
  }
}

void RecordFilter::AddCheckpoints(Json list) {
  const ObjectPtr job = scope_.registry().Find(scope_.provider().name, task_.location.id);
  for (const Json checkpoint : job == nullptr ? Json() : EntriesOf(list)) {
    AddTunedModel(checkpoint["fine_tuned_model_checkpoint"], job->owner);
  }
}

void RecordFilter::AddResultsOfRecorded(Json object) {
  if (const ObjectPtr known = scope_.registry().Find(scope_.provider().name, IdOf(object)); known != nullptr) {
    AddFilesOf(object, known->owner);
    AddModelsOf(object, known->owner);
  }
}

// The parser bounds the depth.
void RecordFilter::AddToolOutputs(Json value) {  // NOLINT(misc-no-recursion)
  const std::string_view type = value["type"].text();
  for (const std::string_view container :
       {IdIn(value["container_id"]), IdOf(value["container"]), IdIn(value["environment_id"])}) {
    if (!task_.named_containers.contains(container)) {
      Add(container, owner_);
    }
  }
  if (type.ends_with("code_execution_output")) {
    Add(IdIn(value["file_id"]), owner_);
  }
  // Other members may hold the client's or the model's own JSON, with which it could claim an unowned object.
  for (const Json member : value) {
    const std::string_view name = member.name();
    if (value.is_array() || name == "response" || name == "output" || name == "item" || name == "message" ||
        name == "delta" || name == "content" || name == "content_block" || name == "environment" ||
        name == "interaction") {
      AddToolOutputs(member);
    }
  }
}

void RecordFilter::Forget(Json root) {
  const ObjectPtr known = scope_.registry().Find(scope_.provider().name, task_.location.id);
  // The file with the results of Google's batch outlasts it, and is charged when it is read or polled.
  const bool unbilled = known != nullptr && known->job != nullptr && !known->job->billed;
  const bool owes = unbilled && !IsPolled(*known) && scope_.at_google();
  if (known != nullptr && !owes && known->provider == scope_.provider().name && !root["deleted"].is_false()) {
    scope_.ledger.Forget(*known);
  }
}

Verdict AskToRecord(Ledger& ledger, std::vector<Object> objects, steps::Work& work) {
  return work.Ask({.timeout = Ledger::kTimeout, .start = [&ledger, objects = std::move(objects)](Ledger::Done done) {
                     ledger.Record(objects, std::move(done));
                   }});
}

Verdict RecordFilter::OnEvent(const steps::Event& event, steps::Work& work) {
  if (!tree_.Parse(event.data)) {
    return Verdict::kPass;
  }
  if (std::exchange(task_.creates, false)) {
    AddCreated(tree_.root());
  }
  if (task_.runs_code) {
    AddToolOutputs(tree_.root());
  }
  return found_.empty() ? Verdict::kPass : Ask(work);
}

Verdict RecordFilter::OnBody(int status, std::string_view body, steps::Work& work) {
  if (status >= 300 || !tree_.Parse(body)) {
    return Verdict::kPass;
  }
  const Json root = tree_.root();
  if (task_.deletes) {
    Forget(root);
  } else if (task_.creates) {
    AddCreated(root);
  } else if (task_.reads) {
    AddResultsOfRecorded(root);
    for (const Json entry : EntriesOf(root)) {
      AddResultsOfRecorded(entry);
    }
    AddCheckpoints(root);
  }
  Object* const running = task_.background && IsRunning(root) ? Add(IdOf(root), owner_) : nullptr;
  if (running != nullptr) {
    running->job = std::make_shared<const Job>(scope_.NewJob(false));
    starts_job_ = true;
  }
  if (task_.runs_code) {
    AddToolOutputs(root);
  }
  return found_.empty() ? Verdict::kPass : Ask(work);
}

Verdict RecordFilter::OnReply(int status, std::string_view /*body*/, steps::Work& work) {
  deferred_ = deferred_ || (starts_job_ && status == Ledger::kDone);
  return AfterRecording(status, task_.required, work);
}

Verdict AfterRecording(int status, bool required, steps::Work& work) {
  if (status != Ledger::kFailed || !required) {
    return Verdict::kPass;
  }
  work.error = {503, "object_registry_unavailable",
                "This node cannot record the owner of a stored object, because its control plane is unavailable.", ""};
  work.outcome = model::Outcome::kServerError;
  return Verdict::kBlock;
}

}  // namespace aurora::objects
