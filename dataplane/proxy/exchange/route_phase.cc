// Finds the candidates for a complete request, or answers why there are none.
#include <algorithm>
#include <array>

#include "dataplane/proxy/exchange/state.h"
#include "dataplane/http/payload/conversation.h"
#include "dataplane/http/payload/multipart.h"
#include "dataplane/routing/auth/access.h"
#include "dataplane/routing/router/named.h"
#include "shared/http/url.h"

namespace aurora::exchange {
namespace {

// Names what shells and editors do to a body, because the client's own text does not show it.
std::string_view WhyNoJson(std::string_view body) {
  if (body.empty()) {
    return "The body is empty, but must be a JSON object.";
  }
  if (body.starts_with("\xEF\xBB\xBF")) {
    return "The body is not valid JSON: it begins with a byte order mark. Save the file as UTF-8 without one.";
  }
  if (body.starts_with("\xFF\xFE") || body.starts_with("\xFE\xFF")) {
    return "The body is not valid JSON: it is UTF-16, and must be UTF-8.";
  }
  if (body.starts_with('\'')) {
    return "The body is not valid JSON: it begins with a single quote, which the shell of Windows passes on.";
  }
  return "The body is not valid JSON.";
}

}  // namespace

void Exchange::State::RouteRequest(Outbox& out) {
  switch (request.endpoint->handling) {
    case heads::Handling::kPassthrough:
      RoutePassthrough(out);
      return;
    case heads::Handling::kAccount:
      RouteAccount(out);
      return;
    case heads::Handling::kRelay:
      RouteModel(out);
      return;
    case heads::Handling::kModels:  // answered at the head
    case heads::Handling::kUnsupported:
      return;
  }
}

// Reads the top level of the body. False: the request has been answered.
bool Exchange::State::ScanBody(Outbox& out) {
  if (request.multipart) {
    return ScanForm(out);
  }
  llm::RequestScan scan;
  llm::ScanRequest(ctx.tools->json, request.body(), scan);
  switch (scan.error) {
    case llm::ScanError::kNone:
      break;
    case llm::ScanError::kInvalidJson:
      Fail({400, "invalid_json", WhyNoJson(request.body()), scan.param}, model::Outcome::kClientError, out);
      return false;
    case llm::ScanError::kNotAnObject:
      Fail({400, "invalid_json", "The body must be a JSON object.", scan.param}, model::Outcome::kClientError, out);
      return false;
    case llm::ScanError::kDuplicateKey:
      Fail({400, "duplicate_key", Join({"The key '", scan.param, "' occurs twice."}), scan.param},
           model::Outcome::kClientError, out);
      return false;
    case llm::ScanError::kWrongType:
      Fail({400, "invalid_type", Join({"'", scan.param, "' has the wrong type."}), scan.param},
           model::Outcome::kClientError, out);
      return false;
  }
  request.model_at = scan.model_at;
  request.usage_at = scan.usage_at;
  request.usage_edit = scan.usage_edit;
  request.empty_object = scan.empty_object;
  request.stream = scan.stream || request.endpoint->streaming == routes::Streaming::kAlways;
  record.stream = request.stream;
  const bool named = KeepModel(scan.model, out);
  ctx.tools->json.Trim();
  return named;
}

// The same for a form, as SDKs send audio and images.
bool Exchange::State::ScanForm(Outbox& out) {
  const llm::MultipartScan scan = llm::ScanMultipart(request.body());
  if (!scan.valid) {
    Fail({400, "invalid_form", "The body is not a whole multipart/form-data form with at most one 'model'.", ""},
         model::Outcome::kClientError, out);
    return false;
  }
  request.model_at = scan.model_at;
  request.usage_edit = llm::UsageEdit::kNone;
  return KeepModel(scan.model, out);
}

// Keeps the name of the model, which the path or the body contains. False: the request has been answered.
bool Exchange::State::KeepModel(std::string_view in_body, Outbox& out) {
  const std::string_view in_path = request.path_model();
  const std::string_view model = in_path.empty() ? in_body : in_path;
  request.model_fits = model == in_body;
  if (model.empty()) {
    if (request.endpoint->model_in == routes::ModelIn::kBodyOrDefault) {
      return true;
    }
    Fail({400, "missing_model", "The body must name a model.", "model"}, model::Outcome::kClientError, out);
    return false;
  }
  record.model = model;
  if (model.size() > kModelNameMax) {
    Fail({404, "model_not_found", "There is no model with such a long name.", "model"}, model::Outcome::kClientError,
         out);
    return false;
  }
  request.asked_size = static_cast<uint32_t>(model.size());
  request.keep.Append(*ctx.buffers, ctx.arena->Copy(model));  // the text may lie in the buffer, which grows here
  return true;
}

void Exchange::State::RouteModel(Outbox& out) {
  if (ScanBody(out) && ResolveModel(out)) {
    BeginSteps(out);
  }
}

// What the conversation is known by, on every node; 0: the request is none, or is too short for a prompt cache.
uint64_t Exchange::State::Conversation() const {
  return request.endpoint->affinity == routes::Affinity::kByConversation ? llm::ConversationOf(request.body()) : 0;
}

// False: the request has been answered.
bool Exchange::State::ResolveModel(Outbox& out) {
  if (request.asked().empty()) {
    return FindAccounts(false, out) && MayUseWithoutModel(attempt.route.candidates[0].provider, out);
  }
  routing::Question question{request.asked(), request.endpoint, request.secret->key.get(), ctx.now};
  question.unix_us = ctx.unix_us;
  question.stream = request.stream;
  if (request.body_size >= llm::kCachedBytesMin && catalog().aliases.contains(request.asked())) {
    question.conversation = Conversation();
  }
  routing::Resolve(catalog(), question, *ctx.health, attempt.route);
  if (attempt.route.error == routing::RouteError::kNotFound) [[unlikely]] {
    if (const std::string_view name = routing::NameInOtherCase(catalog(), question.asked); !name.empty()) {
      request.keep.Shorten(request.asked_size);
      request.keep.Append(*ctx.buffers, name);
      request.model_fits = false;
      question.asked = request.asked();
      routing::Resolve(catalog(), question, *ctx.health, attempt.route);
    }
  }
  if (attempt.route.error != routing::RouteError::kNone) {
    AnswerRouteError(out);
    return false;
  }
  return true;
}

void Exchange::State::AnswerRouteError(Outbox& out) {
  const std::string_view asked = request.asked();
  switch (attempt.route.error) {
    case routing::RouteError::kNone:
      return;
    case routing::RouteError::kUnsupported: {
      const model::Provider& provider = ProviderOf(attempt.route.blocking_provider);
      record.provider = provider.name;
      Fail({400, "unsupported_operation",
            Join({"Provider '", provider.name, "' does not serve ", request.endpoint->path, "; ",
                  routing::WhoServes(*request.endpoint), "."}),
            "model"},
           model::Outcome::kClientError, out);
      return;
    }
    case routing::RouteError::kForbidden:
      Fail({403, "model_not_allowed",
            Join({"This API key may not use the model '", asked,
                  "': ", routing::WhyForbidden(catalog(), *request.secret->key, asked), "."}),
            "model"},
           model::Outcome::kRejected, out);
      return;
    case routing::RouteError::kNotFound: {
      if (const std::string_view regions = routing::RegionsOf(catalog(), asked); !regions.empty()) {
        Fail({404, "model_not_found",
              Join({"Only nodes in the region ", regions, " serve the model '", asked, "', not this one."}),
              "model"},
             model::Outcome::kClientError, out);
        return;
      }
      if (catalog().aliases.contains(asked)) {
        Fail({404, "model_not_found",
              Join({"The alias '", asked,
                    "' leads to no model that is served here; its targets are models, not aliases."}),
              "model"},
             model::Outcome::kClientError, out);
        return;
      }
      std::array<std::string_view, 3> names;
      const size_t n = routing::NearestNames(catalog(), *request.secret->key, asked, names);
      const std::string_view message =
          n == 0 ? Join({"There is no model '", asked, "' here; GET /v1/models lists those there are."})
                 : Join({"There is no model '", asked, "' here. Did you mean '", names[0], n > 1 ? "', '" : "",
                         n > 1 ? names[1] : "", n > 2 ? "', '" : "", n > 2 ? names[2] : "", "'?"});
      Fail({404, "model_not_found", message, "model"}, model::Outcome::kClientError, out);
      return;
    }
  }
}

// "/p/{provider}/rest?query": the path names the provider. The key's model rules still apply.
void Exchange::State::RoutePassthrough(Outbox& out) {
  const std::string_view path = http::PathOf(request.target());
  const size_t name_end = std::min(path.find('/', 3), path.size());
  const std::string_view name = path.substr(3, name_end - 3);
  const std::string_view rest = path.substr(name_end);
  if (!http::IsSafePath(path)) {
    Fail({400, "invalid_path", "The path must not hold dot segments or encoded slashes.", ""},
         model::Outcome::kClientError, out);
    return;
  }
  const auto found = catalog().provider_by_name.find(name);
  if (found == catalog().provider_by_name.end()) {
    const std::string_view regions = routing::RegionsOf(catalog(), Join({name.substr(0, 128), "/"}));
    Fail({404, "provider_not_found",
          regions.empty()
              ? Join({"There is no provider '", name.substr(0, 64), "'."})
              : Join({"Only nodes in the region ", regions, " use the provider '", name, "', not this one."}),
          ""},
         model::Outcome::kClientError, out);
    return;
  }
  if (AdmitTo(found->second, rest, out)) {
    attempt.route.count = 1;
    attempt.route.error = routing::RouteError::kNone;
    attempt.route.candidates[0] = {found->second, routing::kNoModel, 0};
    BeginSteps(out);
  }
}

// Applies the key's rules for providers and models to a request whose provider was not selected by its model. False:
// the request has been answered.
bool Exchange::State::AdmitTo(uint32_t index, std::string_view rest, Outbox& out) {
  const model::AuthKey& key = *request.secret->key;
  const model::Provider& provider = ProviderOf(index);
  record.provider = provider.name;
  record.provider_slot = provider.slot;
  if (!policy::ProviderAllowed(key, provider.name)) {
    Fail({403, "provider_not_allowed",
          Join({"This API key may not use the provider '", provider.name, "': its allowed_providers do not name it."}),
          ""},
         model::Outcome::kRejected, out);
    return false;
  }
  const std::string_view in_path = heads::ModelInPath(rest);
  std::string_view in_body;
  llm::RequestScan scan;
  bool readable = in_path.find('%') == std::string_view::npos;
  if (!request.body().empty()) {
    llm::ScanRequest(ctx.tools->json, request.body(), scan);
    const bool is_json = scan.error == llm::ScanError::kNone;
    readable = readable && is_json;
    in_body = is_json ? ctx.arena->Copy(scan.model) : std::string_view();
    request.stream = record.stream = is_json && scan.stream;
    ctx.tools->json.Trim();
  }
  const std::string_view asked = !in_path.empty() ? in_path : in_body;
  record.model = asked;
  if (policy::RulesNeedModel(key, catalog()) && (!readable || asked.empty())) {
    Fail({403, "model_not_readable", "This API key's rules need the model, and the request does not show it.", ""},
         model::Outcome::kRejected, out);
    return false;
  }
  // If body and path name different models, the key must allow both, because the provider decides which of them it
  // uses.
  for (const std::string_view model : {in_path, in_body}) {
    const std::string_view why = policy::WhyNot(key, catalog(), {provider.name, model, ""});
    if ((!model.empty() || asked.empty()) && !why.empty()) {
      Fail({403, "model_not_allowed",
            Join({"This API key may not use the model '", model.substr(0, 128), "': ", why, "."}), "model"},
           model::Outcome::kRejected, out);
      return false;
    }
  }
  return true;
}

}  // namespace aurora::exchange
