#include "controlplane/admin/usage/totals.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "controlplane/admin/usage/merge.h"
#include "shared/base/status.h"
#include "shared/schema/totals_db.h"
#include "shared/schema/traffic_db.h"

namespace aurora::traffic {
namespace {

constexpr int64_t kHourUs = 3'600'000'000;
constexpr int64_t kHourMs = 3'600'000;
constexpr int64_t kNoHour = 0x7fffffff;

// The sums that are being counted anew belong to the node's uid with this behind it.
constexpr std::string_view kAnew = "+";

#define AURORA_TOTAL_KEYS "hour, auth_key_id, user_path, endpoint, provider, model, failed"
#define AURORA_TOTAL_SUMS                                                                     \
  "requests, input_tokens, output_tokens, cached_input_tokens, cache_creation_input_tokens, " \
  "reasoning_tokens, cost_nano_usd, unpriced"

constexpr std::string_view kPut =
    "INSERT OR REPLACE INTO total (node_uid, " AURORA_TOTAL_KEYS ", " AURORA_TOTAL_SUMS
    ", revision) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13, ?14, ?15, ?16, ?17)";
constexpr std::string_view kAdd =
    "INSERT INTO total (node_uid, " AURORA_TOTAL_KEYS ", " AURORA_TOTAL_SUMS
    ", revision) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13, ?14, ?15, ?16, ?17) "
    "ON CONFLICT DO UPDATE SET requests = requests + ?9, input_tokens = input_tokens + ?10, "
    "output_tokens = output_tokens + ?11, cached_input_tokens = cached_input_tokens + ?12, "
    "cache_creation_input_tokens = cache_creation_input_tokens + ?13, reasoning_tokens = reasoning_tokens + ?14, "
    "cost_nano_usd = cost_nano_usd + ?15, unpriced = unpriced + ?16, revision = ?17";

// The last usage row of the next part to count: about a hundred thousand rows at once.
constexpr std::string_view kNextPart =
    "SELECT COALESCE((SELECT MAX(id) FROM (SELECT id FROM usage_row WHERE id > ?1 ORDER BY id LIMIT 100000)), "
    "(SELECT MAX(last_id) FROM (SELECT last_id FROM usage_batch WHERE last_id > ?1 ORDER BY last_id LIMIT 64)), 0)";
constexpr std::string_view kFirstId =
    "SELECT COALESCE((SELECT MIN(id) FROM usage_row), (SELECT first_id FROM usage_batch ORDER BY last_id LIMIT 1), 0)";
constexpr std::string_view kCount =
    "SELECT started_at_us / 3600000000, auth_key_id, user_path, endpoint, provider, model, "
    "status >= 400 OR outcome <> 'success', COUNT(*), SUM(input_tokens), SUM(output_tokens), SUM(cached_input_tokens), "
    "SUM(cache_creation_input_tokens), SUM(reasoning_tokens), SUM(cost_nano_usd), "
    "SUM(cost_source = 0 AND input_tokens + output_tokens > 0) FROM usage WHERE id > ?1 AND id <= ?2 "
    "GROUP BY 1, 2, 3, 4, 5, 6, 7";

int64_t MicrosOf(const google::protobuf::Timestamp& t) {
  return t.seconds() * 1'000'000 + t.nanos() / 1000;
}

// Returns "" for no group.
std::string_view GroupOf(std::string_view group_by) {
  static const std::map<std::string_view, std::string_view> kGroups = {
      {"model", "model"},
      {"provider", "provider"},
      {"auth_key", "auth_key_id"},
      {"user_path", "user_path"},
      {"hour", "strftime('%Y-%m-%dT%H:00:00Z', hour * 3600, 'unixepoch')"},
      {"day", "strftime('%Y-%m-%d', hour * 3600, 'unixepoch')"}};
  const auto found = kGroups.find(group_by);
  return found == kGroups.end() ? "" : found->second;
}

void ReadTotal(const sqlite::Statement& s, v1::UsageTotal* out) {
  out->set_hour(s.Int64(0));
  out->set_auth_key_id(std::string(s.Text(1)));
  out->set_user_path(std::string(s.Text(2)));
  out->set_endpoint(std::string(s.Text(3)));
  out->set_provider(std::string(s.Text(4)));
  out->set_model(std::string(s.Text(5)));
  out->set_failed(s.Int64(6) != 0);
  out->set_requests(s.Int64(7));
  out->set_input_tokens(s.Int64(8));
  out->set_output_tokens(s.Int64(9));
  out->set_cached_input_tokens(s.Int64(10));
  out->set_cache_creation_input_tokens(s.Int64(11));
  out->set_reasoning_tokens(s.Int64(12));
  out->set_cost_nano_usd(s.Int64(13));
  out->set_unpriced(s.Int64(14));
}

absl::Status PutTotal(sqlite::Statement& s, const std::string& uid, const v1::UsageTotal& t) {
  s.BindText(1, uid).Bind(2, t.hour()).BindText(3, t.auth_key_id()).BindText(4, t.user_path());
  s.BindText(5, t.endpoint()).BindText(6, t.provider()).BindText(7, t.model()).Bind(8, t.failed() ? 1 : 0);
  s.Bind(9, t.requests()).Bind(10, t.input_tokens()).Bind(11, t.output_tokens()).Bind(12, t.cached_input_tokens());
  s.Bind(13, t.cache_creation_input_tokens()).Bind(14, t.reasoning_tokens()).Bind(15, t.cost_nano_usd());
  return s.Bind(16, t.unpriced()).Bind(17, t.revision()).Run();
}

void ReadGroup(const sqlite::Statement& s, v1::UsageGroup* out) {
  out->set_group(std::string(s.Text(0)));
  out->set_requests(s.Int64(1));
  out->set_errors(s.Int64(2));
  out->set_input_tokens(s.Int64(3));
  out->set_output_tokens(s.Int64(4));
  out->set_cached_input_tokens(s.Int64(5));
  out->set_cache_creation_input_tokens(s.Int64(6));
  out->set_reasoning_tokens(s.Int64(7));
  out->set_total_tokens(out->input_tokens() + out->output_tokens());
  out->set_cost_nano_usd(s.Int64(8));
  out->set_unpriced(s.Int64(9));
}

}  // namespace

absl::StatusOr<std::unique_ptr<Totals>> Totals::Open(const std::string& path, Self self) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Database db, schema::OpenTotals(path));
  return std::unique_ptr<Totals>(new Totals(std::move(db), std::move(self)));
}

