#include "tools/aurora-ctl/traffic/secrets.h"

#include <algorithm>
#include <memory>
#include <string>

#include <CLI/CLI.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/flags.h"
#include "tools/aurora-ctl/traffic/filter.h"
#include "tools/aurora-ctl/traffic/log_pages.h"

namespace aurora::ctl {
namespace {

std::string SendersText(const v1::FoundSecret& secret) {
  return absl::StrJoin(secret.senders(), ", ", [](std::string* text, const v1::SecretSender& sender) {
    absl::StrAppend(text, sender.auth_key_name().empty() ? sender.auth_key_id() : sender.auth_key_name(),
                    sender.user_path().empty() ? "" : " at ", sender.user_path());
  });
}

void PrintFoundSecrets(Session& session, const v1::ListFoundSecretsResponse& response) {
  const nlohmann::ordered_json body = protojson::ToJson(response);
  nlohmann::ordered_json rows = nlohmann::ordered_json::array();
  for (const v1::FoundSecret& secret : response.secrets()) {
    rows.push_back(protojson::ToJson(secret));
    rows.back()["senders"] = SendersText(secret);
  }
  Print(session.out, session.format, body, rows,
        {{"FINGERPRINT", "fingerprint"},
         {"KIND", "kind"},
         {"REACHED-PROVIDER", "reached_provider", true},
         {"REACHED", "providers"},
         {"REQUESTS", "requests"},
         {"FIRST-SEEN", "first_seen_at"},
         {"LAST-SEEN", "last_seen_at"},
         {"SENT-BY", "senders"},
         {"FIRST-REQUEST", "first_request_id", true}});

  if (response.requests_with_more() > 0) {
    session.err << "warning: " << response.requests_with_more()
                << " requests had further secrets, which exceeded a bound and are not listed\n";
  }
  if (response.has_complete_since()) {
    session.err << "warning: the log is too long, so requests before "
                << protojson::FormatTime(response.complete_since().seconds(), 0) << " are not counted\n";
  }
  WarnOfMissing(session, response.nodes());
}

int ListOrFindSecrets(Session& session, const TrafficFlags& flags, const std::string& secret) {
  v1::ListFoundSecretsRequest request;
  if (const absl::Status bad = FillFromFlags(session, flags, &request); !bad.ok()) {
    return session.Fail(kUsage, Std(bad.message()));
  }
  request.set_secret(secret);
  v1::ListFoundSecretsResponse response;
  if (const grpc::Status status = session.List(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  PrintFoundSecrets(session, response);
  if (secret.empty() || !response.secrets().empty()) {
    return kOk;
  }

  // A script must not take "not seen" for an all-clear while a part of the log is unknown.
  const auto is_missing = [](const v1::NodePart& node) { return !node.error().empty(); };
  const bool is_partial = response.requests_with_more() > 0 || response.has_complete_since() ||
                          std::ranges::any_of(response.nodes(), is_missing);
  return session.Fail(
      is_partial ? kPartial : kNotFound,
      absl::StrCat("no guardrail has recorded this secret since ", protojson::FormatTime(response.since().seconds(), 0),
                   is_partial ? ", as far as the log could be read" : "",
                   "; only secrets that a sensitive_data guardrail detects are recorded"));
}

int SecretsFind(Session& session, const TrafficFlags& flags) {
  const absl::StatusOr<std::string> text = session.ReadText("-");
  if (!text.ok() || absl::StripAsciiWhitespace(*text).empty()) {
    return session.Fail(kUsage, "pass the secret on stdin");
  }
  return ListOrFindSecrets(session, flags, *text);
}

}  // namespace

void AddFoundSecrets(CLI::App& group, ListFlags& list, std::function<int(Session&)>& action) {
  const auto flags = std::make_shared<TrafficFlags>();
  CLI::App* const all =
      group.add_subcommand("list", "List each distinct secret of the last 30 days by its fingerprint");
  all->callback([&action, flags] { action = [flags](Session& s) { return ListOrFindSecrets(s, *flags, ""); }; });
  AddListFlags(all, list);

  CLI::App* const find = group.add_subcommand("find", "Show whether the secret on stdin was seen; exit code 5 if not");
  find->callback([&action, flags] { action = [flags](Session& s) { return SecretsFind(s, *flags); }; });
  for (CLI::App* const command : {all, find}) {
    AddTrafficFlagsBut(command, *flags, {"--errors"});
  }
}

}  // namespace aurora::ctl
