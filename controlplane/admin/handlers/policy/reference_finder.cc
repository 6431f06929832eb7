#include "controlplane/admin/handlers/policy/reference_finder.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "aurora/v1/policy.pb.h"
#include "controlplane/admin/handlers/access/key_lookup.h"
#include "controlplane/admin/handlers/policy/ineffective.h"
#include "controlplane/admin/handlers/policy/older_nodes.h"
#include "controlplane/admin/handlers/policy/prices.h"
#include "controlplane/admin/usage/usage_queries.h"
#include "controlplane/policy/store/values.h"
#include "shared/base/lower_case.h"
#include "shared/base/status.h"
#include "shared/base/user_path.h"
#include "shared/people/owner.h"
#include "shared/schema/kinds.h"
#include "shared/schema/traffic_db.h"

namespace aurora::admin {
namespace {

constexpr size_t kWaitingMax = 4096;
constexpr size_t kRowsAtOnce = 1000;
// A look at the whole policy takes long if there are many keys. Then the thread spends at most a twentieth of its time
// on it.
constexpr int64_t kRestFactor = 20;

int64_t SteadyMicros() {
  return std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::steady_clock::now().time_since_epoch())
      .count();
}

// `visit`: void(const store::Entry&), for each row with a value in effect.
template <class Visit>
absl::Status ForEachRow(store::Reader& reader, std::string_view kind, Visit visit) {
  std::string after;
  for (bool more = true; more;) {
    AURORA_ASSIGN_OR_RETURN(const std::vector<store::Entry> page, reader.List(kind, after, kRowsAtOnce));
    for (const store::Entry& entry : page) {
      visit(entry);
      after = entry.id;
    }
    more = page.size() == kRowsAtOnce;
  }
  return absl::OkStatus();
}

// Scopes whose last segment has capitals, by the scope with that segment in lower case.
using Spellings = std::multimap<std::string, std::string>;

Spellings CapitalizedOf(const NameSet& scopes) {
  Spellings capitalized;
  for (const std::string& scope : scopes) {
    const size_t name = scope.rfind('/') + 1;
    if (std::string lower = scope.substr(0, name) + Utf8ToLower(scope.substr(name)); lower != scope) {
      capitalized.emplace(std::move(lower), scope);
    }
  }
  return capitalized;
}

// The requests of an owned key are made under its owner's path, which a limit may spell with capitals.
void CoverPerson(const std::string& path, const Spellings& capitalized, NameSet& scopes) {
  const std::string below = "path:" + std::string(PathAbove(path)) + "/";
  const std::string person = Utf8ToLower(path.substr(path.rfind('/') + 1));
  scopes.erase(below + "*");
  scopes.erase(below + person);
  for (auto [at, end] = capitalized.equal_range(below + person); at != end; ++at) {
    scopes.erase(at->second);
  }
}

// Removes the scopes that cover the key.
void Cover(std::string_view id, std::string_view value, const NameSet& keys_of_people, const Spellings& capitalized,
           NameSet& scopes) {
  v1::AuthKeyResolved key;
  if (!key.ParseFromArray(value.data(), static_cast<int>(value.size())) || key.has_deactivated_at()) {
    return;
  }
  scopes.erase("key:" + std::string(id));
  scopes.erase("path:/");  // of all keys
  scopes.erase("path:/*");
  for (std::string path = key.spec().user_path(); path.size() > 1 && path.front() == '/';
       path.resize(path.rfind('/'))) {
    scopes.erase("path:" + path);
    scopes.erase("path:" + path + "/*");
  }
  const v1::AuthKeySpec& spec = key.spec();
  if (const people::Owner owner = people::OwnerOf(spec); !owner.name.empty()) {
    CoverPerson(owner.path, capitalized, scopes);
  }
  if (!spec.person_header().empty() || spec.person_from_body() || keys_of_people.contains(id) ||
      keys_of_people.contains(spec.name())) {
    const std::string below = "path:" + (spec.user_path() == "/" ? "" : spec.user_path()) + "/";
    for (auto scope = scopes.lower_bound(below); scope != scopes.end() && scope->starts_with(below);) {
      scope = scope->find('/', below.size()) == std::string::npos ? scopes.erase(scope) : std::next(scope);
    }
  }
}

// The names and ids of the keys whose tokens name a person.
NameSet KeysOfPeople(const config::Jwt& jwt) {
  NameSet keys;
  if (jwt.enabled() && !jwt.user_claim.empty()) {
    keys.insert(jwt.default_key);
    for (const config::Jwt::Rule& rule : jwt.Rules()) {
      keys.insert(rule.key);
    }
  }
  return keys;
}

// A key that one of these scopes covers is at or below the scope's parent, so its path begins with this text.
std::string CommonStartOfParents(const NameSet& path_scopes) {
  std::optional<std::string_view> common;
  for (const std::string_view scope : path_scopes) {
    const std::string_view path = scope.substr(scope.find(':') + 1);
    const std::string_view parent = path.substr(0, path.rfind('/'));
    const std::string_view before = common.value_or(parent);
    common = parent.substr(0, static_cast<size_t>(std::ranges::mismatch(parent, before).in1 - parent.begin()));
  }
  return std::string(common.value_or(""));
}

// Cover, for every stored key that may remove a scope.
absl::Status CoverByStoredKeys(store::Reader& reader, const NameSet& keys_of_people, const Spellings& capitalized,
                               NameSet& scopes) {
  constexpr std::string_view kKeyScope = "key:";
  NameSet of_keys;
  for (auto at = scopes.lower_bound(kKeyScope); at != scopes.end() && at->starts_with(kKeyScope);) {
    of_keys.insert(scopes.extract(at++));
  }
  for (const std::string& scope : NameSet(of_keys)) {
    const absl::StatusOr<store::Entry> key = reader.Get(schema::kAuthKey, scope.substr(kKeyScope.size()));
    AURORA_RETURN_IF_ERROR(absl::IsNotFound(key.status()) ? absl::OkStatus() : key.status());
    if (key.ok() && key->resolved.has_value()) {
      Cover(key->id, *key->resolved, keys_of_people, capitalized, of_keys);
    }
  }

  const std::string start = CommonStartOfParents(scopes);
  const auto cover = [&](std::string_view id, std::string_view value) {
    if (value.find(start) != std::string_view::npos) {
      Cover(id, value, keys_of_people, capitalized, scopes);
    }
    return !scopes.empty();
  };
  AURORA_RETURN_IF_ERROR(scopes.empty() ? absl::OkStatus() : store::VisitAllValues(reader, schema::kAuthKey, cover));
  scopes.merge(of_keys);
  return absl::OkStatus();
}

// The scopes of those limits and budgets among the rows that cover no key. Keys that the same rows write count too.
NameSet IdleScopes(const std::vector<ReferenceFinder::Row>& rows, const config::Jwt& jwt, store::Reader& reader) {
  const NameSet keys_of_people = KeysOfPeople(jwt);
  NameSet scopes;
  for (const ReferenceFinder::Row& row : rows) {
    if (std::string scope = row.value.has_value() ? ScopeOf(row.kind, *row.value) : ""; !scope.empty()) {
      scopes.insert(std::move(scope));
    }
  }
  const Spellings capitalized = CapitalizedOf(scopes);
  for (const ReferenceFinder::Row& row : rows) {
    if (row.kind == schema::kAuthKey && row.value.has_value()) {
      Cover(row.id, *row.value, keys_of_people, capitalized, scopes);
    }
  }
  // What cannot be read has no warnings.
  return CoverByStoredKeys(reader, keys_of_people, capitalized, scopes).ok() ? scopes : NameSet();
}

// `names`: "provider/model".
void WarnOfUnpriced(const std::vector<std::string>& names, std::vector<std::string>& warnings) {
  std::vector<std::string> undecided;
  std::vector<std::string> models;
  for (const std::string& name : names) {
    const size_t slash = name.find('/');
    if (name.substr(slash + 1) == schema::kUndecidedProvider) {
      undecided.push_back(name.substr(0, slash));
    } else {
      models.push_back(name);
    }
  }
  std::erase_if(models, [&undecided](const std::string& name) {
    return std::ranges::contains(undecided, name.substr(0, name.find('/')));
  });

  if (!undecided.empty()) {
    warnings.push_back(absl::StrCat("Are these providers self-hosted: ", absl::StrJoin(undecided, ", "),
                                    "? Their models without a price cost nothing, as before the upgrade. Set "
                                    "self_hosted to true on your own servers, and to false on the others"));
  }
  if (!models.empty()) {
    warnings.push_back(absl::StrCat("Unpriced models: keys with a budget use ", absl::StrJoin(models, ", "),
                                    ", which budgets count at an estimate; store prices with aurora-ctl pricing set, "
                                    "or set self_hosted on a provider that is your own server"));
  }
}

}  // namespace