absl::Status Totals::PutNode(const v1::NodeTotals& node, int64_t heard_ms, int64_t last_id) {
  AURORA_ASSIGN_OR_RETURN(
      sqlite::Statement s,
      db_.Prepare(
          "INSERT INTO node (uid, node_id, revision, as_of_ms, heard_ms, last_id) VALUES (?1, ?2, ?3, ?4, ?5, ?6) "
          "ON CONFLICT (uid) DO UPDATE SET node_id = ?2, revision = MAX(revision, ?3), "
          "as_of_ms = MAX(as_of_ms, ?4), heard_ms = MAX(heard_ms, ?5), last_id = ?6"));
  s.BindText(1, node.node_uid()).BindText(2, node.node_id()).Bind(3, node.revision()).Bind(4, node.as_of_ms());
  return s.Bind(5, heard_ms).Bind(6, last_id).Run();
}

absl::Status Totals::PutOrigin(const std::string& uid, int64_t since_ms) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s, db_.Prepare("INSERT OR IGNORE INTO origin VALUES (?1, ?2)"));
  return since_ms == 0 ? absl::OkStatus() : s.BindText(1, uid).Bind(2, since_ms).Run();
}

absl::Status Totals::NoteOwnOrigin(sqlite::Database& traffic) {
  AURORA_ASSIGN_OR_RETURN(const int64_t first_id, traffic.QueryInt64(kFirstId));
  return PutOrigin(self_.uid, first_id / 1000);
}

