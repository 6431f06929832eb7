// The call that collects the turns of conversations from all nodes, and reports their missed prompt caches.
#include "controlplane/admin/causes/cache_misses.h"

#include <algorithm>
#include <atomic>
#include <bit>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <google/protobuf/util/time_util.h>

#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/people/named_usage.h"
#include "controlplane/admin/handlers/spend/months.h"
#include "controlplane/admin/handlers/spend/rates.h"
#include "controlplane/admin/handlers/traffic/everywhere.h"
#include "controlplane/admin/handlers/traffic/person_filter.h"
#include "controlplane/admin/services/services.h"
#include "controlplane/admin/usage/index/log_search.h"
#include "controlplane/admin/usage/turns.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/service/on_worker.h"
#include "shared/base/status.h"

namespace aurora::admin {
namespace {

// Of more turns, a report reads a sample.
constexpr int64_t kUnsampledTurnsMax = 100'000;

// One call, whose steps follow each other.
class MissSearch : public std::enable_shared_from_this<MissSearch> {
 public:
  using Response = v1::ListCacheMissesResponse;

  MissSearch(const Asker& asker, v1::UsageFilter filter, sums::Interval micros, Reply<Response> reply)
      : asker_(asker), filter_(std::move(filter)), micros_(micros), reply_(std::move(reply)) {}

  void Begin() {
    WithDirectory(asker_.deps, [self = shared_from_this()](const absl::StatusOr<people::SharedDirectory>& directory) {
      self->directory_ = directory.value_or(nullptr);
      directory.ok() ? self->ChooseSample() : self->reply_(directory.status());
    });
  }

 private:
  using Times = google::protobuf::util::TimeUtil;

  void ChooseSample() {
    if (!filter_.session().empty()) {
      ReadLogs(1);
      return;
    }
    // A whole hour needs no log.
    v1::GetUsageSummaryRequest totals;
    *totals.mutable_filter() = filter_;
    totals.set_group_by("model");
    totals.mutable_since()->set_seconds(sums::StartOf(sums::TimeUnit::kHour, micros_.after / traffic::kSecondUs));
    *totals.mutable_until() = Times::MicrosecondsToTimestamp(micros_.last);
    asker_.deps.usage->Summarize(totals, {.latencies = false}, [self = shared_from_this()](const auto& report) {
      report.ok() ? self->ReadLogs(SampleFor(**report)) : self->reply_(report.status());
    });
  }

  static uint32_t SampleFor(const traffic::Report& by_model) {
    int64_t turns = 0;
    for (const auto& [values, sums] : by_model.groups) {
      const int64_t prompts = std::min(sums[sums::kRequests], sums[sums::kInputTokens] / traffic::kCachedTokensMin);
      turns += sums[sums::kOutputTokens] > 0 ? prompts : 0;
    }
    const auto parts = static_cast<uint32_t>(std::min<int64_t>(turns / kUnsampledTurnsMax + 1, traffic::kSampleMax));
    return std::bit_ceil(parts);
  }

  // This node reads while the others do.
  void ReadLogs(uint32_t sample) {
    question_.set_since_us(std::max<int64_t>(micros_.after - traffic::kHourUs, 0));
    question_.set_until_us(micros_.last);
    question_.set_filter(filter_.SerializeAsString());
    question_.set_sample(sample);

    const auto self = shared_from_this();
    asker_.deps.usage->AskForTurns(question_, [self](peers::Responses responses) {
      self->responses_ = std::move(responses);
      self->OnLogRead();
    });
    const auto keep = [self](absl::StatusOr<v1::ConversationTurns> own) {
      self->turns_ = std::move(own);
      self->OnLogRead();
    };
    OnWorker<v1::ConversationTurns>(
        asker_.worker, keep, [self] { return traffic::ReadOwnTurns(self->asker_.deps.traffic_path, self->question_); });
  }

  void OnLogRead() {
    if (--unread_ > 0) {
      return;
    }
    const auto self = shared_from_this();
    const auto add = [self](traffic::FormerLog& log, Response&) {
      return traffic::AddTurns(log, self->question_, *self->turns_);
    };
    const auto finish = [self](Response out, const traffic::ArchivedNodes& archived) {
      OnWorker(self->asker_.worker, self->reply_, [self, out = std::move(out), archived]() -> absl::StatusOr<Response> {
        return self->Finish(out, archived);
      });
    };
    const auto read_bucket = [self, add, finish](absl::StatusOr<Response> present) {
      AddFormerRows(self->asker_.deps, {}, std::move(present), self->reply_, add, finish);
    };
    OnWorker<Response>(asker_.worker, read_bucket, [self] { return self->JoinTurns(); });
  }

