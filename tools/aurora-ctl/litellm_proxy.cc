#include "tools/aurora-ctl/litellm_proxy.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "shared/base/status.h"
#include "shared/config/config.h"
#include "shared/http/url.h"
#include "shared/httpclient/send_to.h"
#include "shared/json/parse.h"
#include "shared/litellm/wildcards.h"

namespace aurora::ctl {
namespace {

constexpr size_t kResponseBytesMax = size_t{256} << 20;  // /team/list repeats all keys
constexpr int64_t kPagesMax = 10'000;                    // of 100 keys, which is LiteLLM's largest page
constexpr int64_t kPagesPerReport = 10;
constexpr int kPassesMax = 3;

absl::StatusOr<std::string> MasterKeyOf(const Session& session, const ImportFlags& flags) {
  const auto variable = session.environment.find("LITELLM_MASTER_KEY");
  std::string text = variable == session.environment.end() ? "" : variable->second;
  if (!flags.key_file.empty()) {
    AURORA_ASSIGN_OR_RETURN(text, session.ReadText(flags.key_file));
  }
  std::string key(config::Trim(text));
  if (key.empty() || std::ranges::any_of(key, [](char c) { return c < ' '; })) {
    return InvalidArgument(
        "--from needs LiteLLM's master key: set LITELLM_MASTER_KEY, or name a file with --from-key-file");
  }
  return key;
}

// People paste the URL of the API or of the web page.
absl::StatusOr<std::string> BaseUrlOf(std::string url) {
  url.resize(url.find_last_not_of('/') + 1);
  if (url.ends_with("/v1") || url.ends_with("/ui")) {
    url.resize(url.rfind('/'));
  }
  if (const auto parsed = http::ParseBaseUrl(url); !parsed.ok()) {
    return InvalidArgument(
        absl::StrCat("--from needs a URL such as http://localhost:4000: ", parsed.status().message()));
  }
  return url;
}

int64_t NumberIn(const nlohmann::json& page, const char* name) {
  return page.contains(name) && page[name].is_number_integer() ? page[name].get<int64_t>() : 0;
}

class ProxyReader {
 public:
  ProxyReader(const Session& session, std::string url, const std::string& key, const std::string& ca_file)
      : session_(session), authorization_("Bearer " + key), egress_{ca_file, config::ProxyOf(session.environment)} {
    state_.url = std::move(url);
  }

  absl::StatusOr<litellm::ProxyState> Read() {
    AURORA_ASSIGN_OR_RETURN(state_.deployments, List("/model/info", "data"));
    ReadWildcards();
    AURORA_ASSIGN_OR_RETURN(state_.models, List("/v1/models", "data"));
    // Older versions lack these routes. A deployment whose credential is missing gets a note of its own.
    state_.credentials = List("/credentials", "credentials").value_or(nlohmann::json::array());
    state_.discounts = Get("/config/cost_discount_config").value_or(nlohmann::json::object());
    if (absl::StatusOr<nlohmann::json> router = Get("/router/settings"); router.ok() && router->is_object()) {
      state_.router = *std::move(router);
    } else {
      state_.notes.push_back(
          {"/router/settings", "cannot be read, so fallbacks and retries come only from config.yaml"});
    }

    absl::StatusOr<nlohmann::json> teams = List("/team/list", nullptr);
    if (absl::IsFailedPrecondition(teams.status())) {
      state_.notes.push_back(
          {"/team/list", "has no teams and keys: the proxy has no database", litellm::Severity::kInfo});
      return std::move(state_);
    }
    AURORA_ASSIGN_OR_RETURN(state_.teams, std::move(teams));
    session_.err << "Read " << state_.deployments.size() << " deployments and " << state_.teams.size() << " teams\n";
    AURORA_RETURN_IF_ERROR(ReadKeys());
    return std::move(state_);
  }

 private:
  // If this fails, the import infers the wildcards from their rows.
  void ReadWildcards() {
    for (const std::string& id : litellm::IdsOfExpansions(state_.deployments)) {
      absl::StatusOr<nlohmann::json> rows = List("/model/info?litellm_model_id=" + http::PercentEncoded(id), "data");
      if (rows.ok() && rows->size() == 1) {
        state_.written[id] = std::move(rows->front());
      }
    }
  }

