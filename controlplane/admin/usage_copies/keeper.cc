#include "controlplane/admin/usage_copies/keeper.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <optional>
#include <utility>

#include "controlplane/admin/usage/feed.h"
#include "controlplane/admin/usage/gone_rows.h"
#include "controlplane/admin/usage/hourly_totals.h"
#include "controlplane/admin/usage/summary.h"
#include "controlplane/admin/usage/turns.h"
#include "controlplane/admin/usage/weeks.h"
#include "controlplane/service/on_worker.h"
#include "shared/base/status.h"
#include "shared/log/log.h"

namespace aurora::admin {
namespace {

// All hubs ask, so what was counted this recently is not counted again for each.
constexpr int64_t kCountFreshMs = 700;
// A shorter failure, such as a lock, is not worth an alert.
constexpr int64_t kFailsForMs = 3'000;
// Smaller reports are cheap enough to compute each time.
constexpr size_t kReusedFromGroups = 2000;
constexpr int64_t kReusedForMs = 15'000;
constexpr size_t kReusedMax = 4;
constexpr int64_t kNextRepricingPageWithinMs = 5000;
// Upkeep runs hourly, so a node that was off for a month deletes its backlog within a week.
constexpr int64_t kRetentionStepMs = 6 * traffic::kHourMs;

// The pages of a report, in any order and with any search, have the same key.
std::string ReportKey(v1::GetUsageSummaryRequest request, bool latencies) {
  request.clear_page_size();
  request.clear_page_token();
  request.clear_search();
  request.clear_sort();
  return (latencies ? "+" : "-") + request.SerializeAsString();
}

// The sessions of a month take much memory, and most clients read only their first page.
bool IsWorthKeeping(const v1::GetUsageSummaryRequest& request, const UsageKeeper::ReportOptions& options) {
  const absl::StatusOr<sums::Grouping> grouping = sums::Grouping::Parse(request.group_by(), "");
  return options.omitted.empty() && grouping.ok() && (options.reuse || !grouping->by_session());
}

}  // namespace

struct UsageKeeper::Files {
  Files(traffic::Blocks opened, const std::string& node_id) : blocks(std::move(opened)), feed(blocks, node_id) {}

  traffic::Blocks blocks;
  traffic::Feed feed;
  std::optional<traffic::OwnSums> own;
};

struct UsageKeeper::State {
  std::unique_ptr<Files> files;
  traffic::NodeIds members;
  traffic::NodeIds left;  // the members that have shut down
  int64_t counted_ms = 0;
  int64_t rewound_ms = 0;
  std::optional<int64_t> repricing_page_ms;  // absent unless another page is expected
  int64_t failing_since_ms = 0;              // 0: the last count has succeeded
  bool catching_up = false;                  // another Count is queued
  std::string warned;                        // the last error in the log

  struct Reused {
    int64_t at_ms = 0;
    SharedReport report;
  };
  std::map<std::string, Reused> reused;  // by ReportKey

