// Calls that read traffic.db or ask the data plane. They run on the worker's thread, never on the control loop or the
// store's thread. Each query opens the file, so that no connection stays open without need.
#include <algorithm>
#include <map>
#include <set>

#include "absl/strings/strip.h"
#include "controlplane/admin/handlers/access/key_lookup.h"
#include "controlplane/admin/handlers/audit/audited.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/people/named_usage.h"
#include "controlplane/admin/handlers/traffic/everywhere.h"
#include "controlplane/admin/handlers/traffic/former_repricing.h"
#include "controlplane/admin/handlers/traffic/keys_and_limits.h"
#include "controlplane/admin/services/services.h"
#include "controlplane/admin/usage/data_plane.h"
#include "controlplane/admin/usage/index/log_search.h"
#include "controlplane/admin/usage/usage_queries.h"
#include "controlplane/admin/usage/worker.h"
#include "controlplane/policy/rbac/rights.h"
#include "controlplane/policy/rbac/team_paths.h"
#include "controlplane/service/on_worker.h"
#include "shared/http/encoder.h"
#include "shared/protojson/protojson.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

using Names = std::map<std::string, std::string>;  // id -> name of auth keys

// Between nodes, a question by request id has "path:/team" in `auth_key` if only that team's requests count.
constexpr std::string_view kOnlyPath = "path:";

// Looks up the names on the store thread and passes them to `then`. If the store cannot be read there are none.
void FindKeyNames(store::Store& store, const std::set<std::string>& ids, std::function<void(const Names&)> then) {
  auto names = std::make_shared<Names>();
  store.Read(
      [ids, names](store::Reader& reader) -> absl::Status {
        for (const std::string& id : ids) {
          names->emplace(id, KeyName(reader, id));
        }
        return absl::OkStatus();
      },
      [names, then = std::move(then)](const absl::Status&) { then(*names); });
}

std::string NameOf(const Names& names, const std::string& id) {
  const auto found = names.find(id);
  return found == names.end() ? "" : found->second;
}

bool IsPlain(const std::string& text) {
  return std::none_of(text.begin(), text.end(), [](unsigned char c) { return c < ' ' || c == 0x7f; });
}

// The data plane does not know providers that are disabled. Those that would serve the model are added here.
absl::Status AddDisabled(store::Reader& reader, v1::ExplainResponse* out) {
  AURORA_ASSIGN_OR_RETURN(const auto entries, reader.List(schema::kProvider, "", store::kListMax));
  for (const store::Entry& entry : entries) {
    AURORA_ASSIGN_OR_RETURN(const auto spec, DecodeStored<v1::ProviderSpec>(*entry.resolved));
    const std::string prefix = spec.name() + "/";
    const bool named = out->model().starts_with(prefix);
    if (!spec.enabled() &&
        (named || std::find(spec.models().begin(), spec.models().end(), out->model()) != spec.models().end())) {
      v1::ExplainedTarget* const target = out->add_targets();
      target->set_provider(spec.name());
      target->set_model(named ? out->model().substr(prefix.size()) : out->model());
      target->set_reason("the provider is disabled");
    }
  }
  return absl::OkStatus();
}

void ReplyWithDisabled(store::Store& store, v1::ExplainResponse answer, Reply<v1::ExplainResponse> reply) {
  auto both =
      std::make_shared<std::pair<v1::ExplainResponse, Reply<v1::ExplainResponse>>>(std::move(answer), std::move(reply));
  store.Read([both](store::Reader& reader) { return AddDisabled(reader, &both->first); },
             [both](const absl::Status&) { both->second(std::move(both->first)); });
}

absl::StatusOr<v1::ExplainResponse> AskToExplain(const config::Config& config, const std::string& key,
                                                 const std::string& path, const v1::ExplainRequest& request) {
  v1::DataPlaneCall call;
  call.mutable_explain()->set_auth_key_id(key);
  call.mutable_explain()->set_person(request.person());
  call.mutable_explain()->set_path(path);
  call.mutable_explain()->set_body(request.body());
  *call.mutable_explain()->mutable_headers() = request.headers();
  AURORA_ASSIGN_OR_RETURN(const std::string json, traffic::CallDataPlane(config, call));
  v1::ExplainResponse out;
  AURORA_RETURN_IF_ERROR(protojson::FromJsonText(json, &out).status());
  if (out.code() == "no_such_key") {  // dataplane/proxy/explain/explain.h
    return NotFound("auth_key: no key is named \"" + key.substr(0, 100) + "\"");
  }
  return out;
}

