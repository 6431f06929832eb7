// Calls about traffic, which each node logs for itself: asked of all nodes, and answered to them.
#include "controlplane/admin/handlers/traffic/everywhere.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include <google/protobuf/util/time_util.h>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/people/named_usage.h"
#include "controlplane/admin/handlers/traffic/keys_and_limits.h"
#include "controlplane/admin/handlers/traffic/person_filter.h"
#include "controlplane/admin/services/services.h"
#include "controlplane/admin/sums/grouping.h"
#include "controlplane/admin/sums/words.h"
#include "controlplane/admin/usage/findings.h"
#include "controlplane/admin/usage/index/log_search.h"
#include "controlplane/admin/usage/merge.h"
#include "controlplane/admin/usage/summary.h"
#include "controlplane/admin/usage/usage_queries.h"
#include "controlplane/policy/kinds/field.h"

namespace aurora::admin {
namespace {

constexpr int kSearchedKeysMax = 20'000;  // their ids must fit into a question

// Adds the keys whose name has the words of the search.
absl::Status FindSearchedKeys(store::Reader& reader, v1::ListUsageRequest* request) {
  std::vector<v1::KeyUsage> keys;
  AURORA_RETURN_IF_ERROR(ReadKeys(reader, request->filter().user_path(), 0, &keys));
  const sums::Words words(request->search());
  for (const v1::KeyUsage& key : keys) {
    if (words.AreIn(key.name())) {
      request->add_search_key_ids(key.id());
    }
  }
  return request->search_key_ids_size() <= kSearchedKeysMax
             ? absl::OkStatus()
             : InvalidArgument("search: " + kinds::Quote(request->search()) + " matches more than " +
                               std::to_string(kSearchedKeysMax) + " keys; give more of the name");
}

absl::Status CompleteLogRequest(int64_t now_ms, v1::ListUsageRequest* request) {
  request->mutable_filter()->set_user_path(kinds::AskedUserPath(request->filter().user_path()));
  request->clear_search_key_ids();
  constexpr int32_t kLimitMaxMs = 1000;
  if (const int32_t limit = request->time_limit_ms(); limit < 0 || limit > kLimitMaxMs) {
    return InvalidArgument(absl::StrCat("time_limit_ms: ", limit, " is not allowed; give 1 to ", kLimitMaxMs));
  }
  if (request->time_limit_ms() == 0) {
    request->set_time_limit_ms(static_cast<int32_t>(traffic::kSearchWithin.millis()));
  }
  if (!request->period().empty()) {
    if (request->has_since() || request->has_until()) {
      return InvalidArgument("period: is not allowed together with since or until");
    }
    AURORA_ASSIGN_OR_RETURN(const sums::TimeRange range, sums::ParsePeriod(request->period(), now_ms / 1000));
    request->mutable_since()->set_seconds(range.since_s);
    request->mutable_until()->set_seconds(range.until_s);
  }
  AURORA_RETURN_IF_ERROR(traffic::FindingFilter::Of(*request).Check());
  AURORA_RETURN_IF_ERROR(traffic::CheckWithout(request->without()));
  AURORA_RETURN_IF_ERROR(traffic::Ranking::Check(*request));
  return traffic::CheckStatusPattern(request->status());
}

int64_t IdOfToken(const std::string& token, int64_t otherwise) {
  int64_t id = 0;
  return absl::SimpleAtoi(token, &id) ? id : otherwise;
}

// A page lacks only the rows that it would have listed, so a node that left yesterday is not named on today's pages.
sums::Interval IdsOfPage(const v1::ListUsageRequest& r, const v1::ListUsageResponse& page) {
  // A node that was cut off may have served for longer than its totals show.
  constexpr int64_t kMarginUs = 600 * traffic::kSecondUs;
  return {std::max(traffic::MicrosOf(r.since()) - 1, IdOfToken(page.next_page_token(), 0) - kMarginUs),
          std::min(r.has_until() ? traffic::MicrosOf(r.until()) : INT64_MAX, IdOfToken(r.page_token(), INT64_MAX))};
}

// Adds to the error of a lookup the nodes that may have served the request. On the worker's thread.
absl::Status WithUnsearchedNodes(const absl::Status& error, const std::string& self, const PeerAnswers& answers,
                                 const traffic::ArchivedNodes& archived, UsageKeeper& usage) {
  std::vector<v1::NodePart> nodes(1);
  nodes.front().set_node_id(self);
  std::vector<std::string> silent;
  for (const auto& [node_id, answer] : answers) {
    nodes.emplace_back().set_node_id(node_id);
    if (!absl::IsNotFound(answer.status())) {
      silent.push_back(node_id);
    }
  }
  usage.NoteGoneRows({0, INT64_MAX}, "", archived, &nodes);
  std::vector<std::string> gone;
  for (const v1::NodePart& part : nodes) {
    if (part.gone()) {
      gone.push_back(part.node_id());
    }
  }
  if (!archived.problem.ok()) {
    silent.push_back(absl::StrCat("the bucket (", archived.problem.message(), ")"));
  }
  // A script must not conclude that the request does not exist.
  return {archived.problem.ok() ? error.code() : absl::StatusCode::kUnavailable,
          absl::StrCat(
              error.message(), silent.empty() ? "" : "; no response from ", absl::StrJoin(silent, ", "),
              gone.empty() ? "" : "; not searched, because they have stopped or left: ", absl::StrJoin(gone, ", "))};
}

}  // namespace

void TrafficCalls::Handle(const Caller& c, const v1::ListUsageRequest& r, Reply<v1::ListUsageResponse> reply) {
  const auto is_empty = [](const v1::ListUsageResponse& out) { return out.entries().empty(); };
  reply = PersonFallback(*this, *deps_.store, services_.usage()).Wrap(c, r, is_empty, std::move(reply));
  reply = NamingCallers(deps_, std::move(reply));
  const auto page = PageOf(r.page_size(), r.page_token());
  const auto request = std::make_shared<v1::ListUsageRequest>(r);
  if (const absl::Status status = page.ok() ? CompleteLogRequest(deps_.unix_ms(), request.get()) : page.status();
      !status.ok()) {
    reply(status);
    return;
  }
  const auto list = [this, request, size = page->size, reply] {
    WithPersonFilter(deps_, *request, reply,
                     [=, this](const auto& complete) { ListEverywhere(complete, size, reply); });
  };
  if (r.search().empty()) {
    list();
    return;
  }
  deps_.store->Read([request](store::Reader& reader) { return FindSearchedKeys(reader, request.get()); },
                    [list, reply](const absl::Status& status) { status.ok() ? list() : reply(status); });
}

void TrafficCalls::ListEverywhere(const v1::ListUsageRequest& r, size_t page_size, Reply<v1::ListUsageResponse> reply) {
  using Response = v1::ListUsageResponse;
  const auto request = std::make_shared<v1::ListUsageRequest>(r);
  const auto merge = [page_size, ranking = traffic::Ranking(r)](Response part, Response* all) {
    traffic::Merge(std::move(part), page_size, ranking, all);
  };
  const auto add_former = [request, page_size, merge](traffic::FormerLog& log, Response& all) -> absl::Status {
    AURORA_ASSIGN_OR_RETURN(Response part, traffic::ListUsage(log, *request, page_size));
    merge(std::move(part), &all);
    return absl::OkStatus();
  };

  const auto finish = [this, request, page_size, reply](Response page, const traffic::ArchivedNodes& archived) {
    const int64_t next_id = IdOfToken(page.next_page_token(), 0);
    const bool is_sorted = !request->sort().empty();
    if (next_id > 0 && (is_sorted || std::cmp_less(page.entries_size(), page_size))) {
      *page.mutable_searched_back_to() = google::protobuf::util::TimeUtil::MicrosecondsToTimestamp(next_id);
    }
    const sums::Interval ids = IdsOfPage(*request, page);
    if (is_sorted) {
      page.clear_next_page_token();
    }
    const Reply<Response> name_keys = [this, reply](absl::StatusOr<Response> noted) {
      noted.ok() ? ReplyWithKeyNames(*std::move(noted), reply) : reply(noted.status());
    };
    ReplyWithGoneRows(worker_, services_.usage(), {ids, request->node_id(), archived}, std::move(page),
                      archived.last_ids.empty() ? reply : name_keys);
  };

  Everywhere<v1::ListUsageRequest, Response>(
      {deps_, worker_}, peers::kListUsage, r, [this](const auto& own, auto done) { Own(own, std::move(done)); }, merge,
      [this, request, reply = std::move(reply), add_former, finish](absl::StatusOr<Response> present) {
        // Earlier rows belong to a later page.
        const int64_t first_id = present.ok() && request->sort().empty() ? IdOfToken(present->next_page_token(), 0) : 0;
        AddFormerRows(deps_, {request->node_id(), first_id, Duration::Millis(request->time_limit_ms())},
                      std::move(present), reply, add_former, finish);
      });
}

// This node's log is asked first, then all others, and then the bucket.
void TrafficCalls::FindEverywhere(const v1::ExplainRequest& r, Reply<v1::ExplainResponse> reply) {
  using Response = v1::ExplainResponse;
  const auto finish = [this, r, reply](const absl::Status& own, const PeerAnswers& answers) {
    for (const auto& [node_id, found] : answers) {
      if (Response response; found.ok() && response.ParseFromString(*found)) {
        reply(std::move(response));
        return;
      }
    }

    const auto former = std::make_shared<absl::StatusOr<Response>>();
    const auto find = [this, r, former](traffic::FormerLog& log) {
      *former = FindInBucket(log, r);
      return absl::IsNotFound(former->status()) ? absl::OkStatus() : former->status();
    };
    const auto respond = [this, reply, own, answers, former](const traffic::ArchivedNodes& archived) {
      if (former->ok()) {
        ReplyWithKeyName(**former, reply);
        return;
      }
      OnWorker(worker_, reply, [this, own, answers, archived]() -> absl::StatusOr<Response> {
        return WithUnsearchedNodes(own, deps_.config->cluster.node_id, answers, archived, services_.usage());
      });
    };
    traffic::ReadFormerLogs(deps_.former_logs, {}, traffic::kQueryWithin, find, respond);
  };
  Own(r, [cluster = deps_.cluster, r, finish, reply = std::move(reply)](absl::StatusOr<Response> own) {
    if (cluster != nullptr && (absl::IsNotFound(own.status()) || absl::IsResourceExhausted(own.status()))) {
      cluster->CallNodes("", peers::kExplain, r, std::bind_front(finish, own.status()));
    } else {
      reply(std::move(own));
    }
  });
}

}  // namespace aurora::admin
