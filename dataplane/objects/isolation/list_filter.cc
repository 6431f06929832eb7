#include "dataplane/objects/isolation/list_filter.h"

#include <algorithm>
#include <span>

#include "absl/time/time.h"
#include "dataplane/base/json/json_writer.h"
#include "dataplane/objects/isolation/new_ids.h"
#include "dataplane/objects/isolation/tenant.h"
#include "dataplane/objects/registry/object_json.h"
#include "shared/http/query.h"
#include "shared/http/url.h"
#include "shared/provider/model_names.h"

namespace aurora::objects {
namespace {

using dialect::Json;
using steps::Verdict;

// An RFC 3339 time in Unix seconds; 0 if it is none.
int64_t SecondsOf(std::string_view text) {
  absl::Time time;
  std::string error;
  return absl::ParseTime(absl::RFC3339_full, std::string(text), &time, &error) ? absl::ToUnixSeconds(time) : 0;
}

int64_t CreatedAt(Json entry) {
  for (const std::string_view name : {"created_at", "created", "createTime", "create_time"}) {
    if (const Json time = entry[name] ? entry[name] : entry["metadata"][name]) {
      return time.is_string() ? SecondsOf(time.text()) : time.Int().value_or(0);
    }
  }
  return 0;
}

// Its row is written only when its job is read, so it may belong to any team.
bool IsOutputOfJob(Json entry) {
  const std::string_view purpose = entry["purpose"].text();
  return purpose.ends_with("_output") || purpose.ends_with("-results") || entry["sample_type"].text() == "batch_result";
}

// Some lists also have what the vendor offers to all its customers.
bool IsOfVendor(const operations::Collection& collection, Json entry) {
  if (collection.name == "skills") {
    return entry["source"].text() == "anthropic" || entry["source"]["type"].text() == "anthropic";
  }
  return collection.name == "voices" && (entry["type"].text() == "prebuilt" || CreatedAt(entry) == 0);
}

// `head` with other values for some parameters of its query.
std::string WithParameters(std::string_view head, std::string_view name, std::string_view value, bool full_pages) {
  const size_t begin = head.find(' ') + 1;
  const std::string_view target = head.substr(begin, head.find(' ', begin) - begin);
  std::string out = std::string(head.substr(0, begin)).append(http::PathOf(target)).append("?");
  for (std::string_view query = http::QueryOf(target); !query.empty();) {
    const http::QueryParameter parameter = http::TakeParameter(query);
    if (parameter.name != name && (parameter.name != "limit" || !full_pages)) {
      out.append(parameter.text).append("&");
    }
  }
  out.append(full_pages ? "limit=100&" : "").append(name).append("=");
  http::PercentEncode(value, [&out](std::string_view part) { out.append(part); });
  return out.append(head.substr(begin + target.size()));
}

Verdict Fail(const llm::ApiError& error, steps::Work& work) {
  work.error = error;
  work.outcome = model::Outcome::kServerError;
  return Verdict::kBlock;
}

constexpr llm::ApiError kUnreadable{502, "provider_error", "A page of the provider's list could not be read.", ""};
constexpr llm::ApiError kTooManyOthers{503, "too_many_objects",
                                       "The provider lists too many objects of others before this key's own.", ""};

}  // namespace

bool ListFilter::IsVisible(Json entry) const {
  const Registry& registry = scope_.registry();
  const Tenant tenant = Tenant::Of(scope_);
  if (const ObjectPtr known = registry.Find(scope_.provider().name, IdOf(entry)); known != nullptr) {
    return tenant.MayUse(*known);
  }
  // An entry without an `id` is hidden if any of its members names an object of another team.
  for (const Json member : IdOf(entry).empty() ? entry : Json()) {
    const ObjectPtr named = MayHoldOwnId(member.name()) ? registry.Find(scope_.provider().name, IdIn(member)) : nullptr;
    if (named != nullptr && !tenant.MayUse(*named)) {
      return false;
    }
  }
  return registry.Find(scope_.provider().name, GuessIdOf(entry)) != nullptr || IsUnownedVisible(entry);
}

bool ListFilter::IsUnownedVisible(Json entry) const {
  const Tenant tenant = Tenant::Of(scope_);
  if (!tenant.among_teams) {
    return true;
  }
  if (collection_ == nullptr) {
    return tenant.KeepsUnowned() || scope_.provider().client_credential || !provider::SplitModelName(IdOf(entry)).tuned;
  }
  if (IsOfVendor(*collection_, entry)) {
    return true;
  }
  const bool in_own_account = scope_.provider().client_credential && !scope_.provider().deny_unowned_objects;
  if (!tenant.KeepsUnowned() && !in_own_account) {
    return false;
  }

  // Objects with sealed ids never get a row, and the output of a job gets it late. So these may be a team's, unless
  // they are older than isolation by more than the error of the provider's clock.
  constexpr int64_t kClockErrorS = 600;
  const std::span<const IdKey> keys = scope_.registry().keys();
  const bool may_lack_row = collection_->ownership == Ownership::kSealedId || IsOutputOfJob(entry);
  return !may_lack_row || keys.empty() || CreatedAt(entry) <= keys.front().created_unix_s - kClockErrorS;
}

Verdict ListFilter::OnBody(int status, std::string_view body, steps::Work& work) {
  const size_t start = body.find_first_not_of(" \t\r\n");
  const bool json = start != std::string_view::npos && (body[start] == '{' || body[start] == '[');
  if (status >= 300 || !json || scope_.provider().share_objects) {
    return Verdict::kPass;
  }
  return collection_ != nullptr || HidesEntries(body) ? OnPage(body, work) : Verdict::kPass;
}

bool ListFilter::HidesEntries(std::string_view body) {
  if (tree_.Parse(body)) {
    for (const Json entry : EntriesOf(tree_.root())) {
      if (!IsVisible(entry)) {
        return true;
      }
    }
  }
  return false;
}

Verdict ListFilter::OnReply(int status, std::string_view body, steps::Work& work) {
  return status == 200 ? OnPage(body, work) : Fail(kUnreadable, work);
}

Verdict ListFilter::OnPage(std::string_view body, steps::Work& work) {
  if (!tree_.Parse(body)) {
    return Fail(kUnreadable, work);
  }
  const Json root = tree_.root();
  const Json entries = EntriesOf(root);
  if (!google_list_.empty() || (entries && root["nextPageToken"])) {
    return OnGooglePage(root, work);
  }
  if (!entries && pages_ == 0) {
    return Verdict::kPass;
  }
  if (!entries) {
    work.text = "{}";  // To pass would send the unfiltered first page.
    return root.empty() ? Verdict::kReplace : Fail(kUnreadable, work);
  }
  // A token continues after the whole page, so only a list with ids as cursors can be cut.
  const bool by_id = !root["next_page"];
  size_t count = 0;
  std::string_view last_id;
  for (const Json entry : entries) {
    ++count;
    last_id = IdOf(entry);
    if (IsVisible(entry)) {
      visible_.emplace_back(last_id, entry.raw());
    }
  }
  if (pages_ == 0) {
    if (visible_.size() == count) {
      return Verdict::kPass;
    }
    wanted_ = by_id ? count : 1;
  }
  if (by_id && root["has_more"] && visible_.size() > wanted_) {
    visible_.resize(wanted_);
    overflow_ = true;
  }
  std::string request = visible_.size() < wanted_ ? NextRequest(root, last_id) : "";
  if (!request.empty() && ++pages_ <= kPagesMax) {
    return work.Ask({.server = &scope_.provider(), .request = std::move(request), .timeout = Duration::Seconds(30)});
  }
  if (!request.empty() && visible_.empty()) {
    return Fail(kTooManyOthers, work);
  }
  work.text = work.arena.Copy(Write(root, entries));
  return Verdict::kReplace;
}

// Google's SDK fails on an empty page after a token. So the client gets only the token of a page with visible objects.
Verdict ListFilter::OnGooglePage(Json root, steps::Work& work) {
  if (google_list_.empty()) {
    google_list_ = EntriesOf(root).name();
  }
  const bool looks_ahead = !visible_.empty();
  bool more_follow = false;
  for (const Json entry : root[google_list_]) {
    if (looks_ahead) {
      more_follow = more_follow || IsVisible(entry);
    } else if (IsVisible(entry)) {
      visible_.emplace_back(IdOf(entry), entry.raw());
    }
  }

  if (!more_follow) {
    google_token_ = root["nextPageToken"].text();
    std::string request = NextRequest(root, "");
    if (!request.empty() && ++pages_ <= kPagesMax) {
      return work.Ask({.server = &scope_.provider(), .request = std::move(request), .timeout = Duration::Seconds(30)});
    }
    if (!request.empty() && visible_.empty()) {
      return Fail(kTooManyOthers, work);
    }
  }

  std::string out;
  dialect::JsonWriter writer(out);
  writer.Object().Array(google_list_);
  for (const auto& [id, json] : visible_) {
    writer.Raw(json);
  }
  writer.EndArray();
  if (!google_token_.empty()) {
    writer.Text("nextPageToken", google_token_);
  }
  work.text = work.arena.Copy(writer.EndObject().out());
  return Verdict::kReplace;
}

std::string ListFilter::NextRequest(Json root, std::string_view last_id) const {
  const std::string_view line = std::string_view(sent_).substr(0, sent_.find('\r'));
  if (!line.starts_with("GET ") || line.find("before") != std::string_view::npos) {
    return {};
  }
  if (const Json token = root["next_page"] ? root["next_page"] : root["nextPageToken"]; !token.text().empty()) {
    std::string plain;  // Google writes '=' as an escape.
    dialect::AppendUnescaped(plain, token.text());
    return WithParameters(sent_, token.name() == "next_page" ? "page" : "pageToken", plain, false);
  }
  const bool anthropic = scope_.provider().dialect == model::Dialect::kAnthropic;
  return root["has_more"].is_true() && !last_id.empty()
             ? WithParameters(sent_, anthropic ? "after_id" : "after", last_id, true)
             : std::string();
}

std::string ListFilter::Write(Json root, Json entries) const {
  std::string array = "[";
  for (const auto& [id, json] : visible_) {
    array.append(array.size() > 1 ? "," : "").append(json);
  }
  array += "]";
  if (root.is_array()) {
    return array;
  }
  std::string out;
  dialect::JsonWriter writer(out);
  writer.Object();
  for (const Json member : root) {
    const std::string_view name = member.name();
    if (name == entries.name()) {
      writer.Raw(name, array);
    } else if (name != "first_id" && name != "last_id") {
      writer.Raw(name, name == "has_more" && overflow_ ? "true" : member.raw());
    } else if (visible_.empty()) {
      writer.Raw(name, "null");
    } else {
      writer.Text(name, (name == "first_id" ? visible_.front() : visible_.back()).first);
    }
  }
  writer.EndObject();
  return out;
}

}  // namespace aurora::objects
