#include <algorithm>
#include <optional>

#include "shared/base/status.h"
#include "shared/config/value.h"
#include "shared/protojson/protojson.h"
#include "shared/schema/kinds.h"
#include "tools/aurora-ctl/apply.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/times.h"

namespace aurora::ctl {
namespace {

const std::vector<Column> kKeyColumns = {{"ID", "id"},
                                         {"NAME", "name"},
                                         {"KEY", "redacted_value"},
                                         {"ENABLED", "enabled"},
                                         {"DEACTIVATED", "deactivated_at"},
                                         {"EXPIRES", "expires_at"},
                                         {"USER-PATH", "user_path"},
                                         {"MODELS", "allowed_models", true},
                                         {"DENIED", "denied_models", true},
                                         {"PROVIDERS", "allowed_providers", true},
                                         {"RPM", "rate_limits.requests_per_minute", true},
                                         {"TPM", "rate_limits.tokens_per_minute", true},
                                         {"CREATED", "created_at", true},
                                         {"PRIORITY", "priority", true}};

// "any" leaves the list absent, "none" makes it empty.
void SetList(const std::optional<std::string>& flag, std::string_view json_name,
             v1::StringList* (*get)(v1::AuthKey*), v1::AuthKey* key,
             std::vector<std::string>* fields) {
  if (!flag.has_value()) {
    return;
  }
  fields->emplace_back(json_name);
  if (*flag == "any") {
    return;
  }
  v1::StringList* list = get(key);
  if (*flag != "none") {
    for (const std::string& value : config::SplitList(*flag)) {
      list->add_values(value);
    }
  }
}

void SetLimits(const KeyFlags& flags, v1::AuthKey* key, std::vector<std::string>* fields) {
  const auto set = [&](const std::optional<int64_t>& flag,
                       void (v1::RateLimits::*setter)(int64_t)) {
    if (flag.has_value()) {
      (key->mutable_rate_limits()->*setter)(*flag);
    }
  };
  set(flags.rpm, &v1::RateLimits::set_requests_per_minute);
  set(flags.rpd, &v1::RateLimits::set_requests_per_day);
  set(flags.tpm, &v1::RateLimits::set_tokens_per_minute);
  set(flags.tpd, &v1::RateLimits::set_tokens_per_day);
  set(flags.concurrent, &v1::RateLimits::set_concurrent_requests);
  if (flags.rpm || flags.rpd || flags.tpm || flags.tpd || flags.concurrent) {
    fields->emplace_back("rate_limits");
  }
  if (flags.priority) {
    key->set_priority(*flags.priority == "high"  ? v1::KEY_PRIORITY_HIGH
                      : *flags.priority == "low" ? v1::KEY_PRIORITY_LOW
                                                 : v1::KEY_PRIORITY_NORMAL);
    fields->emplace_back("priority");
  }
}

// Fills in the key from the flags and lists the fields that were given.
absl::Status FromFlags(const KeyFlags& flags, v1::AuthKey* key, std::vector<std::string>* fields) {
  if (flags.name) {
    key->set_name(*flags.name);
    fields->emplace_back("name");
  }
  if (flags.description) {
    key->set_description(*flags.description);
    fields->emplace_back("description");
  }
  if (flags.user_path) {
    key->set_user_path(*flags.user_path);
    fields->emplace_back("user_path");
  }
  SetList(
      flags.models, "allowed_models", [](v1::AuthKey* k) { return k->mutable_allowed_models(); },
      key, fields);
  SetList(
      flags.providers, "allowed_providers",
      [](v1::AuthKey* k) { return k->mutable_allowed_providers(); }, key, fields);
  if (flags.denied_models) {
    key->clear_denied_models();
    for (const std::string& model : config::SplitList(*flags.denied_models)) {
      key->add_denied_models(model);
    }
    fields->emplace_back("denied_models");
  }
  if (flags.tools) {
    for (const std::string& tool : config::SplitList(*flags.tools == "none" ? "" : *flags.tools)) {
      key->add_tools(tool);
    }
    fields->emplace_back("tools");
  }
  SetLimits(flags, key, fields);
  if (flags.expires) {
    fields->emplace_back("expires_at");
    if (*flags.expires != "never") {
      AURORA_RETURN_IF_ERROR(SetTime("--expires", *flags.expires, "expires_at", key->mutable_expires_at()));
    }
  }
  if (flags.enabled) {
    key->set_enabled(*flags.enabled == "true");
    fields->emplace_back("enabled");
  }
  if (flags.provider_admin) {
    key->set_provider_admin(*flags.provider_admin == "true");
    fields->emplace_back("provider_admin");
  }
  if (flags.person_header) {
    key->set_person_header(*flags.person_header);
    fields->emplace_back("person_header");
  }
  if (flags.person_from_body) {
    key->set_person_from_body(*flags.person_from_body == "true");
    fields->emplace_back("person_from_body");
  }
  return absl::OkStatus();
}

constexpr std::string_view kShownOnce = "The value is shown only once; save it now.\n";

// Says what the node finds wrong with a key that it took all the same, such as a model that nobody serves.
template <class Response>
void WarnOfKey(Session& session, const Response& response) {
  const v1::AuthKey& key = response.auth_key();
  if (key.has_expires_at() && HasPassed(key.expires_at())) {
    session.err << "aurora-ctl: expires_at: " << protojson::FormatTime(key.expires_at().seconds(), 0)
                << " is past, so the key is rejected\n";
  }
  for (const std::string& warning : response.warnings()) {
    session.err << "aurora-ctl: " << warning << "\n";
  }
  v1::GetNodeStatusResponse status;  // older nodes have the warnings only there
  if (!response.warnings().empty() || !session.Call(v1::GetNodeStatusRequest(), &status).ok()) {
    return;  // the key was written; `aurora-ctl status` tells the same later
  }
  const std::string title = "AuthKey " + key.id() + ": ";
  for (const std::string& warning : status.warnings()) {
    if (warning.starts_with(title)) {
      session.err << "aurora-ctl: " << warning.substr(title.size()) << "\n";
    }
  }
}

// The key exists already, so its secret is shown whatever becomes of the budget.
int SetBudget(Session& session, const std::string& id, const KeyFlags& flags, const WriteFlags& write) {
  policyfile::Document budget{std::string(schema::kBudget), "key:" + id + "@" + flags.budget_period, {}};
  budget.spec["limit_usd"] = *flags.budget_usd;
  const Step step = PutDocument(session, budget, write, true);
  if (!step.call.ok()) {
    session.err << "aurora-ctl: the key was created, but not its budget; try aurora-ctl budgets set " << id << "\n";
    return session.Fail(step.call);
  }
  for (const std::string& warning : step.warnings) {
    session.err << "aurora-ctl: Budget " << budget.name << ": " << warning << "\n";
  }
  if (session.format == Format::kTable) {
    session.err << "Its budget is " << nlohmann::json(*flags.budget_usd).dump() << " US dollars a "
                << flags.budget_period << ".\n";
  }
  return session.CheckEnforced(step.propagation, write);
}

// A revoked key keeps its stored flag, which programs read. People are shown that it is not enabled.
nlohmann::ordered_json ShownKey(const Session& session, const v1::AuthKey& key) {
  nlohmann::ordered_json shown = protojson::ToJson(key);
  if (session.format != Format::kJson && session.format != Format::kYaml && key.has_deactivated_at()) {
    shown["enabled"] = false;
  }
  return shown;
}

}  // namespace

int KeysList(Session& session) {
  auto keys = nlohmann::ordered_json::array();
  v1::ListAuthKeysResponse all;
  if (const grpc::Status status = session.List(v1::ListAuthKeysRequest(), &all); !status.ok()) {
    return session.Fail(status);
  }
  for (const v1::AuthKey& key : all.auth_keys()) {
    keys.push_back(ShownKey(session, key));
  }
  nlohmann::ordered_json body;
  body["auth_keys"] = keys;
  Print(session.out, session.format, body, keys, kKeyColumns);
  return kOk;
}

int KeysGet(Session& session, const std::string& key) {
  const absl::StatusOr<std::string> id = KeyId(session, key);
  if (!id.ok()) {
    return session.Fail(kUsage, Std(id.status().message()));
  }
  v1::GetAuthKeyRequest request;
  request.set_id(*id);
  v1::GetAuthKeyResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  PrintEntity(session.out, session.format, ShownKey(session, response.auth_key()));
  return kOk;
}

int KeysCreate(Session& session, const KeyFlags& flags, const WriteFlags& write) {
  v1::CreateAuthKeyRequest request;
  std::vector<std::string> fields;
  request.mutable_auth_key()->set_enabled(true);
  absl::Status status = FromFlags(flags, request.mutable_auth_key(), &fields);
  if (status.ok() && request.auth_key().has_expires_at()) {
    status = CheckNotPassed("--expires", *flags.expires, request.auth_key().expires_at());
  }
  if (!status.ok()) {
    return session.Fail(kUsage, Std(status.message()));
  }
  Apply(write, request.mutable_options());
  v1::CreateAuthKeyResponse response;
  if (const grpc::Status called = session.Call(request, &response); !called.ok()) {
    return session.Fail(called);
  }
  if (session.format == Format::kTable) {
    session.err << kShownOnce;
  }
  WarnOfKey(session, response);
  const int code = session.PrintWrite(&response.auth_key(), response.propagation(), write);
  const int budget = flags.budget_usd.has_value() ? SetBudget(session, response.auth_key().id(), flags, write) : kOk;
  return budget == kOk ? code : budget;
}

int KeysUpdate(Session& session, const std::string& key, const KeyFlags& flags,
               const WriteFlags& write) {
  const absl::StatusOr<std::string> id = KeyId(session, key);
  if (!id.ok()) {
    return session.Fail(kUsage, Std(id.status().message()));
  }
  // All limits are one field, so the limits that no flag names are read first and kept.
  v1::GetAuthKeyRequest get;
  get.set_id(*id);
  v1::GetAuthKeyResponse current;
  if (const grpc::Status status = session.Call(get, &current); !status.ok()) {
    return session.Fail(status);
  }
  v1::UpdateAuthKeyRequest request;
  std::vector<std::string> fields;
  request.mutable_auth_key()->set_id(*id);
  if (current.auth_key().has_rate_limits()) {
    *request.mutable_auth_key()->mutable_rate_limits() = current.auth_key().rate_limits();
  }
  if (const absl::Status status = FromFlags(flags, request.mutable_auth_key(), &fields);
      !status.ok()) {
    return session.Fail(kUsage, Std(status.message()));
  }
  if (fields.empty()) {
    return session.Fail(kUsage,
                        "nothing to change; name a field, see aurora-ctl keys update --help");
  }
  request.mutable_update_fields()->Assign(fields.begin(), fields.end());
  Apply(write, request.mutable_options());
  v1::UpdateAuthKeyResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  WarnOfKey(session, response);
  return session.PrintWrite(&response.auth_key(), response.propagation(), write);
}

int KeysRotate(Session& session, const std::string& key, const std::string& overlap,
               const WriteFlags& write) {
  const absl::StatusOr<std::string> id = KeyId(session, key);
  if (!id.ok()) {
    return session.Fail(kUsage, Std(id.status().message()));
  }
  v1::RotateAuthKeyRequest request;
  request.set_id(*id);
  if (!overlap.empty()) {
    const auto span = config::ParseDuration(overlap);
    if (!span.has_value()) {
      return session.Fail(
          kUsage, "--overlap: " + config::Quoted(overlap) + " is not a duration, want one such as 60s or 1h");
    }
    request.set_overlap_seconds(span->micros() / 1'000'000);
  }
  Apply(write, request.mutable_options());
  v1::RotateAuthKeyResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  if (session.format == Format::kTable) {
    session.err << kShownOnce;
  }
  return session.PrintWrite(&response.auth_key(), response.propagation(), write, true);
}

int KeysDeactivate(Session& session, const std::string& key, const WriteFlags& write) {
  const absl::StatusOr<std::string> id = KeyId(session, key);
  if (!id.ok()) {
    return session.Fail(kUsage, Std(id.status().message()));
  }
  v1::DeactivateAuthKeyRequest request;
  request.set_id(*id);
  Apply(write, request.mutable_options());
  v1::DeactivateAuthKeyResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  return session.PrintWrite(ShownKey(session, response.auth_key()), response.propagation(), write, true);
}

int KeysDelete(Session& session, const std::string& key, const WriteFlags& write) {
  const absl::StatusOr<std::string> id = KeyId(session, key);
  if (!id.ok()) {
    return session.Fail(kUsage, Std(id.status().message()));
  }
  v1::DeleteAuthKeyRequest request;
  request.set_id(*id);
  Apply(write, request.mutable_options());
  v1::DeleteAuthKeyResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  return session.PrintWrite(nullptr, response.propagation(), write);
}

}  // namespace aurora::ctl
