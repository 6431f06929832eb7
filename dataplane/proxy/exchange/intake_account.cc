// Lets `model` select the provider of a request for stored objects, and gives that provider its own names of the
// models.
#include <memory>
#include <string>

#include "dataplane/objects/isolation/tenant.h"
#include "dataplane/proxy/admission/model_places.h"
#include "dataplane/proxy/exchange/stages.h"

namespace aurora::exchange {
namespace {

class FindModelsJob final : public steps::Job {
 public:
  using Find = admission::ModelPlaces (*)(std::string_view body);

  FindModelsJob(Find find, std::string_view body) : find_(find), body_(body) {}

  void Run() override { places = find_(body_); }
  // The tree of values, and the copy that gets the new names.
  uint64_t work_bytes() const override { return 4 * uint64_t{body_.size()}; }

  admission::ModelPlaces places;

 private:
  const Find find_;
  const std::string_view body_;
};

}  // namespace

// Null: the request names none that is recorded.
objects::ObjectPtr Intake::NamedObject() const {
  const objects::Registry* const registry = s_.context.snapshot->objects.get();
  std::string_view rest = s_.request.upstream_path();
  for (std::string_view id = ObjectIdInBody(s_.request); registry != nullptr;) {
    if (objects::ObjectPtr object = registry->Find("", id); object != nullptr && object->id == id) {
      return object;
    }
    if (rest.empty()) {
      break;
    }
    const size_t slash = rest.rfind('/');
    id = rest.substr(slash + 1, rest.find(':', slash) - slash - 1);
    rest = rest.substr(0, slash == std::string_view::npos ? 0 : slash);
  }
  return nullptr;
}

Ended Intake::ChooseAccount(Outbox& out) {
  constexpr size_t kOnLoopBytesMax = size_t{256} << 10;

  // Google's methods that create objects name their model in the path, or have routes of their own.
  if (s_.request.method() != http::Method::kPost || s_.request.route().dialect == model::Dialect::kGemini) {
    return OnModelsFound({}, out);
  }
  FindModelsJob::Find find = s_.request.form() ? admission::FindModelsInForm : admission::FindModelsInJson;
  if (s_.request.batch_file() != nullptr) {
    find = admission::FindModelsInLines;  // Its purpose may follow it.
  }

  const auto job = std::make_shared<FindModelsJob>(find, s_.request.body());
  const auto then = [&s = s_, job](Outbox& later) { return Intake(s).OnModelsFound(job->places, later); };
  if (s_.context.options.offloads && s_.request.body().size() > kOnLoopBytesMax) {
    return s_.Offload(job, then, out);
  }
  job->Run();
  return then(out);
}

// A batch runs the models that were recorded for its file, and a video that is made from another one runs that one's.
Rejected Intake::TakeModelsOf(const objects::Object& source, bool is_file) {
  routing::Route accounts;
  const bool is_reachable =
      !s_.admission.RouteToAccounts(s_.request.dialect(), /*has_id=*/true, accounts, s_.record(), source.provider) &&
      s_.admission.catalog().providers[accounts.candidates[0].provider].name == source.provider;
  const auto tenant =
      objects::Tenant::Of(*s_.context.snapshot->objects, s_.admission.key(), s_.admission.PersonalPath(s_.record()));
  const bool is_shared =
      is_reachable && s_.admission.catalog().providers[accounts.candidates[0].provider].share_objects;
  if (!is_reachable || !(is_shared || tenant.MayUse(source))) {
    return std::nullopt;  // The errors that follow reveal nothing about the object.
  }

  AccountRequest& account = s_.request.KeepAccountRequest();
  const admission::AccountCall call{s_.request.route(), s_.request.dialect(), s_.record(), /*names_object=*/true,
                                    source.provider};
  for (const objects::ObjectModel& model : source.models) {
    if (std::ranges::count(account.models, model.name, &admission::AccountModel::listed) > 0) {
      continue;
    }
    if (Rejected rejected = s_.admission.AddRecordedModel(call, model.name, model.alias, account.models)) {
      return rejected;
    }
  }

  // A request that names another model is still limited and billed as the source's.
  if (admission::AccountModel& named = account.models.front(); !is_file && named.listed != source.models[0].name) {
    named.listed = source.models[0].name;
    named.by_alias = false;
  }
  account.from_file = is_file;
  account.is_exhaustive = true;
  return s_.admission.PinProvider(source.provider);
}

// Only the provider that stores the document of a request for OCR can read it. Without a row, that is Mistral.
[[gnu::cold]] void Intake::FollowDocument(routing::Route& route) const {
  if (ObjectIdInBody(s_.request).empty()) {
    return;
  }

  const objects::ObjectPtr file = NamedObject();
  routing::Route holders = route;
  holders.count = 0;
  for (const routing::Candidate& target : std::span(route.candidates).first(route.count)) {
    const model::Provider& provider = s_.admission.catalog().providers[target.provider];
    if (file == nullptr ? provider.type == model::ProviderType::kMistral : provider.name == file->provider) {
      holders.candidates[holders.count++] = target;
    }
  }
  if (holders.count > 0 && holders.RoleAt(0) == model::TargetRole::kRegular) {
    route = holders;
  }
}

Ended Intake::OnModelsFound(const admission::ModelPlaces& places, Outbox& out) {
  const objects::ObjectPtr object = NamedObject();
  const bool posts = s_.request.method() == http::Method::kPost;
  const bool creates_batch =
      posts && !HasObjectId(s_.request) && s_.request.route().endpoint == model::Endpoint::kBatches;
  const bool creates_video = posts && s_.request.route().path == "/v1/videos";
  Rejected rejected;
  if (!places.names.empty()) {
    AccountRequest& account = s_.request.KeepAccountRequest();
    account.is_exhaustive = creates_video || (places.is_batch_file && places.is_exhaustive);
    if (s_.request.batch_file() == nullptr) {  // Otherwise the lines are counted while they are sent.
      account.input = places.input;
    }
    rejected =
        s_.admission.ChooseAccount({s_.request.route(), s_.request.dialect(), s_.record(), NamesObject(s_.request),
                                    object == nullptr ? std::string_view() : object->provider},
                                   places.names, account.models);
  } else if (places.is_ocr_file) {
    s_.admission.PreferType(model::ProviderType::kMistral);
  }

  // A provider runs the model of a video's source, whichever model the request names.
  const bool runs_source = creates_video || (creates_batch && places.names.empty());
  if (!rejected && runs_source && object != nullptr && !object->models.empty()) {
    rejected = TakeModelsOf(*object, /*is_file=*/creates_batch);
  }
  if (rejected) {
    return rejected;
  }

  const AccountRequest* const account = s_.request.account_request();
  const auto is_renamed = [](const admission::AccountModel& model) { return model.asked != model.there; };
  if (!places.names.empty() && std::ranges::any_of(account->models, is_renamed)) {
    if (s_.may_hand_over()) {  // Another node starts from the client's body.
      s_.KeepRequest(&State::Workflows::received);
    }
    s_.request.ReplaceBody(admission::WithNamesThere(s_.request.body(), places, account->models));
    rejected = s_.FitMemory(0);
  }
  return rejected ? rejected : Scan([&s = s_](Outbox& later) { return Intake(s).RouteAndFilter(later); }, out);
}

}  // namespace aurora::exchange