// What became of a request, as far as its usage row knows.
v1::ExplainResponse Explained(v1::UsageEntry entry) {
  constexpr std::string_view kBlocked = "blocked by ";
  const std::string provider = "provider " + entry.provider();
  const std::string times =
      entry.attempts() < 2 ? "" : " in the last of " + std::to_string(entry.attempts()) + " attempts";
  v1::ExplainResponse out;
  out.set_result(entry.cache_hit() ? "served from the response cache"
                 : entry.guardrails().starts_with(kBlocked)
                     ? "rejected: guardrail " + entry.guardrails().substr(kBlocked.size()) + " blocked it"
                 : entry.attempts() > 0              ? provider + " was called" + times + ": " + entry.outcome()
                 : entry.status() == 0               ? "the client left before a provider was called"
                 : entry.outcome() == "rate_limited" ? "rejected: a limit or budget of its key or path was exhausted"
                 : entry.status() >= 400 ? "rejected by this node before a provider was called: " + entry.outcome()
                                         : "served by this node without a provider");
  out.set_status(entry.status());
  out.set_auth_key_id(entry.auth_key_id());
  out.set_user_path(entry.user_path());
  out.set_model(entry.model());
  out.set_cost_source(entry.cost_source());
  *out.mutable_findings() = entry.findings();
  *out.mutable_omitted_headers() = entry.omitted_headers();
  *out.mutable_served() = std::move(entry);
  return out;
}

std::string TeamsOfLookup(const v1::ExplainRequest& request) {
  return request.auth_key().starts_with(kOnlyPath) ? request.auth_key().substr(kOnlyPath.size()) : "";
}

// `teams`: "" = of any path.
absl::StatusOr<v1::UsageEntry> FindUsageOfTeams(traffic::RequestLog& log, const std::string& request_id,
                                                std::string_view teams) {
  absl::StatusOr<v1::UsageEntry> entry;
  for (const std::string& team : access::TeamPaths(teams)) {
    entry = traffic::FindUsage(log, request_id, team);
    if (!absl::IsNotFound(entry.status())) {
      break;
    }
  }
  return entry;
}

// A logged prompt may hold anything that a person has typed, so each reading is in the audit log.
Reply<v1::ExplainResponse> AuditingTexts(const Deps& deps, const Caller& caller, bool without_texts,
                                         Reply<v1::ExplainResponse> reply) {
  return [=, &deps, reply = std::move(reply)](absl::StatusOr<v1::ExplainResponse> out) {
    if (!out.ok() || (out->request_text().empty() && out->answer_text().empty())) {
      reply(std::move(out));
      return;
    }
    out->set_has_texts(true);
    if (without_texts) {
      out->clear_request_text();
      out->clear_answer_text();
    }
    const bool reads = !without_texts && (caller.role.empty() || access::MayReadTexts(caller.role));
    const Deed deed{"read_prompt", "Request", out->served().request_id(), out->user_path()};
    (reads ? Audited(deps, caller, deed, reply) : reply)(std::move(out));
  };
}

}  // namespace

// `then`: void(Response, Reply<Response>), on the worker's thread.
template <class Response, class Ask, class Then>
void TrafficCalls::AskTraffic(Reply<Response> reply, Ask ask, Then then) {
  Reply<Response> asked = [reply = std::move(reply), then = std::move(then)](absl::StatusOr<Response> answer) mutable {
    answer.ok() ? then(*std::move(answer), std::move(reply)) : reply(answer.status());
  };
  OnWorker<Response>(worker_, std::move(asked), std::move(ask));
}

void TrafficCalls::Own(const v1::ListUsageRequest& r, Reply<v1::ListUsageResponse> reply) {
  using Response = v1::ListUsageResponse;
  const auto page = PageOf(r.page_size(), r.page_token());
  if (!page.ok()) {
    reply(page.status());
    return;
  }
  AskTraffic<Response>(
      std::move(reply), [path = deps_.traffic_path, r, size = page->size] { return traffic::ListUsage(path, r, size); },
      [this](Response answer, Reply<Response> done) { ReplyWithKeyNames(std::move(answer), std::move(done)); });
}