// Nothing was served yet, as on a witness. A response must still begin with this node.
absl::Status Totals::PutIdleSelf(int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s, db_.Prepare("INSERT OR IGNORE INTO node VALUES (?1, ?2, 0, ?3, ?3, 0)"));
  return s.BindText(1, self_.uid).BindText(2, self_.node_id).Bind(3, now_ms).Run();
}

// A number that this file has not given out before, also if an earlier file was lost.
absl::StatusOr<int64_t> Totals::NextRevision(const std::string& uid, int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s, db_.Prepare("SELECT MAX(revision) FROM total WHERE node_uid = ?1"));
  AURORA_RETURN_IF_ERROR(s.BindText(1, uid).Step().status());
  return std::max(s.Int64(0) + 1, now_ms * 1000);
}

absl::Status Totals::CountInto(const std::string& uid, sqlite::Database& traffic, int64_t after, int64_t last,
                               int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement rows, traffic.Prepare(kCount));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement add, db_.Prepare(kAdd));
  AURORA_ASSIGN_OR_RETURN(int64_t revision, NextRevision(uid, now_ms));
  rows.Bind(1, after).Bind(2, last);
  v1::UsageTotal total;
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, rows.Step());
    if (!more) {
      return absl::OkStatus();
    }
    ReadTotal(rows, &total);
    total.set_revision(revision++);
    AURORA_RETURN_IF_ERROR(PutTotal(add, uid, total));
  }
}

absl::StatusOr<bool> Totals::Count(const std::string& traffic_path, int64_t now_ms) {
  absl::StatusOr<sqlite::Database> traffic = schema::OpenTrafficForRead(traffic_path);
  if (!traffic.ok()) {
    AURORA_RETURN_IF_ERROR(PutIdleSelf(now_ms));
    return true;
  }
  AURORA_ASSIGN_OR_RETURN(const int64_t version, traffic->QueryInt64("PRAGMA user_version"));
  if (version < schema::kTrafficVersion) {
    return true;  // the data plane is older, and will change the file when it is upgraded
  }
  v1::NodeTotals node;
  node.set_node_id(self_.node_id);
  int64_t after = 0;
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement found,
                          db_.Prepare("SELECT uid, last_id FROM node WHERE uid IN (?1, ?1 || ?2) ORDER BY uid DESC"));
  AURORA_ASSIGN_OR_RETURN(const bool known, found.BindText(1, self_.uid).BindText(2, kAnew).Step());
  node.set_node_uid(known ? std::string(found.Text(0)) : self_.uid);
  after = known ? found.Int64(1) : 0;
  found.Reset();
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement part, traffic->Prepare(kNextPart));
  AURORA_RETURN_IF_ERROR(part.Bind(1, after).Step().status());
  const int64_t last = part.Int64(0);
  part.Reset();
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(db_));
  if (last > 0) {
    AURORA_RETURN_IF_ERROR(after == 0 ? NoteOwnOrigin(*traffic) : absl::OkStatus());
    AURORA_RETURN_IF_ERROR(CountInto(node.node_uid(), *traffic, after, last, now_ms));
    node.set_as_of_ms(last / 1000);
    AURORA_RETURN_IF_ERROR(PutNode(node, now_ms, last));
    AURORA_RETURN_IF_ERROR(std::move(tx).Commit());
    return false;
  }
  if (node.node_uid() != self_.uid) {  // all is counted anew: the new sums take the place of the old ones
    AURORA_ASSIGN_OR_RETURN(sqlite::Statement drop, db_.Prepare("DELETE FROM total WHERE node_uid = ?1"));
    AURORA_RETURN_IF_ERROR(drop.BindText(1, self_.uid).Run());
    AURORA_ASSIGN_OR_RETURN(sqlite::Statement move, db_.Prepare("UPDATE total SET node_uid = ?1 WHERE node_uid = ?2"));
    AURORA_RETURN_IF_ERROR(move.BindText(1, self_.uid).BindText(2, node.node_uid()).Run());
    AURORA_ASSIGN_OR_RETURN(sqlite::Statement forget, db_.Prepare("DELETE FROM node WHERE uid = ?1"));
    AURORA_RETURN_IF_ERROR(forget.BindText(1, node.node_uid()).Run());
    node.set_node_uid(self_.uid);
  }
  node.set_as_of_ms(now_ms);
  AURORA_RETURN_IF_ERROR(PutNode(node, now_ms, after));
  AURORA_RETURN_IF_ERROR(std::move(tx).Commit());
  return true;
}

