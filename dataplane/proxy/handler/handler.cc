#include "dataplane/proxy/handler/handler.h"

#include <utility>

#include "dataplane/http/headers/client_program.h"
#include "dataplane/http/headers/request_id.h"
#include "dataplane/proxy/admission/body_memory.h"
#include "dataplane/proxy/admission/malformed.h"
#include "dataplane/proxy/admission/tags.h"
#include "dataplane/proxy/exchange/tools.h"
#include "dataplane/routing/auth/session_token.h"

namespace aurora::exchange {

void Handler::RequestHead(const http::Head& head, Outbox& out) {
  settlement_.Begin();
  usage().term = context_.term;
  usage().endpoint = route_.endpoint;
  client_.Open(head);
  heads::ChooseRequestId(head, context_.rng, usage().request_id);
  if (context_.options.cors != nullptr && client_.AnswerPreflight(head, true, out)) {
    Finish(model::Outcome::kSuccess, out);
    return;
  }
  if (const admission::Rejected rejected = admission::CheckRoute(head, {&route_, "", ""}, *context_.arena)) {
    Reject(*rejected, out);
  } else {
    Begin(head, out);
  }
}

void Handler::RequestError(int status, std::string_view code, std::string_view message, Outbox& out) {
  client_.CloseConnection();
  Reject(admission::ClientError(status, code, message), out);
}

void Handler::Tick(Outbox& out) {
  woken_ = false;
  if (!finished_ && context_.now >= expiry_check_at_) {
    CheckExpiry(out);
  }
  if (!finished_) {
    OnTick(out);
  }
}

void Handler::PolicyChanged(Outbox& out) {
  if (finished_ || !admission_.authenticated() || context_.snapshot == nullptr ||
      !context_.options.revoke_running_streams) {
    return;
  }
  if (const admission::Rejected rejected = admission_.Recheck(*context_.snapshot, nullptr)) {
    Reject(*rejected, out);
  } else {
    WatchExpiry();
    OnPolicyChanged(out);
  }
}

// By the present policy, because a key's expiry can be changed and its secret rotated.
void Handler::WatchExpiry() {
  constexpr int64_t kCheckWithinMs = 60'000;  // timers do not follow a step of the wall clock
  int64_t expiry_ms = admission_.token_ends_ms();
  const model::KeySecret* const secret =
      context_.snapshot == nullptr ? nullptr : context_.snapshot->FindKey(admission_.key_hash());
  if (secret != nullptr && secret->key != nullptr) {
    for (const int64_t end_ms : {secret->key->expires_at_ms, secret->not_after_ms}) {
      expiry_ms = end_ms == 0 ? expiry_ms : std::min(expiry_ms, end_ms);
    }
  }
  expiry_check_at_ = Instant::Never();
  if (expiry_ms != INT64_MAX && context_.options.revoke_running_streams) {
    expiry_check_at_ =
        context_.now + Duration::Millis(std::clamp<int64_t>(expiry_ms - context_.unix_us / 1000, 1, kCheckWithinMs));
  }
}

void Handler::CheckExpiry(Outbox& out) {
  if (const admission::Rejected rejected = admission_.CheckCredential()) {
    Reject({rejected->error, model::Outcome::kCancelled, rejected->headers}, out);
  } else {
    WatchExpiry();
  }
}

void Handler::CloseAfterResponse() {
  client_.Drain();
  draining_ = true;
  Wake();
}

void Handler::ShutDown(Outbox& out) {
  if (!finished_) {
    client_.CloseConnection();
    Reject(
        {{503, "shutting_down", "This node is shutting down.", ""}, model::Outcome::kCancelled, admission::kRetrySoon},
        out);
  }
}

void Handler::Reject(const admission::Rejection& rejection, Outbox& out) {
  usage().NoteRejection(rejection.error.code, rejection.error.message);
  client_.SendError(rejection.error, rejection.headers, out);
  Finish(rejection.outcome, out);
}

admission::Rejected Handler::Authenticate(const http::Head& head, std::string_view credential,
                                          policy::ClientSecret* secret, admission::Caller& caller) {
  Tools& tools = *context_.tools;
  admission::Rejected rejected =
      secret == nullptr ? admission_.Authenticate(credential, tools.sha256, tools.jwt, caller)
                        : admission_.AuthenticateSocket(credential, tools.sha256, tools.jwt, caller, *secret);
  settlement_.Attribute(caller, !rejected);
  if (rejected) {
    return rejected;
  }
  WatchExpiry();
  if (secret != nullptr && secret->used) {
    admission_.ResumePerson(secret->user_path, usage());
  } else {
    rejected = admission_.IdentifyPerson(caller, head.all(), usage());
  }
  usage().client_program = heads::ClientProgram(head.Value(http::HeaderId::kUserAgent));
  admission::AddClientTags(head.all(), usage().tags);
  admission_.IdentifySession(head.all(), usage());
  if (!rejected && admission_.awaits_person()) {  // these requests have no `user` in their body
    rejected = admission_.NamePerson("", usage());
  }
  const memory::Grant grant = context_.bodies == nullptr ? memory::Grant::kGranted : context_.bodies->Admit(owner());
  return rejected || grant == memory::Grant::kGranted ? rejected : admission::NoMemoryToBegin(grant);
}

admission::Rejected Handler::HoldMemory(uint64_t bytes) {
  if (bytes <= memory::kUncountedBytes) {
    lease_.Release();
    return std::nullopt;
  }
  lease_.Open(context_.bodies, owner());
  const memory::Grant grant = lease_.Resize(bytes);
  return grant == memory::Grant::kGranted ? admission::Rejected() : admission::NoBodyMemory(grant);
}

void Handler::Wake() {
  if (!std::exchange(woken_, true) && !finished_) {
    wake_();
  }
}

void Handler::Finish(model::Outcome outcome, Outbox& out) {
  if (std::exchange(finished_, true)) {
    return;
  }
  settlement::Ending ending{.outcome = outcome,
                            .catalog = admission_.authenticated() ? &admission_.catalog() : nullptr};
  Summarize(ending);
  settlement_.Settle(ending);
  OnSettled();
  out.dial = nullptr;
  out.ask = nullptr;
  out.close_client = out.close_client || !client_.keeps_connection();
  out.finished = true;
}

bool Handler::TakeDetour(const detours::Path* path, Outbox& out) {
  if (path == nullptr) {
    return false;
  }

  finished_ = true;
  settlement::Ending unused;
  Summarize(unused);  // It also releases what the handler has counted.
  out.close_upstream = true;
  out.hand_over = true;
  out.detour = path;
  return true;
}

void ContinueIfExpected(const http::Head& head, Outbox& out) {
  if (head.expect_continue && head.minor_version != 0) {
    ClientResponse::Continue(out);
  }
}

}  // namespace aurora::exchange
