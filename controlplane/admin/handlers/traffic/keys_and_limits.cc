#include "controlplane/admin/handlers/traffic/keys_and_limits.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "controlplane/admin/handlers/access/new_secret.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/usage/data_plane.h"
#include "controlplane/policy/rbac/rights.h"
#include "controlplane/policy/store/values.h"
#include "shared/protojson/protojson.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

const char* StateOfKey(const v1::AuthKeyResolved& key, int64_t now_ms) {
  if (key.has_deactivated_at()) {
    return "revoked";
  }
  if (key.spec().has_expires_at() && key.spec().expires_at().seconds() <= now_ms / 1000) {
    return "expired";
  }
  return key.enabled() ? "active" : "disabled";
}

v1::KeyUsage KeyUsageOf(const std::string& id, const v1::AuthKeyResolved& key, int64_t now_ms) {
  v1::KeyUsage out;
  out.set_id(id);
  out.set_name(key.spec().name());
  out.set_description(key.spec().description());
  out.set_user_path(key.spec().user_path());
  out.set_owner(key.spec().owner());
  out.set_redacted_value(RedactedOf(key.spec()));
  out.set_state(StateOfKey(key, now_ms));
  *out.mutable_created_at() = key.spec().created_at();
  if (key.spec().has_expires_at()) {
    *out.mutable_expires_at() = key.spec().expires_at();
  }
  return out;
}

int64_t NumberIn(absl::string_view text) {
  int64_t number = 0;
  return absl::SimpleAtoi(text, &number) ? number : 0;
}

void AddZoneAndImport(absl::string_view zone, int64_t imported, v1::LimitState& limit) {
  if (zone != "UTC") {
    limit.set_time_zone(std::string(zone));
  }
  if (imported > 0) {
    limit.set_imported(imported);
  }
}

// The lines are those of dataplane/proxy/explain/limits.h.
void AddLimitLines(const std::string& text, std::string_view only_key, v1::ListLimitsResponse* out) {
  bool is_skipped = false;  // the limit to which the line belongs
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    const std::vector<absl::string_view> fields = absl::StrSplit(line, '\t');
    if (fields.size() >= 7) {
      is_skipped = !only_key.empty() && !fields[5].empty() && Std(fields[5]) != only_key;
    }
    if (is_skipped) {
      continue;
    }

    if (fields.size() >= 7) {
      v1::LimitState* const limit = out->add_limits();
      limit->set_unit(std::string(fields[0]));
      limit->set_window(std::string(fields[1]));
      limit->set_max(NumberIn(fields[2]));
      limit->set_left(NumberIn(fields[3]));
      limit->set_set_aside(NumberIn(fields[4]));
      limit->set_auth_key_id(std::string(fields[5]));
      limit->set_user_path(std::string(fields[6]));
      if (fields.size() >= 9) {
        limit->set_credit(NumberIn(fields[7]));
        limit->set_model_budget(std::string(fields[8]));
        std::for_each(fields.begin() + 9, fields.end(),
                      [limit](auto pattern) { limit->add_models(std::string(pattern)); });
      }
      SetUsed(limit);
    } else if (fields.size() == 3 && fields[0] == "+" && out->limits_size() > 0) {
      AddZoneAndImport(fields[1], NumberIn(fields[2]), *out->mutable_limits()->rbegin());
    } else if (fields.size() == 2 && fields[0] == "=" && out->limits_size() > 0) {
      out->mutable_limits()->rbegin()->set_state(std::string(fields[1]));
    }
  }
}

}  // namespace

std::string KeyName(store::Reader& reader, const std::string& id) {
  const absl::StatusOr<store::Entry> entry = reader.Get(schema::kAuthKey, id);
  v1::AuthKeyResolved key;
  return entry.ok() && entry->resolved.has_value() && key.ParseFromString(*entry->resolved) ? key.spec().name() : "";
}

absl::Status ReadKeys(store::Reader& reader, const std::string& path, int64_t now_ms, std::vector<v1::KeyUsage>* keys) {
  v1::AuthKeyResolved key;
  bool readable = true;
  const auto add = [&](std::string_view id, std::string_view value) {
    readable = key.ParseFromArray(value.data(), static_cast<int>(value.size()));
    if (readable && (path.empty() || access::Covers(path, key.spec().user_path()))) {
      keys->push_back(KeyUsageOf(std::string(id), key, now_ms));
    }
    return readable;
  };
  AURORA_RETURN_IF_ERROR(store::VisitAllValues(reader, schema::kAuthKey, add));
  return readable ? absl::OkStatus() : UnreadableValue();
}

absl::Status ReadOneKey(store::Reader& reader, const std::string& id, const std::string& path, int64_t now_ms,
                        std::vector<v1::KeyUsage>* keys) {
  const absl::StatusOr<store::Entry> entry = GetLive(reader, schema::kAuthKey, id);
  if (!entry.ok()) {
    return absl::IsNotFound(entry.status()) ? absl::OkStatus() : entry.status();
  }

  AURORA_ASSIGN_OR_RETURN(const auto key, DecodeStored<v1::AuthKeyResolved>(*entry->resolved));
  if (path.empty() || access::Covers(path, key.spec().user_path())) {
    keys->push_back(KeyUsageOf(id, key, now_ms));
  }
  return absl::OkStatus();
}

void SetUsed(v1::LimitState* limit) {
  const auto spent = static_cast<double>(limit->max() - limit->left() - limit->set_aside());
  limit->set_used(limit->max() <= 0 ? 1 : std::clamp(spent / static_cast<double>(limit->max()), 0.0, 1.0));

  // The data plane reports the state of a budget. That of a rate limit follows from its use.
  constexpr double kNearShare = 0.8;
  if (limit->state().empty()) {
    limit->set_state(limit->used() >= 1 ? "exhausted" : limit->used() >= kNearShare ? "near_limit" : "ok");
  }
}

absl::StatusOr<v1::ListLimitsResponse> AskForAllLimits(const config::Config& config, std::string_view only_key) {
  v1::DataPlaneCall call;
  call.mutable_list_all_limits();
  AURORA_ASSIGN_OR_RETURN(const std::string text, traffic::CallDataPlane(config, call));
  v1::ListLimitsResponse out;
  AddLimitLines(text, only_key, &out);
  return out;
}

absl::StatusOr<v1::ListLimitsResponse> AskForInstances(const config::Config& config,
                                                       const std::set<std::string_view>& paths) {
  constexpr int kPathsAtOnce = 1000;  // a loop of the data plane serves nothing else meanwhile
  v1::ListLimitsResponse out;
  for (auto path = paths.begin(); path != paths.end();) {
    std::string body;
    for (int i = 0; i < kPathsAtOnce && path != paths.end(); ++i, ++path) {
      body.append(*path).append("\n");
    }
    v1::DataPlaneCall call;
    call.set_list_limits_of_paths(std::move(body));
    AURORA_ASSIGN_OR_RETURN(const std::string text, traffic::CallDataPlane(config, call));
    AddLimitLines(text, /*only_key=*/"", &out);
  }
  return out;
}

}  // namespace aurora::admin