absl::Status Totals::CountAnew() {
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(db_));
  v1::NodeTotals node;
  node.set_node_uid(self_.uid + std::string(kAnew));
  node.set_node_id(self_.node_id);
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement drop, db_.Prepare("DELETE FROM total WHERE node_uid = ?1"));
  AURORA_RETURN_IF_ERROR(drop.BindText(1, node.node_uid()).Run());
  AURORA_RETURN_IF_ERROR(PutNode(node, 0, 0));
  return std::move(tx).Commit();
}

absl::StatusOr<v1::UsageTotalsRequest> Totals::Known() {
  v1::UsageTotalsRequest out;
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s, db_.Prepare("SELECT uid, revision FROM node"));
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, s.Step());
    if (!more) {
      return out;
    }
    v1::NodeTotals* const node = out.add_known();
    node->set_node_uid(std::string(s.Text(0)));
    node->set_revision(s.Int64(1));
  }
}

absl::StatusOr<v1::UsageTotalsResponse> Totals::Answer(const v1::UsageTotalsRequest& request, int64_t now_ms) {
  std::map<std::string_view, int64_t> known;
  for (const v1::NodeTotals& node : request.known()) {
    known[node.node_uid()] = node.revision();
  }
  v1::UsageTotalsResponse out;
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement nodes,
                          db_.Prepare("SELECT uid, node_id, as_of_ms, revision, since_ms FROM node "
                                      "LEFT JOIN origin USING (uid) WHERE uid = ?1 OR "
                                      "(heard_ms < ?2 AND uid NOT LIKE '%+') ORDER BY uid <> ?1, uid"));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement totals,
                          db_.Prepare("SELECT " AURORA_TOTAL_KEYS ", " AURORA_TOTAL_SUMS
                                      ", revision FROM total WHERE node_uid = ?1 AND revision > ?2 ORDER BY revision"));
  nodes.BindText(1, self_.uid).Bind(2, request.all() ? INT64_MAX : now_ms - kGoneAfterMs);
  size_t bytes = 0;
  while (bytes < kAnswerBytes) {
    AURORA_ASSIGN_OR_RETURN(const bool more, nodes.Step());
    if (!more) {
      break;
    }
    v1::NodeTotals node;
    node.set_node_uid(std::string(nodes.Text(0)));
    node.set_node_id(std::string(nodes.Text(1)));
    const auto before = known.find(node.node_uid());
    node.set_revision(before == known.end() ? 0 : before->second);
    if (node.node_uid() != self_.uid && node.revision() >= nodes.Int64(3)) {
      continue;
    }
    node.set_since_ms(nodes.Int64(4));
    const sqlite::ResetGuard reset(totals);
    totals.BindText(1, node.node_uid()).Bind(2, node.revision());
    bool all = false;
    while (bytes < kAnswerBytes && !all) {
      AURORA_ASSIGN_OR_RETURN(const bool another, totals.Step());
      all = !another;
      if (another) {
        v1::UsageTotal* const total = node.add_totals();
        ReadTotal(totals, total);
        total->set_revision(totals.Int64(15));
        node.set_revision(total->revision());
        bytes += total->ByteSizeLong() + 4;
      }
    }
    node.set_as_of_ms(all ? nodes.Int64(2) : 0);
    if (node.node_uid() == self_.uid || !node.totals().empty()) {
      *out.add_nodes() = std::move(node);
    }
  }
  return out;
}

