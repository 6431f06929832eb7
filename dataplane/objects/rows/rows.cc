#include "dataplane/objects/rows/rows.h"

#include <memory>
#include <string>

namespace aurora::objects {
namespace {

v1::ObjectJob SpecOfJob(const Job& job) {
  v1::ObjectJob spec;
  spec.set_auth_key_id(job.auth_key_id);
  spec.set_user_path(job.user_path);
  spec.set_model(job.model);
  spec.set_batch(job.batch);
  spec.set_metered(job.metered);
  spec.set_budgets(job.budgets);
  spec.set_key_tags(std::string(job.tags.fixed()));
  spec.set_client_tags(std::string(job.tags.of_client()));
  spec.set_paid_input_tokens(job.paid_input_tokens);
  spec.set_paid_output_tokens(job.paid_output_tokens);
  spec.set_collection(job.collection);
  spec.set_credential_id(job.credential_id);
  spec.set_created_unix_s(job.created_unix_s);
  spec.set_tuning(job.tuning);
  if (job.estimate.nano_usd > 0) {
    v1::JobEstimate& estimate = *spec.mutable_estimate();
    estimate.set_model(job.estimate.model);
    estimate.set_input_tokens(job.estimate.input_tokens);
    estimate.set_output_tokens(job.estimate.output_tokens);
    estimate.set_nano_usd(job.estimate.nano_usd);
  }
  return spec;
}

Job JobFrom(const v1::ObjectJob& spec) {
  const v1::JobEstimate& estimate = spec.estimate();
  return {.auth_key_id = spec.auth_key_id(),
          .user_path = spec.user_path(),
          .model = spec.model(),
          .batch = spec.batch(),
          .metered = spec.metered(),
          .budgets = spec.budgets(),
          .paid_input_tokens = spec.paid_input_tokens(),
          .paid_output_tokens = spec.paid_output_tokens(),
          .billed_results = spec.billed_results(),
          .billed = spec.billed(),
          .tags = model::RequestTags(spec.key_tags()).With(spec.client_tags()),
          .collection = spec.collection(),
          .credential_id = spec.credential_id(),
          .created_unix_s = spec.created_unix_s(),
          .given_up = GivesUp(spec.claim()),
          .tuning = spec.tuning(),
          .estimate = {estimate.model(), estimate.input_tokens(), estimate.output_tokens(), estimate.nano_usd()}};
}

}  // namespace

v1::StoredObjectSpec SpecOf(const Object& object) {
  v1::StoredObjectSpec spec;
  spec.set_provider(object.provider);
  spec.set_id(object.id);
  spec.set_owner(object.owner);
  spec.set_results_of(object.results_of);
  spec.set_named_by_path(object.named_by_path);
  spec.set_tuned_model(object.tuned_model);
  spec.mutable_checked_by()->Add(object.checked_by.begin(), object.checked_by.end());
  for (const ObjectModel& model : object.models) {
    spec.add_models(model.name);
    spec.add_aliases(model.alias);
  }
  if (object.input.tokens > 0) {
    spec.mutable_input()->set_tokens(object.input.tokens);
    spec.mutable_input()->set_requests(object.input.requests);
    spec.mutable_input()->set_output_tokens_max(object.input.output_tokens_max);
  }
  if (object.job != nullptr) {
    *spec.mutable_job() = SpecOfJob(*object.job);
  }
  return spec;
}

Object ObjectFrom(const v1::StoredObjectSpec& spec) {
  std::vector<ObjectModel> models;
  models.reserve(static_cast<size_t>(spec.models_size()));
  for (int i = 0; i < spec.models_size(); ++i) {
    models.push_back({spec.models(i), i < spec.aliases_size() ? spec.aliases(i) : ""});
  }
  return {.provider = spec.provider(),
          .id = spec.id(),
          .owner = spec.owner(),
          .job = spec.has_job() ? std::make_shared<const Job>(JobFrom(spec.job())) : nullptr,
          .results_of = spec.results_of(),
          .named_by_path = spec.named_by_path(),
          .checked_by = {spec.checked_by().begin(), spec.checked_by().end()},
          .models = std::move(models),
          .tuned_model = spec.tuned_model(),
          .input = {spec.input().tokens(), spec.input().requests(), spec.input().output_tokens_max()}};
}

}  // namespace aurora::objects