  void ForgetOldReports(int64_t now_ms) {
    std::erase_if(reused, [now_ms](const auto& one) { return std::abs(now_ms - one.second.at_ms) >= kReusedForMs; });
  }
  void Remember(const std::string& key, const SharedReport& report, int64_t now_ms) {
    reused.erase(key);
    if (report->groups.size() < kReusedFromGroups) {
      return;
    }
    if (reused.size() == kReusedMax) {
      reused.erase(std::ranges::min_element(reused, {}, [](const auto& one) { return one.second.at_ms; }));
    }
    reused[key] = {now_ms, report};
  }
  void Warn(const absl::Status& status) {
    if (std::exchange(warned, status.ToString()) != status.ToString() && !status.ok()) {
      log::Warn("usage totals cannot be updated", {{"error", status}});
    }
  }
};

UsageKeeper::UsageKeeper(const service::Deps& deps, service::Executor& worker)
    : Fetcher(deps, worker, peers::kUsageBlocks), queries_(worker), state_(std::make_unique<State>()) {}
UsageKeeper::~UsageKeeper() = default;

absl::StatusOr<UsageKeeper::Files*> UsageKeeper::Opened() {
  std::unique_ptr<Files>& files = state_->files;
  if (files != nullptr && !files->blocks.db().CheckInPlace().ok()) {
    files->blocks.db().SetCheckpointOnClose(false);
    files = nullptr;
    log::Warn("usage_sums.db was deleted or replaced; it is rebuilt from the usage log and from other hubs", {});
    if (state_->members.size() <= 1) {
      const std::lock_guard lock(mutex_);
      lost_ms_ = deps().unix_ms();
    }
  }
  if (files == nullptr) {
    if (deps().sums_path.empty()) {
      return Unavailable("usage totals are not stored here");
    }
    const std::string& node_id = deps().config->cluster.node_id;
    AURORA_ASSIGN_OR_RETURN(traffic::Blocks blocks, traffic::Blocks::Open(deps().sums_path));
    AURORA_RETURN_IF_ERROR(blocks.AdvanceRetention(deps().unix_ms(), /*step_ms=*/0).status());
    auto opened = std::make_unique<Files>(std::move(blocks), node_id);
    AURORA_ASSIGN_OR_RETURN(
        opened->own, traffic::OwnSums::Open(opened->blocks, node_id, deps().cluster != nullptr, deps().traffic_path));
    files = std::move(opened);
  }
  return files.get();
}

absl::StatusOr<traffic::Blocks*> UsageKeeper::OpenBlocks() {
  AURORA_ASSIGN_OR_RETURN(Files* const files, Opened());
  return &files->blocks;
}

absl::Status UsageKeeper::ImportHourlyTotals(int64_t heard_before_ms) {
  const std::string uid = deps().store->origin().node_uid;
  if (state_->files == nullptr || uid.empty()) {
    return absl::OkStatus();
  }
  traffic::HourlyTotalsImport import = {deps().totals_path, uid, state_->members, heard_before_ms};
  std::erase_if(import.members, [this](const std::string& id) { return state_->left.contains(id); });
  import.members.insert(deps().config->cluster.node_id);
  return traffic::ImportHourlyTotals(import, state_->files->blocks, deps().unix_ms());
}

void UsageKeeper::WithMembers(std::function<void()> then) {
  if (deps().cluster == nullptr) {
    Background(std::move(then));
    return;
  }
  deps().cluster->Nodes([this, then = std::move(then)](const absl::StatusOr<v1::ListNodesResponse>& nodes) {
    if (!nodes.ok()) {
      return;
    }
    traffic::NodeIds members;
    traffic::NodeIds left;
    for (const v1::ClusterNode& node : nodes->nodes()) {
      members.insert(node.node_id());
      if (node.status() == "left") {
        left.insert(node.node_id());
      }
    }
    Background([this, members = std::move(members), left = std::move(left), then] {
      state_->members = members;
      state_->left = left;
      if (state_->files != nullptr) {
        state_->files->feed.KeepOnly(members);
      }
      then();
    });
  });
}

void UsageKeeper::Tick(int64_t now_ms) {
  chunks_.ForgetOld(now_ms);
  if (deps().sums_path.empty()) {
    return;
  }
  if (count_.TakeTurn(now_ms)) {
    WithMembers([this] {
      Count();
      ImportHourlyTotals(/*heard_before_ms=*/0).IgnoreError();  // Upkeep repeats it, and reports an error.
      RollUp();
    });
  }
  if (upkeep_.TakeTurn(now_ms)) {
    WithMembers([this] { Upkeep(); });
  }
  if (poll_.TakeTurn(now_ms)) {
    Poll();
  }
}

// A long backlog is counted in steps, between which queries have their turn.
void UsageKeeper::Count() {
  state_->counted_ms = deps().unix_ms();
  state_->ForgetOldReports(state_->counted_ms);
  const std::optional<int64_t> page_ms = state_->repricing_page_ms;
  if (page_ms.has_value() && std::abs(state_->counted_ms - *page_ms) < kNextRepricingPageWithinMs) {
    return;
  }

  const absl::StatusOr<Files*> files = Opened();
  const absl::StatusOr<bool> all = files.ok() ? (*files)->own->Count(deps().unix_ms()) : files.status();
  NoteCounted(all.status());
  if (!all.value_or(true) && !state_->catching_up) {
    service::Executor::Task next = [this](bool run) {
      state_->catching_up = false;
      if (run) {
        Count();
      }
    };
    state_->catching_up = queries_.Post(next);
  }
}

void UsageKeeper::NoteCounted(const absl::Status& status) {
  state_->Warn(status);
  const int64_t now_ms = deps().unix_ms();
  int64_t& since_ms = state_->failing_since_ms;
  if (status.ok() || since_ms == 0) {
    since_ms = status.ok() ? 0 : now_ms;
  }
  const std::lock_guard lock(mutex_);
  error_ = since_ms != 0 && now_ms - since_ms >= kFailsForMs ? Std(status.message()) : "";
}

UsageFileState UsageKeeper::FileState() const {
  const std::lock_guard lock(mutex_);
  return {error_, lost_ms_ != 0 && deps().unix_ms() - lost_ms_ < traffic::kHourMs};
}

// One week at a time, so that queries have their turn.
void UsageKeeper::RollUp() {
  if (state_->files == nullptr) {
    return;
  }
  const absl::StatusOr<bool> all = traffic::UpdateWeeks(state_->files->blocks.db(), deps().unix_ms());
  if (!all.ok()) {
    state_->Warn(all.status());
  } else if (!*all) {
    Background([this] { RollUp(); });
  }
}

void UsageKeeper::Upkeep() {
  state_->Warn([this]() -> absl::Status {
    const int64_t now_ms = deps().unix_ms();
    const config::Storage& storage = deps().config->storage;
    AURORA_ASSIGN_OR_RETURN(Files* const files, Opened());
    AURORA_ASSIGN_OR_RETURN(const int64_t aged_ms, files->blocks.AdvanceRetention(now_ms, kRetentionStepMs));
    const int64_t log_since_ms = aged_ms - storage.traffic_max_age.millis();
    AURORA_RETURN_IF_ERROR(files->blocks.Prune(std::min(log_since_ms, aged_ms - storage.usage_sums_max_age.millis()),
                                               log_since_ms - 2 * traffic::kDayMs));
    AURORA_RETURN_IF_ERROR(ImportHourlyTotals(now_ms - traffic::kFoldAfterMs));
    if (std::abs(now_ms - state_->rewound_ms) >= traffic::kDayMs) {
      state_->rewound_ms = now_ms;
      files->feed.Rewind();
    }
    state_->members.insert(deps().config->cluster.node_id);
    AURORA_ASSIGN_OR_RETURN(const bool all, files->blocks.Fold(state_->members, now_ms));
    if (!all) {
      Background([this] { Upkeep(); });
    }
    return absl::OkStatus();
  }());
}

void UsageKeeper::Repriced(int64_t since_us) {
  if (const absl::StatusOr<Files*> files = Opened(); files.ok()) {
    state_->Warn((*files)->own->Repriced(since_us, deps().unix_ms()));
  }
  if (deps().former_logs != nullptr) {
    deps().former_logs->OnOwnLogChanged();
  }
}

void UsageKeeper::NoteRepricingPage(bool is_last) {
  state_->repricing_page_ms = is_last ? std::nullopt : std::optional(deps().unix_ms());
}

absl::StatusOr<std::string> UsageKeeper::Request(bool all) {
  AURORA_ASSIGN_OR_RETURN(Files* const files, Opened());
  AURORA_ASSIGN_OR_RETURN(const v1::UsageBlocksRequest request, files->feed.Request(all, deps().unix_ms()));
  return request.SerializeAsString();
}

absl::StatusOr<bool> UsageKeeper::Store(const std::string& response) {
  v1::UsageBlocksResponse parsed;
  if (!parsed.ParseFromString(response)) {
    return InvalidArgument("the response cannot be read");
  }
  AURORA_ASSIGN_OR_RETURN(Files* const files, Opened());
  state_->members.insert(parsed.node_id());
  absl::StatusOr<bool> all = files->feed.Learn(parsed, deps().unix_ms());
  if (files->feed.TakeReturned()) {
    deps().store->SetMeta(std::string(kMetaUsageReturned), std::to_string(deps().unix_ms()));
  }
  return all;
}

absl::StatusOr<v1::UsageBlocksResponse> UsageKeeper::RespondWithBlocks(const v1::UsageBlocksRequest& request) {
  if (const absl::StatusOr<Files*> files = Opened(); files.ok()) {  // otherwise Count reports the error
    traffic::OwnSums& own = *(*files)->own;
    AURORA_RETURN_IF_ERROR(own.RaiseFloor(traffic::Feed::CursorOf(request, own.state().node_id).folded_id()));
  }
  if (request.all()) {
    state_->repricing_page_ms.reset();  // A handover cannot wait for the next page.
  }
  if (request.all() || std::abs(deps().unix_ms() - state_->counted_ms) >= kCountFreshMs) {
    Count();
  }
  AURORA_ASSIGN_OR_RETURN(Files* const files, Opened());
  AURORA_ASSIGN_OR_RETURN(v1::UsageBlocksResponse response, files->feed.Respond(request, deps().unix_ms()));
  response.set_more(response.more() || (request.all() && state_->catching_up));
  return response;
}

absl::StatusOr<std::string> UsageKeeper::RespondWithSummary(const std::string& question) {
  const absl::StatusOr<Files*> files = Opened();
  return traffic::AnswerSummary(deps().traffic_path,
                                files.ok() ? (*files)->own->state() : traffic::OwnState{deps().config->cluster.node_id},
                                question);
}

absl::StatusOr<std::string> UsageKeeper::RespondToPeerWithSummary(const std::string& question) {
  AURORA_ASSIGN_OR_RETURN(std::string response, RespondWithSummary(question));
  return chunks_.Offer(std::move(response), deps().unix_ms());
}

absl::StatusOr<std::string> UsageKeeper::RespondWithTurns(const v1::TurnsRequest& request) {
  AURORA_ASSIGN_OR_RETURN(const v1::ConversationTurns turns, traffic::ReadOwnTurns(deps().traffic_path, request));
  return chunks_.Offer(turns.SerializeAsString(), deps().unix_ms());
}

void UsageKeeper::AskForTurns(const v1::TurnsRequest& request, std::function<void(peers::Responses)> done) {
  if (deps().cluster == nullptr) {
    done({});
    return;
  }
  deps().cluster->CallNodes("", peers::kConversationTurns, request,
                            [this, done = std::move(done)](peers::Responses answers) {
                              FetchChunks(*deps().cluster, std::move(answers), done);
                            });
}

void UsageKeeper::NoteGoneRows(sums::Interval ids, const std::string& node_id, const traffic::ArchivedNodes& archived,
                               std::vector<v1::NodePart>* nodes) {
  // No node would still have older rows.
  ids.after = std::max(ids.after, deps().unix_ms() * 1000 - deps().config->storage.traffic_max_age.micros());
  if (const absl::StatusOr<Files*> files = Opened(); files.ok()) {  // otherwise Count reports the error
    traffic::NoteGoneRows((*files)->blocks.db(), ids, node_id.empty(), nodes, archived).IgnoreError();
  }
}

void UsageKeeper::Start(peers::Dispatcher& calls) {
  const auto on_worker = [this](auto respond) {
    return [this, respond](const auto& request, const auto& reply) {
      OnWorker(queries_, reply, [this, respond, request] { return (this->*respond)(request); });
    };
  };

  calls.Handle(peers::kGetUsageSummary, on_worker(&UsageKeeper::RespondToPeerWithSummary));
  calls.Handle(peers::kConversationTurns, on_worker(&UsageKeeper::RespondWithTurns));
  calls.Handle(peers::kUsageBlocks, on_worker(&UsageKeeper::RespondWithBlocks));
  calls.Handle(peers::kResponseChunk,
               [this](const auto& wanted, const auto& reply) { reply(chunks_.Respond(wanted)); });
}

absl::Status UsageKeeper::AddResponses(traffic::Summary& summary, const std::string& node_id,
                                       peers::Responses answers) {
  const std::string& self = deps().config->cluster.node_id;
  if (node_id.empty() || node_id == self) {
    AURORA_ASSIGN_OR_RETURN(std::string own, RespondWithSummary(summary.question()));
    answers.emplace(answers.begin(), self, std::move(own));
  }
  for (const auto& [id, answer] : answers) {
    summary.AddResponse(id, answer);
  }
  return absl::OkStatus();
}

void UsageKeeper::FinishWithFormerRows(const std::shared_ptr<traffic::Summary>& summary, const std::string& node_id,
                                       const Reply<traffic::Report>& reply) {
  const auto finish = [this, summary, node_id, reply](const traffic::ArchivedNodes& archived) {
    OnWorker(queries_, reply, [this, summary, node_id, archived] { return Finish(*summary, node_id, archived); });
  };
  traffic::ReadFormerLogs(
      deps().former_logs, summary->ScopeOfFormerRows(), traffic::kSearchWithin,
      [summary](traffic::FormerLog& log) { return summary->AddFormerRows(log); }, finish);
}

absl::StatusOr<traffic::Report> UsageKeeper::Finish(traffic::Summary& summary, const std::string& node_id,
                                                    const traffic::ArchivedNodes& archived) {
  AURORA_ASSIGN_OR_RETURN(traffic::Report report, summary.Finish([this](const std::string& id) {
    return state_->files == nullptr ? 0 : state_->files->feed.CaughtUpMs(id);
  }));
  if (report.nodes.empty() && !archived.last_ids.contains(node_id)) {
    return NotFound("node_id: \"" + node_id.substr(0, 100) + "\" is not a member");
  }
  if (summary.needs_log()) {
    NoteGoneRows({traffic::MicrosOf(report.since) - 1, traffic::MicrosOf(report.until)}, node_id, archived,
                 &report.nodes);
  }
  return report;
}

void UsageKeeper::Compute(v1::GetUsageSummaryRequest request, const ReportOptions& options,
                          Reply<traffic::Report> reply) {
  const int64_t now_ms = deps().unix_ms();
  const int64_t hours_since_ms = now_ms - deps().config->storage.traffic_max_age.millis() - traffic::kDayMs;
  if (const absl::Status status = traffic::SetRange(now_ms, hours_since_ms, &request); !status.ok()) {
    reply(status);
    return;
  }
  using Begun = std::shared_ptr<traffic::Summary>;
  const auto finish = [this, reply, node_id = request.node_id()](const Begun& summary, peers::Responses answers) {
    const auto on_added = [this, summary, node_id, reply](const absl::StatusOr<bool>& added) {
      if (!added.ok()) {
        reply(added.status());
      } else if (summary->needs_log() && deps().former_logs != nullptr) {
        FinishWithFormerRows(summary, node_id, reply);
      } else {
        reply(Finish(*summary, node_id, {}));
      }
    };
    OnWorker<bool>(queries_, on_added,
                   [this, summary, node_id, answers = std::move(answers)]() mutable -> absl::StatusOr<bool> {
                     AURORA_RETURN_IF_ERROR(AddResponses(*summary, node_id, std::move(answers)));
                     return true;
                   });
  };
  const bool alone = deps().cluster == nullptr || request.node_id() == deps().config->cluster.node_id;
  Reply<Begun> ask = [this, reply, finish, alone, node_id = request.node_id()](absl::StatusOr<Begun> summary) {
    if (!summary.ok()) {
      reply(summary.status());
    } else if (alone) {
      finish(*summary, {});
    } else {
      deps().cluster->CallNodes(node_id, peers::kGetUsageSummary, (*summary)->question(),
                                [this, finish, begun = *summary](peers::Responses answers) {
                                  FetchChunks(*deps().cluster, std::move(answers), std::bind_front(finish, begun));
                                });
    }
  };
  OnWorker(queries_, std::move(ask), [this, request, now_ms, options]() -> absl::StatusOr<Begun> {
    const std::string path = Opened().ok() ? deps().sums_path : "";
    AURORA_ASSIGN_OR_RETURN(Begun summary, traffic::Summary::Begin(request, {path, state_->members, now_ms,
                                                                             options.latencies, options.omitted}));
    return summary;
  });
}

void UsageKeeper::Summarize(const v1::GetUsageSummaryRequest& request, const ReportOptions& options,
                            Reply<SharedReport> reply) {
  const std::string key = ReportKey(request, options.latencies);
  Reply<SharedReport> compute = [this, request, options, key,
                                 reply = std::move(reply)](absl::StatusOr<SharedReport> kept) mutable {
    if (!kept.ok() || *kept != nullptr) {
      reply(std::move(kept));
      return;
    }
    Compute(request, options,
            [this, key, keep = IsWorthKeeping(request, options),
             reply = std::move(reply)](absl::StatusOr<traffic::Report> computed) mutable {
              if (!computed.ok()) {
                reply(computed.status());
                return;
              }
              const SharedReport report = std::make_shared<traffic::Report>(*std::move(computed));
              if (keep) {
                state_->Remember(key, report, deps().unix_ms());
              }
              reply(report);
            });
  };
  if (!options.reuse) {
    compute(SharedReport());
    return;
  }
  OnWorker(queries_, std::move(compute), [this, key]() -> absl::StatusOr<SharedReport> {
    state_->ForgetOldReports(deps().unix_ms());
    const auto found = state_->reused.find(key);
    return found == state_->reused.end() ? SharedReport() : found->second.report;
  });
}

}  // namespace aurora::admin