void TrafficCalls::ReplyWithKeyNames(v1::ListUsageResponse page, Reply<v1::ListUsageResponse> reply) const {
  std::set<std::string> ids;
  for (const v1::UsageEntry& entry : page.entries()) {
    ids.insert(entry.auth_key_id());
  }
  if (ids.empty()) {
    reply(std::move(page));
    return;
  }

  const auto named = std::make_shared<v1::ListUsageResponse>(std::move(page));
  FindKeyNames(*deps_.store, ids, [named, reply = std::move(reply)](const Names& names) {
    for (v1::UsageEntry& entry : *named->mutable_entries()) {
      entry.set_auth_key_name(NameOf(names, entry.auth_key_id()));
    }
    reply(std::move(*named));
  });
}

void TrafficCalls::Handle(const Caller& c, const v1::RepriceUsageRequest& r, Reply<v1::RepriceUsageResponse> reply) {
  using Response = v1::RepriceUsageResponse;
  const int64_t since = r.since().seconds() * 1'000'000 + r.since().nanos() / 1000;
  const int64_t until =
      r.has_until() ? r.until().seconds() * 1'000'000 + r.until().nanos() / 1000 : deps_.unix_ms() * 1000;
  absl::string_view token = r.page_token();
  const bool is_in_bucket = deps_.former_logs != nullptr && absl::ConsumePrefix(&token, Absl(kFormerPageMark));
  const bool numbers = token.find_first_not_of("0123456789") == absl::string_view::npos;
  if (!r.has_since() || since < 0 || until < since || !numbers || token.size() > 18) {
    reply(InvalidArgument(!r.has_since()  ? "since: is required, such as 2026-07-28T10:00:00Z"
                          : until < since ? "until: is before since"
                          : since < 0     ? "since: is before 1970"
                                          : "page_token: is not a token of this call"));
    return;
  }
  if (r.page_token().empty()) {  // a long time is repriced in several calls
    const std::string time =
        protojson::FormatTime(since / 1'000'000, 0) + " to " + protojson::FormatTime(until / 1'000'000, 0);
    reply = Audited(deps_, c, {"reprice", "Usage", "", time}, std::move(reply));
  }
  v1::DataPlaneCall call;
  call.mutable_reprice()->set_since_us(since);
  call.mutable_reprice()->set_until_us(until);
  *call.mutable_reprice()->mutable_selectors() = r.selectors();
  call.mutable_reprice()->set_after_row(token.empty() ? 0 : std::stoll(std::string(token)));
  if (is_in_bucket) {
    RepriceFormerRows({deps_, worker_, services_}, call.reprice(), services_.AfterReprice(std::move(reply)));
    return;
  }

  Reply<Response> then_in_bucket = [this, reply = std::move(reply)](absl::StatusOr<Response> page) {
    if (page.ok() && page->next_page_token().empty()) {
      ContinueInBucket(deps_, *std::move(page), reply);
    } else {
      reply(std::move(page));
    }
  };
  AskTraffic<Response>(
      services_.AfterReprice(std::move(then_in_bucket)),
      [&config = *deps_.config, call]() -> absl::StatusOr<Response> {
        AURORA_ASSIGN_OR_RETURN(const std::string json, traffic::CallDataPlane(config, call));
        Response out;
        AURORA_RETURN_IF_ERROR(protojson::FromJsonText(json, &out).status());
        return out;
      },
      [this, since](Response answer, Reply<Response> done) {
        // Unchanged rows are counted again too, because stored totals may lack the prompt cache savings.
        if (answer.requests() > 0) {
          services_.usage().Repriced(since);
        }
        services_.usage().NoteRepricingPage(/*is_last=*/answer.next_page_token().empty());
        done(std::move(answer));
      });
}

void TrafficCalls::Handle(const Caller&, const v1::ListExchangesRequest&, Reply<v1::ListExchangesResponse> reply) {
  using Response = v1::ListExchangesResponse;
  AskTraffic<Response>(
      std::move(reply),
      [&config = *deps_.config]() -> absl::StatusOr<Response> {
        v1::DataPlaneCall call;
        call.mutable_list_exchanges();
        AURORA_ASSIGN_OR_RETURN(const std::string json, traffic::CallDataPlane(config, call));
        Response out;
        AURORA_RETURN_IF_ERROR(protojson::FromJsonText(json, &out).status());
        return out;
      },
      [](Response answer, Reply<Response> done) { done(std::move(answer)); });
}