absl::StatusOr<KeysByName> FindUsableKeys(store::Reader& reader, const NameSet& names) {
  KeysByName found;
  for (const std::string& name : names) {
    AURORA_ASSIGN_OR_RETURN(const std::vector<store::Entry> entries, ReadKeysCalled(reader, name));
    for (const store::Entry& entry : entries) {
      if (v1::AuthKeyResolved key; key.ParseFromString(entry.resolved.value_or("")) && !key.has_deactivated_at()) {
        found[name].push_back(entry.id);
      }
    }
  }
  return found;
}

ReferenceFinder::ReferenceFinder(std::string policy_path, std::string traffic_path, Settings settings,
                                 AskRegions ask_regions)
    : policy_path_(std::move(policy_path)),
      traffic_path_(std::move(traffic_path)),
      settings_(std::move(settings)),
      ask_regions_(std::move(ask_regions)),
      worker_(kWaitingMax) {}

// Runs `task` on the worker's thread, once the members' regions are known. With false: there is no thread any more.
void ReferenceFinder::Run(std::function<void(bool)> task) {
  ask_regions_([this, task = std::move(task)](const std::vector<std::string>& regions) {
    traffic::Worker::Task all = [this, task, regions](bool run) {
      if (run) {
        SetRegions(regions);
      }
      task(run);
    };
    if (!worker_.Post(all)) {
      all(false);
    }
  });
}