absl::StatusOr<bool> Totals::Learn(const v1::UsageTotalsResponse& answer, int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Transaction tx, sqlite::Transaction::Begin(db_));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement put, db_.Prepare(kPut));
  bool all = true;
  for (int i = 0; i < answer.nodes_size(); ++i) {
    const v1::NodeTotals& node = answer.nodes(i);
    if (node.node_uid().empty() || node.node_uid() == self_.uid) {
      continue;
    }
    for (const v1::UsageTotal& total : node.totals()) {
      AURORA_RETURN_IF_ERROR(PutTotal(put, node.node_uid(), total));
    }
    AURORA_RETURN_IF_ERROR(PutOrigin(node.node_uid(), node.since_ms()));
    // The first node is the one that answers; it passes on the others.
    AURORA_RETURN_IF_ERROR(PutNode(node, i == 0 ? now_ms : node.as_of_ms(), 0));
    all = all && node.as_of_ms() > 0;
  }
  AURORA_RETURN_IF_ERROR(std::move(tx).Commit());
  return all;
}

absl::Status Totals::Prune(int64_t before_ms) {
  AURORA_ASSIGN_OR_RETURN(const std::vector<Node> nodes, Nodes());
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement most, db_.Prepare("SELECT hour FROM total WHERE node_uid = ?1 "
                                                              "ORDER BY hour DESC LIMIT 1 OFFSET ?2"));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement drop, db_.Prepare("DELETE FROM total WHERE node_uid = ?1 AND hour <= ?2"));
  for (const Node& node : nodes) {
    most.BindText(1, node.uid).Bind(2, kTotalsPerNode);
    AURORA_ASSIGN_OR_RETURN(const bool many, most.Step());
    const int64_t hour = std::max(before_ms / kHourMs - 1, many ? most.Int64(0) : 0);
    most.Reset();
    AURORA_RETURN_IF_ERROR(drop.BindText(1, node.uid).Bind(2, hour).Run());
  }
  return db_.Execute("DELETE FROM node WHERE uid NOT IN (SELECT node_uid FROM total) AND heard_ms < " +
                     std::to_string(before_ms) + "; DELETE FROM origin WHERE uid NOT IN (SELECT uid FROM node)");
}

// By node id, and among those of one id the one that was heard last comes first.
absl::StatusOr<std::vector<Totals::Node>> Totals::Nodes() {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                          db_.Prepare("SELECT uid, node_id, as_of_ms, COALESCE((SELECT MIN(hour) FROM total WHERE "
                                      "node_uid = uid), 0x7fffffff), since_ms FROM node LEFT JOIN origin USING (uid) "
                                      "WHERE uid NOT LIKE '%+' "
                                      "ORDER BY node_id, heard_ms DESC"));
  std::vector<Node> nodes;
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, s.Step());
    if (!more) {
      return nodes;
    }
    nodes.push_back({std::string(s.Text(0)), std::string(s.Text(1)), s.Int64(2), s.Int64(3), s.Int64(4)});
  }
}

