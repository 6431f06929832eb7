// Calls that read the audit log. Each node has a log of its own: the asked node answers for itself and asks the others.
// For nodes that are absent it answers from its copies of their logs.
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "controlplane/admin/audit_copies/marks.h"
#include "controlplane/admin/handlers/audit/pages.h"
#include "controlplane/admin/handlers/audit/replies.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/listing.h"
#include "controlplane/admin/handlers/people/names.h"
#include "controlplane/admin/handlers/traffic/everywhere.h"
#include "controlplane/admin/services/services.h"
#include "controlplane/policy/audit/chain.h"
#include "controlplane/policy/audit/query.h"
#include "controlplane/service/on_worker.h"
#include "shared/protojson/protojson.h"

namespace aurora::admin {
namespace {

absl::StatusOr<v1::GetAuditResponse> EntryAt(sqlite::Database& db, const std::string& node_id, int64_t seq) {
  AURORA_ASSIGN_OR_RETURN(const audit::Linked found, audit::Get(db, seq));
  v1::GetAuditResponse out;
  ToProto(found.entry, node_id, out.mutable_entry());
  out.set_before(found.entry.before);
  out.set_after(found.entry.after);
  out.set_hash(audit::ToHex(found.hash));
  out.set_linked_later(found.later);
  return out;
}

// Calls `then` after the writes so far. If the policy cannot be read, the log still is, without the names of keys.
void WithPageQuery(const Deps& deps, const v1::ListAuditRequest& request, size_t size,
                   std::function<void(const AuditPageQuery&)> then) {
  WithDirectory(deps, [request, size, then = std::move(then)](const absl::StatusOr<people::SharedDirectory>& read) {
    then({request, size, read.ok() ? *read : std::make_shared<const people::Directory>()});
  });
}

absl::StatusOr<bool> ListAbsent(AuditKeeper& keeper, const AuditPageQuery& query, v1::ListAuditResponse* all) {
  const v1::ListAuditRequest& r = query.request;
  const size_t size = query.size;
  std::set<std::string> responded;
  for (const v1::NodePart& part : all->nodes()) {
    if (part.trouble().empty()) {
      responded.insert(part.node_id());
    }
  }
  const absl::StatusOr<std::vector<audit::CopiedLog>> logs = keeper.Absent(responded);
  if (!logs.ok()) {
    AddPart("copies", logs.status(), all);
    return false;
  }
  std::optional<audit::Lister> lister;
  v1::ListAuditResponse pages;  // each merge sorts, so short logs are merged together
  for (const audit::CopiedLog& log : *logs) {
    // Each disk of a node counts for itself, so `before_seq` means the one that responded.
    const bool other_count = r.before_seq() != 0 && responded.contains(log.node_id);
    if ((!r.node_id().empty() && r.node_id() != log.node_id) || other_count) {
      continue;
    }
    AURORA_ASSIGN_OR_RETURN(sqlite::Database* const db, keeper.Select(log.uid));
    if (!lister.has_value()) {
      AURORA_ASSIGN_OR_RETURN(lister, audit::Lister::Open(*db));
    }
    AURORA_ASSIGN_OR_RETURN(const v1::ListAuditResponse page, ListPage(*db, *lister, log.node_id, query));
    pages.MergeFrom(page);
    if (!pages.next_page_token().empty() || std::cmp_greater_equal(pages.entries_size(), size)) {
      MergePage(std::exchange(pages, {}), size, all);
    }
  }
  if (lister.has_value()) {
    MergePage(std::move(pages), size, all);
  }
  return lister.has_value();
}

// Each disk of a node numbers its entries from 1, so "NODE@TIME" also names the second in which the entry was made.
struct WantedEntry {
  std::string node_id;
  int64_t seq = 0;
  std::optional<int64_t> at_s = std::nullopt;

