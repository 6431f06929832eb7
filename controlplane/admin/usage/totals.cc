#include "controlplane/admin/usage/totals.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "shared/base/status.h"
#include "shared/schema/totals_db.h"
#include "shared/schema/traffic_db.h"

namespace aurora::traffic {
namespace {

// The hour of a sum is that of the start of its requests, and the id of a row is its end.
constexpr int64_t kUsualRequestUs = 600 * kSecondUs;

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
constexpr std::string_view kCount =
    "SELECT started_at_us / 3600000000, auth_key_id, user_path, endpoint, provider, model, "
    "status >= 400 OR outcome <> 'success', COUNT(*), SUM(input_tokens), SUM(output_tokens), SUM(cached_input_tokens), "
    "SUM(cache_creation_input_tokens), SUM(reasoning_tokens), SUM(cost_nano_usd), "
    "SUM(cost_source = 0 AND input_tokens + output_tokens > 0) FROM usage WHERE id > ?1 AND id <= ?2 "
    "GROUP BY 1, 2, 3, 4, 5, 6, 7";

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

// The row: AURORA_TOTAL_KEYS, AURORA_TOTAL_SUMS.
void VisitTotal(const sqlite::Statement& s, absl::FunctionRef<void(const sums::Cell&, const sums::Sums&)> visit) {
  const sums::Cell cell{
      s.Int64(0) * sums::kHourS, {s.Text(1), s.Text(2), s.Text(3), s.Text(4), s.Text(5), ""}, s.Int64(6) != 0};
  sums::Sums sums;
  int column = 7;
  for (const sums::Number number :
       {sums::kRequests, sums::kInputTokens, sums::kOutputTokens, sums::kCachedInputTokens,
        sums::kCacheCreationInputTokens, sums::kReasoningTokens, sums::kCostNanoUsd, sums::kUnpriced}) {
    sums.numbers[number] = s.Int64(column++);
  }
  sums.numbers[sums::kErrors] = cell.failed ? sums[sums::kRequests] : 0;
  sums.last_start_s = cell.time_s;
  visit(cell, sums);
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
                          db_.Prepare("SELECT uid, node_id, as_of_ms, revision FROM node WHERE uid = ?1 OR "
                                      "(heard_ms < ?2 AND uid NOT LIKE '%+') ORDER BY uid <> ?1, uid"));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement totals,
                          db_.Prepare("SELECT " AURORA_TOTAL_KEYS ", " AURORA_TOTAL_SUMS
                                      ", revision FROM total WHERE node_uid = ?1 AND revision > ?2 ORDER BY revision"));
  nodes.BindText(1, self_.uid).Bind(2, now_ms - kGoneAfterMs);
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
    // The first node is the one that answers; it passes on the others.
    AURORA_RETURN_IF_ERROR(PutNode(node, i == 0 ? now_ms : node.as_of_ms(), 0));
    all = all && node.as_of_ms() > 0;
  }
  AURORA_RETURN_IF_ERROR(std::move(tx).Commit());
  return all;
}

absl::Status Totals::Prune(int64_t before_ms) {
  AURORA_ASSIGN_OR_RETURN(
      sqlite::Statement drop,
      db_.Prepare("DELETE FROM total WHERE node_uid = ?1 AND hour <= MAX(?2, COALESCE((SELECT hour FROM total WHERE "
                  "node_uid = ?1 ORDER BY hour DESC LIMIT 1 OFFSET ?3), 0))"));
  AURORA_ASSIGN_OR_RETURN(std::vector<Life> lives, Lives());
  lives.emplace_back().uid = self_.uid;
  for (const Life& life : lives) {
    AURORA_RETURN_IF_ERROR(drop.BindText(1, life.uid).Bind(2, before_ms / kHourMs - 1).Bind(3, kTotalsPerNode).Run());
  }
  return db_.Execute("DELETE FROM node WHERE uid NOT IN (SELECT node_uid FROM total) AND heard_ms < " +
                     std::to_string(before_ms));
}

absl::StatusOr<std::vector<Totals::Life>> Totals::Lives() {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement s,
                          db_.Prepare("SELECT uid, node_id, as_of_ms, heard_ms, COALESCE((SELECT MIN(hour) FROM total "
                                      "WHERE node_uid = uid), 0x7fffffff) FROM node WHERE uid NOT LIKE '%+' AND "
                                      "uid <> ?1 ORDER BY node_id, heard_ms DESC"));
  s.BindText(1, self_.uid);
  std::vector<Life> lives;
  int64_t first_hour = 0;  // of the life before
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const bool more, s.Step());
    if (!more) {
      return lives;
    }
    Life life{std::string(s.Text(0)), std::string(s.Text(1)), s.Int64(2), s.Int64(3)};
    if (!lives.empty() && lives.back().node_id == life.node_id) {
      life.end_hour = std::min(lives.back().end_hour, first_hour);
      life.newest = false;
    }
    first_hour = s.Int64(4);
    lives.push_back(std::move(life));
  }
}