absl::Status Totals::Add(const Node& node, int64_t before_hour, const v1::GetUsageSummaryRequest& request,
                         v1::GetUsageSummaryResponse* all) {
  const auto sums = [&](const std::string& column, const std::string& group) -> absl::StatusOr<sqlite::Statement> {
    AURORA_ASSIGN_OR_RETURN(
        sqlite::Statement s,
        db_.Prepare(
            "SELECT " + column +
            ", COALESCE(SUM(requests), 0), COALESCE(SUM(requests * failed), 0), COALESCE(SUM(input_tokens), 0), "
            "COALESCE(SUM(output_tokens), 0), COALESCE(SUM(cached_input_tokens), 0), "
            "COALESCE(SUM(cache_creation_input_tokens), 0), COALESCE(SUM(reasoning_tokens), 0), "
            "COALESCE(SUM(cost_nano_usd), 0), COALESCE(SUM(unpriced), 0) FROM total WHERE node_uid = ?1 "
            "AND hour >= ?2 AND hour < ?3 AND (?4 = '' OR auth_key_id = ?4) AND (?5 = '' OR user_path = ?5 OR "
            "substr(user_path, 1, length(?5) + 1) = ?5 || '/') AND (?6 = '' OR provider = ?6) AND "
            "(?7 = '' OR model = ?7 OR provider || '/' || model = ?7) AND failed >= ?8" +
            group));
    const v1::UsageFilter& filter = request.filter();
    const int64_t until = (MicrosOf(request.until()) + kHourUs - 1) / kHourUs;
    s.BindText(1, node.uid).Bind(2, MicrosOf(request.since()) / kHourUs).Bind(3, std::min(until, before_hour));
    s.BindText(4, filter.auth_key_id()).BindText(5, filter.user_path() == "/" ? "" : filter.user_path());
    s.BindText(6, filter.provider()).BindText(7, filter.model()).Bind(8, filter.errors() ? 1 : 0);
    return s;
  };
  v1::GetUsageSummaryResponse part;
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement total, sums("''", ""));
  AURORA_RETURN_IF_ERROR(total.Step().status());
  ReadGroup(total, part.mutable_total());
  if (const std::string_view column = GroupOf(request.group_by()); !column.empty()) {
    AURORA_ASSIGN_OR_RETURN(sqlite::Statement groups, sums(std::string(column), " GROUP BY 1"));
    while (true) {
      AURORA_ASSIGN_OR_RETURN(const bool more, groups.Step());
      if (!more) {
        break;
      }
      ReadGroup(groups, part.add_groups());
    }
  }
  Merge(part, all);
  return absl::OkStatus();
}

// `lives`: the uids of one node id, the newest first. Adds all but the newest. A node that came back with an empty disk
// has served other requests than before. If it has kept its usage log, the new uid has counted the same ones again, and
// the old one adds only the hours before that log begins.
absl::Status Totals::AddEarlier(std::span<const Node> lives, const v1::GetUsageSummaryRequest& request,
                                v1::GetUsageSummaryResponse* all) {
  for (size_t old = 1; old < lives.size(); ++old) {
    int64_t before_hour = kNoHour;
    for (const Node& newer : lives.first(old)) {
      before_hour = newer.since_ms >= lives[old].as_of_ms ? before_hour : std::min(before_hour, newer.first_hour);
    }
    AURORA_RETURN_IF_ERROR(Add(lives[old], before_hour, request, all));
  }
  return absl::OkStatus();
}

absl::Status Totals::AddMissing(const v1::GetUsageSummaryRequest& request, v1::GetUsageSummaryResponse* all) {
  std::map<std::string, v1::NodePart*> parts;
  for (v1::NodePart& part : *all->mutable_nodes()) {
    parts.emplace(part.node_id(), &part);
  }
  std::vector<v1::NodePart> gone;
  AURORA_ASSIGN_OR_RETURN(const std::vector<Node> nodes, Nodes());
  for (auto next = nodes.begin(); next != nodes.end();) {
    const auto first = next;
    const Node& node = *first;
    next = std::find_if(first, nodes.end(), [&](const Node& other) { return other.node_id != node.node_id; });
    if (!request.node_id().empty() && request.node_id() != node.node_id) {
      continue;
    }
    AURORA_RETURN_IF_ERROR(AddEarlier({first, next}, request, all));
    const auto part = parts.find(node.node_id);
    const bool member = part != parts.end();
    const bool idle = next - first == 1 && node.first_hour == kNoHour;
    if (member ? part->second->trouble().empty() && !part->second->has_as_of() : idle) {
      continue;
    }
    AURORA_RETURN_IF_ERROR(Add(node, kNoHour, request, all));
    v1::NodePart* const told = member ? part->second : &gone.emplace_back();
    told->set_node_id(node.node_id);
    told->set_silent(member ? told->trouble() : "it is no longer a member");
    told->clear_trouble();
    told->clear_error();
    told->mutable_as_of()->set_seconds(node.as_of_ms / 1000);
  }
  for (v1::NodePart& part : gone) {
    *all->add_nodes() = std::move(part);
  }
  return absl::OkStatus();
}

}  // namespace aurora::traffic