  bool Is(const v1::GetAuditResponse& found) const {
    return !at_s.has_value() || *at_s == found.entry().at().seconds();
  }
};

absl::StatusOr<WantedEntry> WantedBy(const v1::GetAuditRequest& r, const std::string& own_id) {
  const size_t at = r.node_id().find('@');
  const std::string node_id = r.node_id().substr(0, at);
  WantedEntry wanted{node_id.empty() ? own_id : node_id, r.seq()};
  if (at != std::string::npos) {
    const absl::StatusOr<protojson::Time> time = protojson::ParseTime(r.node_id().substr(at + 1));
    if (!time.ok()) {
      return InvalidArgument("node_id: \"" + r.node_id().substr(0, 100) +
                             "\" is not allowed, want NODE or NODE@TIME such as n1@2026-11-26T09:58:07Z");
    }
    wanted.at_s = time->seconds;
  }
  return wanted;
}

absl::StatusOr<v1::GetAuditResponse> FindInCopies(AuditKeeper& keeper, const WantedEntry& wanted,
                                                  const absl::Status& otherwise) {
  for (const audit::CopiedLog& log : keeper.Absent({}).value_or(std::vector<audit::CopiedLog>())) {
    if (log.node_id == wanted.node_id && wanted.seq <= log.last_seq) {
      AURORA_ASSIGN_OR_RETURN(sqlite::Database* const db, keeper.Select(log.uid));
      absl::StatusOr<v1::GetAuditResponse> found = EntryAt(*db, wanted.node_id, wanted.seq);
      if (!wanted.at_s.has_value() || (found.ok() ? wanted.Is(*found) : !absl::IsNotFound(found.status()))) {
        return found;
      }
    }
  }
  return otherwise;
}

// If the node does not return the entry, looks for it in the copies of that node's logs, the newest first.
Reply<v1::GetAuditResponse> OrFromCopy(traffic::Worker& worker, AuditKeeper& keeper, const WantedEntry& wanted,
                                       Reply<v1::GetAuditResponse> reply) {
  return [&worker, &keeper, wanted, reply = std::move(reply)](absl::StatusOr<v1::GetAuditResponse> answer) mutable {
    if (answer.ok() && wanted.Is(*answer)) {
      reply(std::move(answer));
      return;
    }
    const absl::Status failed =
        answer.ok() ? NotFound("no entry " + std::to_string(wanted.seq) + " was made at that time") : answer.status();
    OnWorker(worker, std::move(reply), [&keeper, wanted, failed] { return FindInCopies(keeper, wanted, failed); });
  };
}

}  // namespace

// NOLINTBEGIN(clang-analyzer-cplusplus.NewDeleteLeaks): The analyzer loses a std::function that a lambda captures.
void AuditCalls::Own(const v1::ListAuditRequest& r, Reply<v1::ListAuditResponse> reply) {
  const std::string node_id = deps_.config->cluster.node_id;
  const auto page = PageOf(r.page_size(), "");
  const auto filter = FilterOf(r, node_id);
  if (!page.ok() || !filter.ok() || r.before_seq() < 0) {
    reply(!page.ok() ? page.status() : !filter.ok() ? filter.status() : InvalidArgument("before_seq: is negative"));
    return;
  }
  WithPageQuery(deps_, r, page->size, [this, node_id, reply](const AuditPageQuery& query) {
    OnWorker(worker_, reply, [this, node_id, query]() -> absl::StatusOr<v1::ListAuditResponse> {
      AURORA_ASSIGN_OR_RETURN(sqlite::Database db, OpenAudit(deps_.policy_path));
      AURORA_ASSIGN_OR_RETURN(audit::Lister log, audit::Lister::Open(db));
      return ListPage(db, log, node_id, query);
    });
  });
}

void AuditCalls::Handle(const Caller&, const v1::ListAuditRequest& r, Reply<v1::ListAuditResponse> reply) {
  const auto page = PageOf(r.page_size(), "");
  if (absl::Status valid = page.ok() ? CheckSearch(r.search()) : page.status(); !valid.ok()) {
    reply(std::move(valid));
    return;
  }
  v1::ListAuditRequest request = r;
  if (r.before_seq() != 0 && r.node_id().empty()) {
    request.set_node_id(deps_.config->cluster.node_id);
  }
  WithPageQuery(deps_, request, page->size, [this, reply](const AuditPageQuery& query) {
    Everywhere<v1::ListAuditRequest, v1::ListAuditResponse>(
        {deps_, worker_}, peers::kListAudit, query.request,
        [this](const auto& own, auto done) { Own(own, std::move(done)); },
        [size = query.size](v1::ListAuditResponse part, v1::ListAuditResponse* all) {
          MergePage(std::move(part), size, all);
        },
        WithCopies(worker_, reply,
                   [this, query](v1::ListAuditResponse* all) { return ListAbsent(services_.audit(), query, all); }));
  });
}
// NOLINTEND(clang-analyzer-cplusplus.NewDeleteLeaks)

void AuditCalls::Own(const v1::GetAuditRequest& r, Reply<v1::GetAuditResponse> reply) {
  AfterWrites(*deps_.store, worker_, std::move(reply), [this, seq = r.seq()]() -> absl::StatusOr<v1::GetAuditResponse> {
    AURORA_ASSIGN_OR_RETURN(sqlite::Database db, OpenAudit(deps_.policy_path));
    return EntryAt(db, deps_.config->cluster.node_id, seq);
  });
}

void AuditCalls::Handle(const Caller&, const v1::GetAuditRequest& r, Reply<v1::GetAuditResponse> reply) {
  const absl::StatusOr<WantedEntry> wanted = WantedBy(r, deps_.config->cluster.node_id);
  if (!wanted.ok()) {
    reply(wanted.status());
    return;
  }
  const std::string& asked = wanted->node_id;
  reply = OrFromCopy(worker_, services_.audit(), *wanted, std::move(reply));
  if (asked == deps_.config->cluster.node_id) {
    Own(r, std::move(reply));
    return;
  }
  const absl::Status unknown = NotFound("node_id: \"" + asked.substr(0, 100) + "\" is not a member");
  if (deps_.cluster == nullptr) {
    reply(unknown);
    return;
  }
  deps_.cluster->CallNodes(asked, peers::kGetAudit, r,
                           [unknown, node_id = asked, reply = std::move(reply)](const PeerAnswers& answers) mutable {
                             v1::GetAuditResponse out;
                             if (answers.empty()) {
                               reply(unknown);
                             } else if (const auto& answer = answers.front().second; !answer.ok()) {
                               reply(WithContext(node_id, answer.status()));
                             } else if (!out.ParseFromString(*answer)) {
                               reply(Internal(node_id + ": its response cannot be read"));
                             } else {
                               reply(std::move(out));
                             }
                           });
}

}  // namespace aurora::admin
