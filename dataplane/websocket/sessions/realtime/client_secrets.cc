#include "dataplane/websocket/sessions/realtime/client_secrets.h"

#include "dataplane/base/json/json_writer.h"
#include "dataplane/proxy/admission/admit.h"
#include "dataplane/routing/auth/authenticate.h"
#include "dataplane/routing/auth/session_token.h"
#include "dataplane/routing/detours/detours.h"
#include "shared/base/utf8.h"

namespace aurora::websocket {

void ClientSecrets::Begin(const http::Head& head, exchange::Outbox& out) {
  if (const admission::Rejected rejected = Authenticate(head, policy::ExtractCredential(head))) {
    Reject(*rejected, out);
    return;
  }
  deadline_ = context().now + context().options.body_timeout;
  exchange::ContinueIfExpected(head, out);
}

void ClientSecrets::RequestBody(std::string_view bytes, exchange::Outbox& out) {
  usage().request_bytes += bytes.size();
  if (usage().request_bytes <= kBodyBytesMax) {
    body_ += bytes;
  } else if (!finished()) {
    RequestError(413, "request_too_large", "The settings of a client secret may have at most 32 KiB.", out);
  }
}

void ClientSecrets::OnTick(exchange::Outbox& out) {
  if (context().now >= deadline_) {
    RequestError(408, "request_timeout", "The body did not arrive in time.", out);
  }
}

void ClientSecrets::RequestEnd(exchange::Outbox& out) {
  if (finished()) {
    return;
  }
  std::string response;
  if (const admission::Rejected rejected = Issue(response)) {
    Reject(*rejected, out);
    return;
  }
  client().Send(200, "application/json", Own(context().arena->Copy(response)), "Cache-Control: no-store\r\n", out);
  usage().metered = false;  // it has used nothing
  Finish(model::Outcome::kSuccess, out);
}

admission::Rejected ClientSecrets::Issue(std::string& response) {
  constexpr int64_t kSecondsMin = 10;
  constexpr int64_t kSecondsDefault = 600;
  constexpr int64_t kSecondsMax = 7200;
  dialect::JsonTree tree;
  const bool parsed = IsUtf8(body_) && tree.Parse(body_.empty() ? "{}" : std::string_view(body_));
  const dialect::Json session = tree.root()["session"];
  if (!parsed || !tree.root().is_object() || (session && !session.is_object())) {
    return admission::ClientError(400, "invalid_json", "The body and its session must be JSON objects.");
  }
  const dialect::Json asked = tree.root()["expires_after"]["seconds"];
  const int64_t seconds = asked ? asked.Int().value_or(0) : kSecondsDefault;
  if (seconds < kSecondsMin || seconds > kSecondsMax) {
    return admission::ClientError(
        400, "invalid_value",
        context().arena->Join({"expires_after.seconds is ", asked.raw().substr(0, 40), "; allowed are 10 to 7200."}),
        "expires_after.seconds");
  }
  // The session checks it again, but the application can react now.
  if (const std::string_view model = dialect::Unescape(session["model"].text(), *context().arena); !model.empty()) {
    // The secret itself costs nothing, so the model needs no price yet.
    const admission::RequestFacts facts{.model = model, .by_model = &route(), .stream = true, .may_cost = false};
    routing::Route targets;
    usage().model = model;
    const admission::Verdict verdict = admission::Admit(admission(), facts, targets, usage());
    const bool peer_has_it = targets.error == routing::RouteError::kNotFound && may_detour() &&
                             context().detours->FindForModel(admission().catalog(), targets, model) != nullptr;
    if (verdict.rejected && !peer_has_it) {
      return verdict.rejected;
    }
  }
  const policy::ClientSecret secret{.key = admission().key_hash(),
                                    .user_path = std::string(admission().PersonOf(record()).path),
                                    .session = std::string(session ? session.raw() : ""),
                                    .token_ends_ms = admission().token_ends_ms(),
                                    .sign_in = admission().sign_in()};
  const int64_t expires_s = std::min(context().unix_us / 1'000'000 + seconds, secret.token_ends_ms / 1000);
  dialect::JsonWriter writer(response);
  writer.Object().Text("value", policy::SealClientSecret(admission().catalog(), secret, expires_s));
  writer.Number("expires_at", expires_s).Raw("session", session ? session.raw() : R"({"type":"realtime"})").EndObject();
  return std::nullopt;
}

}  // namespace aurora::websocket
