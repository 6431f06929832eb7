// Requests for images, speech, reranking and OCR at a provider that has an API of its own for them
// (docs/reference/media.md).
#include "dataplane/translate/media/media.h"
#include "dataplane/translate/protocols/errors.h"
#include "dataplane/translate/translator/translation.h"

namespace aurora::translation {

void Translation::TranslateMedia(const Task& task) {
  const model::Provider& provider = *task.provider;
  const std::string_view operation = task.route->operation;
  dialect::Losses losses;
  media::Call call;
  const std::string_view base_model = task.base_model.empty() ? task.model_there : task.base_model;
  const media::Row* row = media::Find(provider.type, operation, base_model);
  row = row == nullptr ? media::Find(provider.type, operation, task.model_there) : row;
  if (row == nullptr) {
    losses.Refuse("model",
                  "Provider '" + provider.name + "' serves " + std::string(task.route->path) + " with models named " +
                      media::ModelsOf(provider.type, operation) + ", and not with '" + std::string(task.model_there) +
                      "'.",
                  "unsupported_operation");
  } else {
    call = media::WriteCall(*row, provider.type, task.model_there, task.body, losses, base_model);
  }
  if (losses.refused()) {
    request_.refusal = dialect::RefusalOf(losses);
    return;
  }

  served_ = true;
  media_ = row;
  protocol_ = dialect::EmbeddingProtocol(provider.dialect);
  request_.body = std::move(call.body);
  request_.operation = std::move(call.path);
  if (row->service != media::Service::kOwn) {
    request_.operation.insert(0, media::BasePathOf(row->service, provider.base_path));
  }
  request_.dropped = losses.dropped();
  media_type_ = std::move(call.content_type);
  media_plan_ = std::move(call.plan);
  media_plan_.unix_s = task.unix_s;
}

steps::Verdict Translation::OnMediaBody(int status, std::string_view body, steps::Work& work) {
  media::Result result;
  if (status >= 300) {
    result.failure = dialect::TranslateError(*workspace_, protocol_, client_, status, body);
  } else {
    result = media::ReadResult(*media_, media_plan_, body);
  }
  return TakeMedia(std::move(result), work);
}

steps::Verdict Translation::TakeMedia(media::Result result, steps::Work& work) {
  if (result.failure.status != 0) {
    dialect::WriteError(client_, result.failure, text_);
    status_ = result.failure.status;
  } else {
    text_ = std::move(result.body);
    whole_type_ = result.content_type;
    media_units_ = result.units;
  }
  return TakeWhole(work);
}

}  // namespace aurora::translation