absl::Status Totals::ForEach(const Life& life, sums::TimeRange range, const sums::Intervals& counted,
                             absl::FunctionRef<void(const sums::Cell&, const sums::Sums&)> visit) {
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement next,
                          db_.Prepare("SELECT hour FROM total WHERE node_uid = ?1 AND hour >= ?2 AND hour < ?3 "
                                      "ORDER BY hour LIMIT 1"));
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement rows, db_.Prepare("SELECT " AURORA_TOTAL_KEYS ", " AURORA_TOTAL_SUMS
                                                              " FROM total WHERE node_uid = ?1 AND hour = ?2"));
  const int64_t end_hour = std::min(life.end_hour, (range.until_s + sums::kHourS - 1) / sums::kHourS);
  // as_of_ms is 0 until the node has sent all its sums once.
  const int64_t as_of_us = life.as_of_ms > 0 ? life.as_of_ms * 1000 + 999 : INT64_MAX;
  for (int64_t hour = range.since_s / sums::kHourS;; ++hour) {
    next.Reset();
    AURORA_ASSIGN_OR_RETURN(const bool found, next.BindText(1, life.uid).Bind(2, hour).Bind(3, end_hour).Step());
    if (!found) {
      return absl::OkStatus();
    }
    hour = next.Int64(0);
    if (counted.Overlaps({hour * kHourUs - 1, std::min((hour + 1) * kHourUs + kUsualRequestUs, as_of_us)})) {
      continue;
    }
    absl::StatusOr<bool> row = rows.BindText(1, life.uid).Bind(2, hour).Step();
    for (; row.value_or(false); row = rows.Step()) {
      VisitTotal(rows, visit);
    }
    AURORA_RETURN_IF_ERROR(row.status());
  }
}

absl::Status Totals::MoveLife(const Life& life, const sums::Intervals& counted, Blocks& blocks, int64_t now_ms) {
  std::map<int64_t, std::pair<Coverage, sums::Cells>> days;
  AURORA_RETURN_IF_ERROR(ForEach(life, {}, counted, [&](const sums::Cell& cell, const sums::Sums& sums) {
    auto& [coverage, cells] = days[cell.time_s / sums::kDayS];
    const int64_t start_us = cell.time_s * kSecondUs;
    const int64_t last_us = std::clamp(life.as_of_ms * 1000 + 999, start_us, start_us + kHourUs - 1);
    coverage[life.node_id].Add({start_us - 1, last_us});
    cells.Add(cell, sums);
  }));
  for (const auto& [day, found] : days) {
    v1::UsageBlockHeader header;
    SetSpans(found.first, &header);
    header.set_requests(found.second.Total(sums::kRequests));
    header.set_folded(true);
    AURORA_RETURN_IF_ERROR(blocks.Add(header, found.second.Encode(), true, now_ms));
  }
  return absl::OkStatus();
}

absl::Status Totals::MoveInto(Blocks& blocks, int64_t now_ms) {
  AURORA_ASSIGN_OR_RETURN(std::vector<Life> lives, Lives());
  std::erase_if(lives, [&](const Life& life) { return life.heard_ms > now_ms - kFoldAfterMs; });
  if (lives.empty()) {
    return absl::OkStatus();
  }
  NodeIds nodes;
  for (const Life& life : lives) {
    nodes.insert(life.node_id);
  }
  AURORA_ASSIGN_OR_RETURN(const std::vector<Block> held, FindWithSpansOf(blocks.db(), 0, &nodes));
  Coverage counted;
  for (const Block& block : held) {
    AddSpans(block.header, &counted);
  }
  // The row of the node stays, so that other nodes do not send its sums again.
  AURORA_ASSIGN_OR_RETURN(sqlite::Statement drop, db_.Prepare("DELETE FROM total WHERE node_uid = ?1"));
  for (const Life& life : lives) {
    AURORA_RETURN_IF_ERROR(MoveLife(life, counted[life.node_id], blocks, now_ms));
    AURORA_RETURN_IF_ERROR(drop.BindText(1, life.uid).Run());
  }
  return absl::OkStatus();
}

}  // namespace aurora::traffic