void ReferenceFinder::SetRegions(const std::vector<std::string>& regions) {
  NameSet now;
  for (const std::string& region : regions) {
    now.insert(absl::AsciiStrToLower(region));
  }
  if (now != regions_) {
    regions_ = std::move(now);
    ++version_;
  }
}

void ReferenceFinder::Look(std::vector<Row> rows, std::function<void(Lists)> done) {
  Run([this, rows = std::move(rows), done = std::move(done)](bool run) {
    Lists lists(rows.size());
    if (run && Refresh()) {
      KnownPolicy policy = known_;
      policy.idle = IdleScopes(rows, settings_.jwt, *reader_);
      for (const Row& row : rows) {
        policy.Apply(row.kind, row.id, row.value);
      }
      for (size_t i = 0; i < rows.size(); ++i) {
        if (rows[i].value.has_value()) {
          lists[i] = WarningsOf(policy, rows[i].kind, rows[i].id, *rows[i].value);
          std::ranges::move(IneffectiveParts(rows[i].kind, *rows[i].value), std::back_inserter(lists[i]));
          std::ranges::move(RetirementWarnings(dates_, policy, rows[i].kind, *rows[i].value, NowSeconds()),
                            std::back_inserter(lists[i]));
        }
      }
    }
    done(std::move(lists));
  });
}

// A write waits for this, so it does not ask the members for their regions.
void ReferenceFinder::CheckWrite(std::vector<ProposedRow> rows, std::string team_paths,
                                 std::function<void(std::optional<Widening>)> done) {
  traffic::Worker::Task task = [this, rows = std::move(rows), team_paths = std::move(team_paths),
                                done = std::move(done)](bool run) {
    done(run && Refresh() ? FindWidening(known_, *reader_, rows, team_paths) : std::nullopt);
  };
  if (!worker_.Post(task)) {
    task(false);
  }
}

void ReferenceFinder::ListRetiring(RetiringQuery query,
                                   std::function<void(absl::StatusOr<v1::ListRetiringModelsResponse>)> done) {
  traffic::Worker::Task task = [this, query = std::move(query), done = std::move(done)](bool run) {
    run&& Refresh() ? done(FindRetiringModels(dates_, known_, *reader_, query, NowSeconds()))
                    : done(Unavailable("the policy cannot be read now"));
  };
  if (!worker_.Post(task)) {
    task(false);
  }
}

void ReferenceFinder::LookAtAll(std::function<void(std::vector<std::string>)> done) {
  Run([this, done = std::move(done)](bool run) {
    if (!run || !Refresh()) {
      done({});
      return;
    }
    const int64_t begin = SteadyMicros();
    if (version_ != all_version_ && begin >= all_until_us_) {
      std::vector<std::string> found;
      if (const absl::Status status = Collect(found); !status.ok()) {
        done({});
        return;
      }
      all_ = std::move(found);
      all_version_ = version_;
      const int64_t end = SteadyMicros();
      all_until_us_ = end - begin > 50'000 ? end + (end - begin) * kRestFactor : 0;
    }
    std::vector<std::string> warnings = all_;
    if (const auto models = traffic::UnpricedModels(traffic_path_); models.ok()) {
      WarnOfUnpriced(*models, warnings);
    }
    done(std::move(warnings));
  });
}