void TrafficCalls::Own(const v1::ExplainRequest& r, Reply<v1::ExplainResponse> reply) {
  using Response = v1::ExplainResponse;
  AskTraffic<Response>(
      std::move(reply),
      [path = deps_.traffic_path, r]() -> absl::StatusOr<Response> {
        const std::string team = TeamsOfLookup(r);
        AURORA_ASSIGN_OR_RETURN(traffic::LogSearch log, traffic::LogSearch::Open(path, traffic::kQueryWithin));
        AURORA_ASSIGN_OR_RETURN(v1::UsageEntry entry, FindUsageOfTeams(log, r.request_id(), team));
        Response out = Explained(std::move(entry));
        AURORA_RETURN_IF_ERROR(traffic::FindTexts(path, !team.empty(), &out));
        return out;
      },
      [this](Response answer, Reply<Response> done) { ReplyWithKeyName(std::move(answer), std::move(done)); });
}

absl::StatusOr<v1::ExplainResponse> TrafficCalls::FindInBucket(traffic::RequestLog& log,
                                                               const v1::ExplainRequest& r) const {
  AURORA_ASSIGN_OR_RETURN(v1::UsageEntry entry, FindUsageOfTeams(log, r.request_id(), TeamsOfLookup(r)));
  v1::ExplainResponse out = Explained(std::move(entry));
  AURORA_RETURN_IF_ERROR(deps_.former_logs->FindTexts(out));

  const bool has_texts = !out.request_text().empty() || !out.answer_text().empty();
  if (has_texts && !traffic::IsUnambiguous(log, out.served(), /*by_key=*/true).value_or(false)) {
    out.clear_request_text();
    out.clear_answer_text();
  }
  return out;
}

void TrafficCalls::ReplyWithKeyName(v1::ExplainResponse found, Reply<v1::ExplainResponse> reply) const {
  const auto named = std::make_shared<v1::ExplainResponse>(std::move(found));
  FindKeyNames(*deps_.store, {named->auth_key_id()}, [named, reply = std::move(reply)](const Names& names) {
    named->set_auth_key_name(NameOf(names, named->auth_key_id()));
    named->mutable_served()->set_auth_key_name(named->auth_key_name());
    reply(std::move(*named));
  });
}

void TrafficCalls::Handle(const Caller& c, const v1::ExplainRequest& r, Reply<v1::ExplainResponse> reply) {
  using Response = v1::ExplainResponse;
  if (!r.request_id().empty()) {
    v1::ExplainRequest question;
    question.set_request_id(r.request_id());
    question.set_auth_key(c.role == access::kTeam ? std::string(kOnlyPath) + c.user_path : "");
    FindEverywhere(question, NamingCaller(deps_, AuditingTexts(deps_, c, r.without_texts(), std::move(reply))));
    return;
  }
  const std::string path = r.path().empty() ? "/v1/chat/completions" : r.path();
  const bool plain = IsPlain(r.auth_key()) && IsPlain(path) && IsPlain(r.person());
  if (r.auth_key().empty() || !plain || path.front() != '/') {
    reply(InvalidArgument(r.auth_key().empty() ? "auth_key: is required; give the id or the name of a key"
                          : !plain             ? "auth_key, path and person: must not contain control characters"
                                               : "path: \"" + path.substr(0, 100) + "\" does not begin with /"));
    return;
  }
  if (!std::ranges::all_of(r.headers(), [](const std::string& name) { return http::IsToken(name); })) {
    reply(InvalidArgument("headers: each must be the name of a header without its value, such as x-tenant"));
    return;
  }
  FindKeyId(*deps_.store, c, r.auth_key(),
            [this, path, r, reply = std::move(reply)](const absl::StatusOr<std::string>& key) mutable {
              if (!key.ok()) {
                reply(key.status());
                return;
              }
              AskTraffic<Response>(
                  std::move(reply),
                  [&config = *deps_.config, key = *key, path, r] { return AskToExplain(config, key, path, r); },
                  [store = deps_.store](Response answer, Reply<Response> done) {
                    ReplyWithDisabled(*store, std::move(answer), std::move(done));
                  });
            });
}

}  // namespace aurora::admin
