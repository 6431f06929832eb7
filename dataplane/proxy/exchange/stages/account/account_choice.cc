#include "dataplane/proxy/exchange/stages/account/account_choice.h"

#include <algorithm>
#include <memory>
#include <string>

#include "dataplane/objects/isolation/tenant.h"
#include "dataplane/proxy/exchange/state/memory.h"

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

Next AccountChoice::Choose(Outbox& out) {
  constexpr size_t kOnLoopBytesMax = size_t{256} << 10;
  if (client_.request.route().handling != routes::Handling::kAccount) {
    return Next::kBodyPlain;
  }

  // Google's methods that create objects name their model in the path, or have routes of their own.
  if (client_.request.method() != http::Method::kPost || client_.request.route().dialect == model::Dialect::kGemini) {
    return OnModelsFound({});
  }
  FindModelsJob::Find find = client_.request.form() ? admission::FindModelsInForm : admission::FindModelsInJson;
  if (client_.request.streams_body()) {
    find = admission::FindModelsInLines;  // Its purpose may follow it.
  }

  const auto job = std::make_shared<FindModelsJob>(find, client_.request.body());
  const auto then = [stage = *this, job](Outbox& /*later*/) mutable { return stage.OnModelsFound(job->places); };
  if (context_.options.offloads && client_.request.body().size() > kOnLoopBytesMax) {
    return waiting_.Offload(client_, job, then, out);
  }
  job->Run();
  return OnModelsFound(job->places);
}

// A batch runs the models that were recorded for its file, and a video that is made from another one runs that one's.
Rejected AccountChoice::TakeModelsOf(const objects::Object& source, bool is_file) {
  routing::Route accounts;
  const bool is_reachable = !client_.admission.RouteToAccounts(client_.request.dialect(), /*has_id=*/true, accounts,
                                                               client_.record(), source.provider) &&
                            client_.catalog().providers[accounts.candidates[0].provider].name == source.provider;
  const auto tenant = objects::Tenant::Of(*context_.snapshot->objects, client_.admission.key(),
                                          client_.admission.PersonalPath(client_.record()));
  const bool is_shared = is_reachable && client_.catalog().providers[accounts.candidates[0].provider].share_objects;
  if (!is_reachable || !(is_shared || tenant.MayUse(source))) {
    return std::nullopt;  // The errors that follow reveal nothing about the object.
  }

  AccountRequest& account = client_.request.KeepAccountRequest();
  const admission::AccountCall call{client_.request.route(), client_.request.dialect(), client_.record(),
                                    /*names_object=*/true, source.provider};
  for (const objects::ObjectModel& model : source.models) {
    if (std::ranges::count(account.models, model.name, &admission::AccountModel::listed) > 0) {
      continue;
    }
    if (Rejected rejected = client_.admission.AddRecordedModel(call, model.name, model.alias, account.models)) {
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
  return client_.admission.PinProvider(source.provider);
}

Next AccountChoice::OnModelsFound(const admission::ModelPlaces& places) {
  const objects::ObjectPtr object = NamedObject(*context_.snapshot, client_.request);
  const bool posts = client_.request.method() == http::Method::kPost;
  const bool creates_batch =
      posts && !HasObjectId(client_.request) && client_.request.route().endpoint == model::Endpoint::kBatches;
  const bool creates_video = posts && client_.request.route().path == "/v1/videos";

  Rejected rejected;
  if (!places.names.empty()) {
    AccountRequest& account = client_.request.KeepAccountRequest();
    account.is_exhaustive = creates_video || (places.is_batch_file && places.is_exhaustive);
    if (!client_.request.streams_body()) {  // Otherwise the lines are counted while they are sent.
      account.input = places.input;
    }
    rejected = client_.admission.ChooseAccount(
        {client_.request.route(), client_.request.dialect(), client_.record(), NamesObject(client_.request),
         object == nullptr ? std::string_view() : object->provider},
        places.names, account.models);
  } else if (places.is_ocr_file) {
    client_.admission.PreferType(model::ProviderType::kMistral);
  }

  // A provider runs the model of a video's source, whichever model the request names.
  const bool runs_source = creates_video || (creates_batch && places.names.empty());
  if (!rejected && runs_source && object != nullptr && !object->models.empty()) {
    rejected = TakeModelsOf(*object, /*is_file=*/creates_batch);
  }
  if (rejected) {
    return *rejected;
  }

  const AccountRequest* const account = client_.request.account_request();
  const auto is_renamed = [](const admission::AccountModel& model) { return model.asked != model.there; };
  if (!places.names.empty() && std::ranges::any_of(account->models, is_renamed)) {
    if (routing_.MayHandOver(context_)) {  // Another node starts from the client's body.
      routing_.restart.KeepReceived(*context_.buffers, client_.request.body());
    }
    client_.request.ReplaceBody(admission::WithNamesThere(client_.request.body(), places, account->models));
    rejected = FitMemory(client_, routing_);
  }
  return Next::Unless(rejected, Next::kBodyPlain);
}

}  // namespace aurora::exchange