// False: aurora.db cannot be read now.
bool ReferenceFinder::Refresh() {
  const schema::Position before = at_;
  const absl::Status status = reader_ == nullptr ? Load() : Follow();
  if (!status.ok()) {
    reader_.reset();
    return false;
  }
  if (auto reported = traffic::ReportedModels(traffic_path_); reported.ok() && *reported != reported_) {
    reported_ = *std::move(reported);
    ++version_;
  }
  if (const auto listed = traffic::ListedRetirements(traffic_path_); listed.ok()) {
    dates_.SetListed(*listed);
  }
  if (settings_.older_members) {
    const fields::MemberVersions previous = std::exchange(known_.older_members, settings_.older_members());
    version_ += previous == known_.older_members ? 0U : 1U;
  }
  known_.SetReported(reported_);
  known_.regions = regions_;
  version_ += at_ == before ? 0U : 1U;
  return true;
}

absl::Status ReferenceFinder::Load() {
  AURORA_ASSIGN_OR_RETURN(reader_, store::Reader::Open(policy_path_));
  known_ = KnownPolicy();
  known_.AddSettings(settings_.providers);
  AURORA_ASSIGN_OR_RETURN(at_, reader_->Head());
  for (const std::string_view kind : KnownPolicy::kKinds) {
    AURORA_RETURN_IF_ERROR(ForEachRow(
        *reader_, kind, [this](const store::Entry& entry) { known_.Apply(entry.kind, entry.id, entry.resolved); }));
  }
  dates_ = RetirementDates();
  AURORA_RETURN_IF_ERROR(ForEachRow(
      *reader_, schema::kCatalog, [this](const store::Entry& entry) { dates_.SetCatalog(entry.id, entry.resolved); }));
  paths_ = PathSpellings();
  known_.paths = &paths_;
  for (const std::string_view kind : PathSpellings::Kinds()) {
    AURORA_RETURN_IF_ERROR(ForEachRow(
        *reader_, kind, [this](const store::Entry& entry) { paths_.Apply(entry.kind, entry.id, entry.resolved); }));
  }
  return absl::OkStatus();
}

absl::Status ReferenceFinder::Follow() {
  AURORA_ASSIGN_OR_RETURN(const schema::Position head, reader_->Head());
  if (head.epoch != at_.epoch || head.seq < at_.seq) {
    return Load();
  }
  while (at_.seq < head.seq) {
    AURORA_ASSIGN_OR_RETURN(const std::vector<store::Entry> changes, reader_->Changes(at_.seq, kRowsAtOnce));
    for (const store::Entry& entry : changes) {
      known_.Apply(entry.kind, entry.id, entry.resolved);
      paths_.Apply(entry.kind, entry.id, entry.resolved);
      if (entry.kind == schema::kCatalog) {
        dates_.SetCatalog(entry.id, entry.resolved);
      }
      at_.seq = entry.seq;
    }
    if (changes.size() < kRowsAtOnce) {
      at_.seq = std::max(at_.seq, head.seq);
    }
  }
  return absl::OkStatus();
}

// Such rows were written through an older node, or while it was away.
absl::Status ReferenceFinder::CollectUnenforced(std::vector<std::string>& out) {
  for (const schema::KindInfo& info : schema::kKindTable) {
    const bool reported_by_kind = info.references == schema::References::kNames;  // see CollectKind
    if (!schema::IsInFiles(info) || reported_by_kind) {
      continue;
    }
    AURORA_RETURN_IF_ERROR(ForEachRow(*reader_, info.names.kind, [&](const store::Entry& entry) {
      for (const std::string& warning : IgnoredFieldWarnings(known_.older_members, entry.kind, *entry.resolved)) {
        out.push_back(absl::StrCat(entry.kind, " ", entry.id, ": ", warning));
      }
    }));
  }
  return absl::OkStatus();
}

