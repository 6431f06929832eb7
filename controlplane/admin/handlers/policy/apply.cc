// Apply: the documents of a file in one transaction, all or none. A dry run makes the same writes and undoes them, so
// it says exactly what an apply would do.
#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "controlplane/admin/budgets/reconciler.h"
#include "controlplane/admin/handlers/access/revoking.h"
#include "controlplane/admin/handlers/budgets/team_budgets.h"
#include "controlplane/admin/handlers/policy/apply_set.h"
#include "controlplane/admin/handlers/policy/checked_write.h"
#include "controlplane/admin/handlers/policy/new_guardrails.h"
#include "controlplane/admin/handlers/policy/plan.h"
#include "controlplane/admin/handlers/policy/team_deletion.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/rbac/rights.h"
#include "shared/json/parse.h"
#include "shared/schema/kinds.h"
#include "shared/schema/settings_owner.h"

namespace aurora::admin {
namespace {

constexpr int kDocumentsMax = 2000;
constexpr size_t kShownBytesMax = size_t{3} << 20;  // an answer may have 4 MiB

struct Job {
  v1::ApplyRequest request;
  Caller caller;
  int64_t now_ms = 0;
  std::vector<Plan> plans;
  std::vector<int> documents;  // of each plan; the budgets of teams follow the documents themselves
  v1::ApplyResponse response;
  std::vector<ApplySet::Row> rows;
  std::optional<store::Entry> last;  // the row whose enforcement the answer reports
  bool revokes = false;
  std::optional<store::Entry> stopped_key;  // the latest of those that the files had stopped before
  size_t shown_bytes = 0;
};

// Puts the document before the message, "documents[6].spec.targets[0].model: …".
absl::Status AtDocument(int index, const absl::Status& status) {
  if (status.ok()) {
    return status;
  }
  const std::string field = kinds::FieldOf(status);
  const std::string within = field.empty() ? ": " : field == "kind" || field == "name" ? "." : ".spec.";
  return absl::Status(status.code(),
                      Absl(kinds::Indexed("documents", index) + within + std::string(Std(status.message()))));
}

absl::Status ShowInto(const Deps& deps, Job& job, std::string_view kind, store::Reader& reader,
                      const store::Entry& entry, std::string* out) {
  if (!job.request.dry_run() || job.shown_bytes > kShownBytesMax) {
    return absl::OkStatus();
  }
  AURORA_ASSIGN_OR_RETURN(*out, ShowRow(deps.entity_kinds, kind, reader, entry));
  job.shown_bytes += out->size();
  return absl::OkStatus();
}

// Rows reach other nodes in the order of their writes, but urgent ones overtake the others. So the last one that is not
// urgent tells when all are there.
void NoteWritten(Job& job, const store::Entry& entry) {
  if (!entry.row.Urgent() || !job.last.has_value()) {
    job.last = entry;
  }
}

void NoteUnchanged(Job& job, const store::Entry& entry) {
  if (IsStoppedKey(entry, job.now_ms) && (!job.stopped_key.has_value() || job.stopped_key->seq < entry.seq)) {
    job.stopped_key = entry;
  }
}

// The row that is in force after the write of a document.
store::Entry AfterWrite(const Plan& plan, const std::optional<store::Entry>& before, const store::WriteResult& result) {
  if (plan.state != nullptr && plan.state->same.has_value()) {
    return *plan.state->same;
  }
  return !result.changed && before.has_value() ? *before : result.entry;
}

absl::Status WriteDocument(const Deps& deps, const store::Transaction& tx, const Plan& plan, Job& job) {
  AURORA_ASSIGN_OR_RETURN(std::optional<store::Entry> before, FindRow(tx.reader, plan.kind, plan.id));
  v1::AppliedDocument* const out = job.response.add_documents();

  // The view of another kind may depend on rows that the write changes. That of a key can wait until it is needed.
  const bool is_key = plan.kind == schema::kAuthKey;
  if (before.has_value() && !is_key) {
    AURORA_RETURN_IF_ERROR(ShowInto(deps, job, plan.kind, tx.reader, *before, out->mutable_before()));
  }
  AURORA_ASSIGN_OR_RETURN(const store::WriteResult result, tx.write(plan.write));
  if (before.has_value() && is_key && result.changed) {
    AURORA_RETURN_IF_ERROR(ShowInto(deps, job, plan.kind, tx.reader, *before, out->mutable_before()));
  }

  const store::Entry after = AfterWrite(plan, before, result);
  out->set_kind(plan.kind);
  out->set_name(plan.kind == schema::kWorkflow && job.request.dry_run() ? plan.id : after.id);
  out->set_result(!result.changed ? "unchanged" : before.has_value() ? "changed" : "created");
  if (result.changed) {
    AURORA_RETURN_IF_ERROR(ShowInto(deps, job, plan.kind, tx.reader, after, out->mutable_after()));
    NoteWritten(job, result.followed.has_value() && !result.followed->row.empty() ? *result.followed : after);
    job.revokes = job.revokes || Revokes(before.value_or(store::Entry()), after, job.now_ms);
  } else {
    out->clear_before();
    NoteUnchanged(job, after);
  }
  if (plan.state != nullptr) {
    out->mutable_warnings()->Assign(plan.state->warnings.begin(), plan.state->warnings.end());
  }
  const bool versions = plan.kind == schema::kWorkflow;
  job.rows.push_back({plan.kind, versions ? plan.id : after.id, std::move(before), after,
                      plan.state != nullptr && plan.state->disables_key});
  return absl::OkStatus();
}

void AddLabel(const store::Entry& entry, v1::AppliedDocument& out) {
  if (std::string label = LabelOf(entry); !label.empty()) {
    out.set_label(std::move(label));
  }
}

void NoteOwner(const ApplySet::Row& row, v1::AppliedDocument& out) {
  if (row.adopted) {
    out.set_adopted(true);
    AddLabel(row.after, out);
  } else if (!row.other_owner.empty()) {
    out.add_warnings("belongs to the owner " + row.other_owner +
                     ", so removing it from these files does not prune it; remove it from that owner's files");
  }
}

absl::Status ListUndescribed(const Deps& deps, store::Reader& reader, Job& job) {
  const v1::ApplyRequest& r = job.request;
  AURORA_ASSIGN_OR_RETURN(const std::vector<v1::ApplySetSpec> sets, ReadApplySets(reader));
  UndescribedQuery query{.described = DescribedBy(sets, r.owner()),
                         .now_ms = job.now_ms,
                         .with_stopped_keys = r.documents().empty() && r.owner().empty()};
  for (const ApplySet::Row& row : job.rows) {
    query.described.emplace(row.kind, row.id);
  }

  AURORA_ASSIGN_OR_RETURN(auto found, FindUndescribed(reader, deps.config->admin.oidc, query));
  *job.response.mutable_undescribed() = SummarizeUndescribed(std::move(found), r.list_undescribed());
  return absl::OkStatus();
}

// A node compares its settings file by dry runs that prune more than it later does, so those only get a warning.
absl::Status CheckPrunedTeam(store::Reader& reader, const Job& job, v1::AppliedDocument& team) {
  AURORA_ASSIGN_OR_RETURN(const std::string why, WhyTeamIsNotPruned(reader, team.name(), job.now_ms));
  if (why.empty()) {
    return absl::OkStatus();
  }
  if (!job.request.dry_run() || job.request.owner() != schema::kSettingsOwner) {
    return InvalidArgument(why);
  }
  team.add_warnings(why);
  return absl::OkStatus();
}

absl::Status UpdateSet(const Deps& deps, const store::Transaction& tx, Job& job) {
  ApplySet set(job.caller, job.request, deps.config->admin.oidc, job.now_ms);
  AURORA_ASSIGN_OR_RETURN(const std::vector<ApplySet::Pruned> pruned, set.Update(tx, job.rows));
  for (size_t i = 0; i < job.rows.size(); ++i) {
    NoteOwner(job.rows[i], *job.response.mutable_documents(static_cast<int>(i)));
  }

  for (const ApplySet::Pruned& row : pruned) {
    v1::AppliedDocument* const out = job.response.add_documents();
    out->set_kind(row.kind);
    out->set_name(row.id);
    out->set_result(row.disabled ? "disabled" : "deleted");
    AddLabel(row.before, *out);
    if (row.undescribed) {
      out->set_undescribed(true);
    }
    if (row.kind == schema::kTeam) {
      AURORA_RETURN_IF_ERROR(CheckPrunedTeam(tx.reader, job, *out));
    }
    NoteWritten(job, row.after);
    job.revokes = job.revokes || Revokes(row.before, row.after, job.now_ms);
    AURORA_RETURN_IF_ERROR(ShowInto(deps, job, row.kind, tx.reader, row.before, out->mutable_before()));
  }
  for (const store::Entry& key : set.pruned_earlier()) {
    NoteUnchanged(job, key);
  }
  return absl::OkStatus();
}

// It follows all writes, because a later document may name the guardrail in a workflow.
absl::Status CheckGuardrailsRun(store::Reader& reader, const Workflows& before, const Job& job) {
  AURORA_ASSIGN_OR_RETURN(const Workflows after, ReadActiveWorkflows(reader));
  for (size_t i = 0; i < job.rows.size(); ++i) {
    if (const ApplySet::Row& row = job.rows[i]; row.kind == schema::kGuardrail) {
      const store::Entry* const old = row.before.has_value() ? &*row.before : nullptr;
      AURORA_RETURN_IF_ERROR(AtDocument(job.documents[i], CheckNotShadowed(old, row.after, before, after)));
    }
  }
  return absl::OkStatus();
}

absl::Status WriteAll(const Deps& deps, const store::Transaction& tx, Job& job) {
  Workflows workflows;
  if (std::ranges::contains(job.plans, schema::kGuardrail, &Plan::kind)) {
    AURORA_ASSIGN_OR_RETURN(workflows, ReadActiveWorkflows(tx.reader));
  }
  for (size_t i = 0; i < job.plans.size(); ++i) {
    AURORA_RETURN_IF_ERROR(AtDocument(job.documents[i], WriteDocument(deps, tx, job.plans[i], job)));
  }
  if (!job.request.owner().empty()) {
    AURORA_RETURN_IF_ERROR(UpdateSet(deps, tx, job));
  }
  if (!workflows.empty()) {
    AURORA_RETURN_IF_ERROR(CheckGuardrailsRun(tx.reader, workflows, job));
  }
  if (job.request.list_undescribed() > 0 && job.caller.role != access::kTeam) {
    AURORA_RETURN_IF_ERROR(ListUndescribed(deps, tx.reader, job));
  }
  return job.request.dry_run() ? absl::CancelledError("a dry run writes nothing") : absl::OkStatus();
}

absl::Status CheckApply(const v1::ApplyRequest& r) {
  AURORA_RETURN_IF_ERROR(CheckOptions(r.options()));
  if (r.documents_size() > kDocumentsMax) {
    return kinds::Bad("documents", "are " + std::to_string(r.documents_size()) + "; at most " +
                                       std::to_string(kDocumentsMax) +
                                       " are written in one step; aurora-ctl apply takes more");
  }
  if (r.unread_secrets() && !r.dry_run()) {
    return kinds::Bad("unread_secrets", "needs dry_run");
  }
  if (r.exact() && !r.prune()) {
    return kinds::Bad("exact", "needs prune and an owner");
  }
  if (r.exact() && r.documents().empty()) {
    return kinds::Bad("documents", "at least one is required, because an exact apply would prune the whole policy");
  }
  if (!r.owner().empty()) {
    return kinds::CheckSegment("owner", r.owner());
  }
  if (r.enable_own_keys()) {
    return kinds::Bad("owner", "is required with enable_own_keys");
  }
  if (r.prune()) {
    return kinds::Bad("owner", "is required with prune: it selects the rows that may be deleted");
  }
  const bool only_lists = r.dry_run() && r.list_undescribed() > 0;
  return r.documents().empty() && !only_lists ? kinds::Bad("documents", "at least one is required") : absl::OkStatus();
}

// A workflow's document names a scope, not the version that has a tag.
absl::Status AddPrecondition(const Deps& deps, Job& job) {
  if (job.plans.size() != 1 || job.plans.front().kind == schema::kWorkflow || job.request.prune()) {
    return InvalidArgument("If-Match: applies to exactly one document, which is no Workflow, without prune");
  }
  Plan& plan = job.plans.front();
  plan.write = WithPrecondition(deps.entity_kinds, job.caller, plan.kind, plan.id, std::move(plan.write));
  return absl::OkStatus();
}

absl::Status AddBudgetsOfTeams(const Deps& deps, Job& job) {
  std::set<std::string> written;
  for (const Plan& plan : job.plans) {
    written.insert(plan.kind == schema::kBudget ? plan.id : "");
  }
  for (int i = 0; i < job.request.documents_size(); ++i) {
    auto budgets = SplitOffBudgets({deps, job.caller, "", "", job.now_ms}, job.plans[static_cast<size_t>(i)]);
    AURORA_RETURN_IF_ERROR(AtDocument(i, budgets.status()));
    for (Plan& budget : *budgets) {
      if (written.contains(budget.id)) {
        const char* const field = budget.id.ends_with("/*@month") ? "person_budget_usd" : "budget_usd";
        return AtDocument(i, kinds::Bad(field, "is also set by the Budget " + budget.id + "; remove one of them"));
      }
      job.plans.push_back(std::move(budget));
      job.documents.push_back(i);
    }
  }
  return absl::OkStatus();
}

// The last of two documents counts, so the restrictions of the first would only seem to apply.
absl::Status CheckTwins(const Job& job) {
  constexpr std::array kRestricting = {
      schema::kAuthKey,    schema::kTeam,      schema::kBudget,   schema::kModelBudget, schema::kRateLimit,
      schema::kSessionCap, schema::kGuardrail, schema::kWorkflow, schema::kMcpServer,   schema::kModelOverride};
  std::map<std::pair<std::string_view, std::string_view>, const std::string*> specs;
  for (int i = 0; i < job.request.documents_size(); ++i) {
    const Plan& plan = job.plans[static_cast<size_t>(i)];
    const std::string& spec = job.request.documents(i).spec();
    const auto [first, is_new] = specs.try_emplace({plan.kind, plan.id}, &spec);
    if (!is_new && std::ranges::contains(kRestricting, plan.kind) && ParseJson(*first->second) != ParseJson(spec)) {
      return AtDocument(i, InvalidArgument("would replace an earlier document of the same name; merge the two"));
    }
  }
  return absl::OkStatus();
}

absl::Status PlanDocuments(const Deps& deps, Job& job) {
  const v1::ApplyRequest& r = job.request;
  AURORA_RETURN_IF_ERROR(CheckApply(r));
  const auto in_use = std::make_shared<SecretsInUse>();
  const auto disables = std::make_shared<DisablesOfApplies>();
  job.plans.reserve(static_cast<size_t>(r.documents_size()));
  for (int i = 0; i < r.documents_size(); ++i) {
    const v1::ApplyDocument& document = r.documents(i);
    absl::StatusOr<Plan> plan = PlanOf({deps, job.caller, document.name(), document.spec(), job.now_ms, r.owner(),
                                        r.enable_own_keys(), in_use, r.unread_secrets(), disables},
                                       document.kind());
    AURORA_RETURN_IF_ERROR(AtDocument(i, plan.status()));
    job.plans.push_back(*std::move(plan));
    job.documents.push_back(i);
  }

  AURORA_RETURN_IF_ERROR(CheckTwins(job));

  const bool is_put_of_team = job.plans.size() == 1 && job.plans.front().kind == schema::kTeam;
  if (!job.caller.if_match.empty() || (is_put_of_team && !job.caller.if_none_match.empty())) {
    AURORA_RETURN_IF_ERROR(AddPrecondition(deps, job));
  }
  return AddBudgetsOfTeams(deps, job);
}

// The rows as they would be, with their warnings.
void Finish(const Deps& deps, const std::shared_ptr<Job>& job, const Reply<v1::ApplyResponse>& reply) {
  // This may repeat an apply whose revocation has not reached every member, and must not succeed sooner than that one.
  if (!job->last.has_value()) {
    job->last = job->stopped_key;
    job->revokes = true;
  }
  if (job->request.dry_run() || !job->last.has_value()) {
    reply(std::move(job->response));
    return;
  }
  ReplyMaybeRevoked(deps.enforcement, *job->last, job->request.options(), job->revokes, std::move(job->response),
                    reply);
}

void RunJob(const Deps& deps, const std::shared_ptr<Job>& job, Reply<v1::ApplyResponse> reply) {
  if (!job->request.dry_run() && deps.rehearsal == nullptr) {
    reply = deps.budgets->AfterApply(std::move(reply));
  }
  TransactWrites(
      deps, [&deps, job](const store::Transaction& tx) { return WriteAll(deps, tx, *job); },
      [&deps, job, reply](absl::Status written) {
        if (!written.ok() && !(job->request.dry_run() && absl::IsCancelled(written))) {
          reply(std::move(written));
          return;
        }
        if (deps.references == nullptr) {
          Finish(deps, job, reply);
          return;
        }
        std::vector<ReferenceFinder::Row> rows;
        rows.reserve(job->rows.size());
        for (const ApplySet::Row& row : job->rows) {
          rows.push_back({row.kind, row.after.id, row.after.resolved});
        }
        for (int i = static_cast<int>(job->rows.size()); i < job->response.documents_size(); ++i) {
          rows.push_back({job->response.documents(i).kind(), job->response.documents(i).name(), std::nullopt});
        }
        deps.references->Look(std::move(rows), [&deps, job, reply](const ReferenceFinder::Lists& lists) {
          for (size_t i = 0; i < lists.size(); ++i) {
            for (const std::string& warning : lists[i]) {
              job->response.mutable_documents(static_cast<int>(i))->add_warnings(warning);
            }
          }
          Finish(deps, job, reply);
        });
      });
}

}  // namespace

void PolicyCalls::Handle(const Caller& c, const v1::ApplyRequest& r, Reply<v1::ApplyResponse> reply) {
  auto job = std::make_shared<Job>();
  job->request = r;
  job->caller = c;
  job->now_ms = deps_.unix_ms();
  if (absl::Status status = PlanDocuments(deps_, *job); !status.ok()) {
    reply(std::move(status));
    return;
  }

  // The budgets of teams follow the documents, and their paths are those of the teams.
  std::vector<ProposedRow> rows;
  for (Plan& plan : std::span(job->plans).first(static_cast<size_t>(r.documents_size()))) {
    rows.push_back({plan.kind, plan.id, std::move(plan.proposed)});
  }
  CheckProposedRows(deps_, c, std::move(rows), [this, job, reply](const std::optional<Widening>& widening) {
    if (widening.has_value()) {
      reply(AtDocument(static_cast<int>(widening->row), widening->error));
    } else {
      RunJob(deps_, job, reply);
    }
  });
}

}  // namespace aurora::admin
