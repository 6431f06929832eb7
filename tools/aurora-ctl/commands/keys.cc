#include <algorithm>
#include <optional>

#include "absl/strings/escaping.h"
#include "shared/base/status.h"
#include "shared/config/value.h"
#include "shared/crypto/sha256.h"
#include "shared/protojson/protojson.h"
#include "shared/protojson/zeros.h"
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
                                         {"PRIORITY", "priority", true},
                                         {"TAGS", "tags", true},
                                         {"OWNER", "owner"}};

// Fills in the key from the flags, and returns the fields that they name. A nested message such as the limits is one
// field, so its other members are taken from `current`.
absl::StatusOr<std::vector<std::string>> FromFlags(const Session& session, const KeyFlags& flags,
                                                   const v1::AuthKey& current, v1::AuthKey* key) {
  auto given = nlohmann::ordered_json::object();
  AURORA_RETURN_IF_ERROR(ApplyFieldFlags(session, schema::kAuthKey, flags.values, given));
  nlohmann::ordered_json merged = protojson::ToJson(current);
  merged.merge_patch(given);
  for (const auto& [name, value] : given.items()) {
    value = merged[name];
  }
  return protojson::FromWrittenJson(std::move(given), key);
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
}

// The key exists already, so its secret is shown whatever becomes of the budget.
int SetBudget(Session& session, const std::string& id, const KeyFlags& flags, const WriteFlags& write) {
  v1::PutEntityRequest request;
  request.set_kind(std::string(schema::kBudget));
  request.set_name("key:" + id + "@" + flags.budget_period);
  request.set_entity(nlohmann::ordered_json{{"limit_usd", *flags.budget_usd}}.dump());
  Apply(write, request.mutable_options());
  v1::PutEntityResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    session.err << "aurora-ctl: the key was created, but not its budget; try aurora-ctl budgets set " << id << "\n";
    return session.Fail(status);
  }
  for (const std::string& warning : response.warnings()) {
    session.err << "aurora-ctl: Budget " << request.name() << ": " << warning << "\n";
  }
  if (session.format == Format::kTable) {
    session.err << "Its budget is " << nlohmann::json(*flags.budget_usd).dump() << " US dollars "
                << (flags.budget_period == "total" ? "in " : "a ") << flags.budget_period << ".\n";
  }
  return session.CheckEnforced(response.propagation(), write);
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
  v1::ListAuthKeysRequest request;
  request.set_metadata(session.list.metadata);
  if (const grpc::Status status = session.List(request, &all); !status.ok()) {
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

int KeysFind(Session& session, const std::string& sha256) {
  v1::FindAuthKeyRequest request;
  request.set_sha256(sha256);
  if (sha256.empty()) {
    const absl::StatusOr<std::string> text = session.ReadText("-");
    if (!text.ok() || config::Trim(*text).empty()) {
      return session.Fail(kUsage, "pass the key's secret on stdin, or its hash with --sha256");
    }
    // The secret does not leave this machine.
    const crypto::Digest hash = crypto::Sha256Of(config::Trim(*text));
    request.set_sha256(absl::BytesToHexString(std::string(hash.begin(), hash.end())));
  }

  v1::FindAuthKeyResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  nlohmann::ordered_json shown = ShownKey(session, response.auth_key());
  if (response.has_valid_until()) {
    const std::string until = protojson::FormatTime(response.valid_until().seconds(), 0);
    shown["valid_until"] = until;
    session.err << "a rotation has replaced this secret; its validity ends at " << until << "\n";
  }
  PrintEntity(session.out, session.format, shown);
  return kOk;
}

int KeysCreate(Session& session, const KeyFlags& flags, const WriteFlags& write) {
  v1::CreateAuthKeyRequest request;
  absl::Status status = FromFlags(session, flags, {}, request.mutable_auth_key()).status();
  // A script with an unset variable would create a key that no team's budget covers.
  if (const auto path = flags.values.find("--user-path"); path != flags.values.end() && path->second.empty()) {
    status.Update(InvalidArgument("--user-path: is empty; name the path, or omit the flag for a key without a team"));
  }
  request.mutable_auth_key()->set_enabled(!request.auth_key().has_enabled() || request.auth_key().enabled());
  if (status.ok() && request.auth_key().has_expires_at()) {
    status = CheckNotPassed("--expires", flags.values.at("--expires"), request.auth_key().expires_at());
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
  v1::GetAuthKeyRequest get;
  get.set_id(*id);
  v1::GetAuthKeyResponse current;
  if (const grpc::Status status = session.Call(get, &current); !status.ok()) {
    return session.Fail(status);
  }
  v1::UpdateAuthKeyRequest request;
  const auto fields = FromFlags(session, flags, current.auth_key(), request.mutable_auth_key());
  if (!fields.ok()) {
    return session.Fail(kUsage, Std(fields.status().message()));
  }
  request.mutable_auth_key()->set_id(*id);
  if (fields->empty()) {
    return session.Fail(kUsage,
                        "nothing to change; name a field, see aurora-ctl keys update --help");
  }
  request.mutable_update_fields()->Assign(fields->begin(), fields->end());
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
  for (const std::string& warning : response.warnings()) {
    session.err << "warning: " << Cell(warning) << "\n";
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
  return session.PrintWrite(nullptr, response.propagation(), write, /*all_by_default=*/true);
}

}  // namespace aurora::ctl