  // FailedPrecondition: the proxy has no database. A response is never quoted, because it may repeat the key.
  absl::StatusOr<nlohmann::json> Get(const std::string& path) const {
    const std::string url = state_.url + path;
    const absl::StatusOr<httpclient::Answer> answer = httpclient::SendTo({.url = url,
                                                                          .authorization = authorization_,
                                                                          .response_bytes_max = kResponseBytesMax,
                                                                          .timeout = Duration::Seconds(120)},
                                                                         egress_);
    if (!answer.ok()) {
      return absl::UnavailableError(absl::StrCat(url, ": ", answer.status().message()));
    }
    // Without a database, LiteLLM cannot look up any other key than the master key, and says so with a 400.
    const bool is_unknown_key = answer->status == 400 && answer->body.contains("no_db_connection");
    if (answer->status == 401 || answer->status == 403 || is_unknown_key) {
      return absl::PermissionDeniedError(
          absl::StrCat(url, ": status ", answer->status, "; use the master key, or the key of a proxy admin"));
    }
    if (answer->status != 200) {
      const bool lacks_database = answer->body.find("No db connected") != std::string::npos ||
                                  answer->body.find("not connected") != std::string::npos;
      return absl::Status(lacks_database ? absl::StatusCode::kFailedPrecondition : absl::StatusCode::kUnavailable,
                          absl::StrCat(url, ": status ", answer->status, "; nothing was imported"));
    }
    return ParseJson(answer->body);
  }

  // `member`: null if the response itself is the list.
  absl::StatusOr<nlohmann::json> List(const std::string& path, const char* member) const {
    AURORA_ASSIGN_OR_RETURN(nlohmann::json body, Get(path));
    return TakeList(body, path, member);
  }

  absl::StatusOr<nlohmann::json> TakeList(nlohmann::json& body, const std::string& path, const char* member) const {
    nlohmann::json& list = member != nullptr && body.contains(member) ? body[member] : body;
    if (!list.is_array()) {
      return absl::UnavailableError(state_.url + path + ": the response is not that of a LiteLLM proxy");
    }
    return std::move(list);
  }

  // Returns false if a key was deleted meanwhile. Another one may then have moved to a page that was read already.
  absl::StatusOr<bool> ReadPages(std::map<std::string, nlohmann::json>& keys) const {
    bool complete = true;
    int64_t total = 0;
    for (int64_t page = 1, pages = 1; page <= pages; ++page) {
      const std::string path = absl::StrCat("/key/list?return_full_object=true&size=100&sort_by=token&page=", page);
      AURORA_ASSIGN_OR_RETURN(nlohmann::json body, Get(path));
      pages = NumberIn(body, "total_pages");
      complete = NumberIn(body, "total_count") >= total && complete;
      total = NumberIn(body, "total_count");
      if (pages > kPagesMax) {
        return absl::OutOfRangeError(absl::StrCat("the proxy has ", total, " keys; an import reads at most 1000000"));
      }

      AURORA_ASSIGN_OR_RETURN(nlohmann::json listed, TakeList(body, path, "keys"));
      for (nlohmann::json& key : listed) {
        const std::string token = (key.contains("token") ? key["token"] : key).dump();
        keys[token] = std::move(key);
      }
      if (page % kPagesPerReport == 0 || page >= pages) {
        session_.err << "Read " << keys.size() << " of " << total << " keys\n" << std::flush;
      }
    }
    return complete;
  }

  absl::Status ReadKeys() {
    std::map<std::string, nlohmann::json> keys;
    bool complete = false;
    for (int pass = 0; pass < kPassesMax && !complete; ++pass) {
      keys.clear();
      AURORA_ASSIGN_OR_RETURN(complete, ReadPages(keys));
    }
    if (!complete) {
      state_.notes.push_back(
          {"/key/list", "may lack a key, because keys were deleted while it was read; import again"});
    }
    for (auto& [token, key] : keys) {
      state_.keys.push_back(std::move(key));
    }
    return absl::OkStatus();
  }

  const Session& session_;
  const std::string authorization_;
  const httpclient::Egress egress_;
  litellm::ProxyState state_;
};

}  // namespace

absl::StatusOr<litellm::ProxyState> ReadLiteLlmProxy(const Session& session, const ImportFlags& flags) {
  AURORA_ASSIGN_OR_RETURN(std::string url, BaseUrlOf(flags.url));
  AURORA_ASSIGN_OR_RETURN(const std::string key, MasterKeyOf(session, flags));
  return ProxyReader(session, std::move(url), key, flags.ca_file).Read();
}

}  // namespace aurora::ctl