absl::Status ReferenceFinder::Collect(std::vector<std::string>& out) {
  if (!known_.older_members.empty()) {
    AURORA_RETURN_IF_ERROR(CollectUnenforced(out));
  }
  for (const std::string_view kind : KindsWithNames()) {
    if (kind != schema::kPricing) {
      AURORA_RETURN_IF_ERROR(CollectKind(kind == schema::kWorkflow ? schema::kWorkflowScope : kind, out));
    }
  }
  AURORA_RETURN_IF_ERROR(CollectJwt(out));
  AURORA_RETURN_IF_ERROR(CollectIdle(out));
  AURORA_RETURN_IF_ERROR(WarnOfIncompletePrices(*reader_, settings_.providers, out));
  AURORA_RETURN_IF_ERROR(CollectKind(schema::kPricing, out));  // last, because a list of prices can be long
  if (out.size() > kWarningsMax) {
    out.resize(kWarningsMax);
    out.emplace_back("and more");
  }
  return absl::OkStatus();
}

// Budgets and limits that cover no key.
absl::Status ReferenceFinder::CollectIdle(std::vector<std::string>& out) {
  std::vector<Row> rows;
  for (const schema::KindInfo& info : schema::kKindTable) {
    if (info.references != schema::References::kScope) {
      continue;
    }
    const std::string_view kind = info.names.kind;
    const auto add = [&](std::string_view id, std::string_view value) {
      rows.push_back({std::string(kind), std::string(id), std::string(value)});
      return true;
    };
    AURORA_RETURN_IF_ERROR(store::VisitAllValues(*reader_, kind, add));
  }
  KnownPolicy policy;
  policy.paths = &paths_;
  policy.idle = IdleScopes(rows, settings_.jwt, *reader_);
  // A revoked or deleted key never returns, so its budget waits for nothing.
  std::erase_if(policy.idle, [this](const std::string& scope) {
    return scope.starts_with("key:") && reader_->Get(schema::kAuthKey, scope.substr(4)).ok();
  });
  for (const Row& row : rows) {
    for (const std::string& warning : WarningsOf(policy, row.kind, row.id, row.value.value_or(""))) {
      out.push_back(absl::StrCat(row.kind, " ", row.id, ": ", warning));
    }
  }
  return absl::OkStatus();
}

// Tokens of a group whose API key is missing are refused, so the operator is told before a client is. If several keys
// fit, one of them gets the tokens, and it may be another team's.
absl::Status ReferenceFinder::CollectJwt(std::vector<std::string>& out) {
  if (!settings_.jwt.enabled()) {
    return absl::OkStatus();
  }
  NameSet names;
  std::map<std::string, std::string> setting_of;
  for (const config::Jwt::Rule& rule : settings_.jwt.Rules()) {
    names.insert(rule.key);
    setting_of.emplace(rule.key, "server.jwt.keys: " + rule.group + "=" + rule.key);
  }
  if (const std::string& name = settings_.jwt.default_key; !name.empty()) {
    names.insert(name);
    setting_of.emplace(name, "server.jwt.default_key: " + name);
  }
  AURORA_ASSIGN_OR_RETURN(KeysByName found, FindUsableKeys(*reader_, names));
  for (const auto& [name, setting] : setting_of) {
    const std::vector<std::string>& ids = found[name];
    if (ids.empty()) {
      out.push_back(absl::StrCat(setting, ": no usable API key \"", name, "\" is here, so these tokens are rejected"));
    } else if (ids.size() > 1) {
      out.push_back(absl::StrCat(setting, ": ", ids.size(), " keys have this name or id, such as ", ids[0], " and ",
                                 ids[1], ", so these tokens may map to the wrong one; rename or revoke the others"));
    }
  }
  return absl::OkStatus();
}

absl::Status ReferenceFinder::CollectKind(std::string_view kind, std::vector<std::string>& out) {
  std::string after;
  std::vector<store::Entry> page;
  do {
    AURORA_ASSIGN_OR_RETURN(page, reader_->List(kind, after, kRowsAtOnce));
    for (store::Entry& entry : page) {
      after = entry.id;
      std::string_view shown = kind;
      if (v1::WorkflowScopeSpec scope; kind == schema::kWorkflowScope && scope.ParseFromString(*entry.resolved)) {
        shown = schema::kWorkflow;
        const auto version = reader_->Get(schema::kWorkflow, scope.active_id());
        entry.resolved = version.ok() && version->resolved.has_value() ? *version->resolved : "";
      }
      for (const std::string& warning : WarningsOf(known_, shown, entry.id, *entry.resolved)) {
        out.push_back(std::string(shown) + " " + entry.id + ": " + warning);
      }
    }
  } while (page.size() == kRowsAtOnce && out.size() <= kWarningsMax);
  return absl::OkStatus();
}

}  // namespace aurora::admin