  // Returns a response that only has the nodes.
  absl::StatusOr<Response> JoinTurns() {
    AURORA_RETURN_IF_ERROR(turns_.status());
    Response out;
    const auto add_part = [&out](const std::string& node_id, const absl::Status& status, int64_t log_start_us) {
      v1::NodePart part;
      if (status.ok()) {
        *part.mutable_log_starts_at() = Times::MicrosecondsToTimestamp(log_start_us);
      }
      AddPart(node_id, status, &out, std::move(part));
    };

    add_part(asker_.deps.config->cluster.node_id, absl::OkStatus(), turns_->log_start_us());
    for (const auto& [node_id, response] : std::exchange(responses_, {})) {
      v1::ConversationTurns part;
      const bool is_read = response.ok() && part.ParseFromString(*response);
      add_part(node_id, response.ok() && !is_read ? Internal("its response cannot be read") : response.status(),
               part.log_start_us());
      if (is_read) {
        turns_->set_unread_id(std::max(turns_->unread_id(), part.unread_id()));
        std::ranges::for_each(*part.mutable_turns(),
                              [this](v1::Turn& turn) { *turns_->add_turns() = std::move(turn); });
      }
    }
    return out;
  }

  Response Finish(Response out, const traffic::ArchivedNodes& archived) {
    ProvidersAndModels models;
    for (const v1::Turn& turn : turns_->turns()) {
      models.insert({turn.provider(), turn.model()});
    }
    const int64_t now_s = asker_.deps.unix_ms() / 1000;
    const v1::ModelRates rates =
        AskForRates(*asker_.deps.config, models, std::min(micros_.last / traffic::kSecondUs, now_s));

    // A gap in one log would look like a pause.
    const causes::MissOptions options = {.since_us = std::max(micros_.after, turns_->unread_id()),
                                         .sample = static_cast<int>(question_.sample()),
                                         .team_of = [this](std::string_view path) { return directory_->TeamOf(path); }};
    causes::FindCacheMisses(*turns_, causes::RateTable(rates), options, out);
    *out.mutable_since() = Times::MicrosecondsToTimestamp(micros_.after);
    *out.mutable_until() = Times::MicrosecondsToTimestamp(micros_.last);
    if (options.since_us > micros_.after) {
      *out.mutable_complete_since() = Times::MicrosecondsToTimestamp(options.since_us);
    }

    std::vector<v1::NodePart> nodes(out.nodes().begin(), out.nodes().end());
    asker_.deps.usage->NoteGoneRows({micros_.after - 1, micros_.last}, "", archived, &nodes);
    out.mutable_nodes()->Assign(nodes.begin(), nodes.end());
    return out;
  }

  const Asker asker_;
  const v1::UsageFilter filter_;
  const sums::Interval micros_;
  const Reply<Response> reply_;
  people::SharedDirectory directory_;
  v1::TurnsRequest question_;
  std::atomic<int> unread_ = 2;  // this node's log, and those of the others
  peers::Responses responses_;
  absl::StatusOr<v1::ConversationTurns> turns_;
};

}  // namespace

void TrafficCalls::Handle(const Caller& c, const v1::ListCacheMissesRequest& r,
                          Reply<v1::ListCacheMissesResponse> reply) {
  const auto is_empty = [](const v1::ListCacheMissesResponse& out) { return out.groups().empty(); };
  reply = PersonFallback(*this, *deps_.store, services_.usage()).Wrap(c, r, is_empty, std::move(reply));
  const v1::UsageFilter& filter = r.filter();
  if (!filter.provider().empty() || !filter.model().empty() || !filter.alias().empty() || !filter.tag().empty() ||
      filter.errors()) {
    reply(kinds::Bad("filter", "must keep conversations whole; allowed are auth_key_id, user_path, session, person"));
    return;
  }

  v1::ListCacheMissesRequest request = r;
  request.mutable_filter()->set_user_path(kinds::AskedUserPath(filter.user_path()));
  WithPersonFilter(deps_, request, reply, [this, reply](const v1::ListCacheMissesRequest& complete) {
    const absl::StatusOr<sums::Interval> micros = RangeOfReport(complete, deps_.unix_ms());
    micros.ok() ? std::make_shared<MissSearch>(Asker{deps_, worker_}, complete.filter(), *micros, reply)->Begin()
                : reply(micros.status());
  });
}

}  // namespace aurora::admin
