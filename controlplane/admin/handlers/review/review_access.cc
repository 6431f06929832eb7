// ReviewAccess: the keys and admin tokens that an auditor would ask about. Source: docs/reference/access-review.md.
#include <algorithm>
#include <array>
#include <memory>
#include <ranges>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "controlplane/admin/handlers/access/admin_tokens.h"
#include "controlplane/admin/handlers/access/token_uses.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/listing.h"
#include "controlplane/admin/handlers/people/block_effects.h"
#include "controlplane/admin/handlers/people/names.h"
#include "controlplane/admin/handlers/review/survey_call.h"
#include "controlplane/admin/sums/grouping.h"
#include "controlplane/admin/usage/summary.h"
#include "controlplane/admin/usage_copies/keeper.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/rbac/rights.h"
#include "controlplane/policy/store/values.h"
#include "controlplane/service/on_worker.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

constexpr std::array<std::pair<std::string_view, std::string_view>, 5> kConcerns = {{
    {"no_budget", "No budget"},
    {"no_owner", "No owner"},
    {"no_expiry", "No expiry"},
    {"unused", "Not used for 90 days"},
    {"provider_admin", "May administer provider accounts"},
}};
constexpr std::string_view kReviewedKey = "key";

// One review. Each step starts the next one, so only one thread at a time uses it.
class AccessReview : public std::enable_shared_from_this<AccessReview> {
 public:
  AccessReview(const Deps& deps, traffic::Worker& worker, bool sees_tokens, v1::ReviewAccessRequest request,
               Reply<v1::ReviewAccessResponse> reply)
      : deps_(deps),
        worker_(worker),
        sees_tokens_(sees_tokens),
        request_(std::move(request)),
        reply_(std::move(reply)),
        now_s_(deps.unix_ms() / 1000),
        unused_since_s_(sums::StartOf(sums::TimeUnit::kDay, now_s_) - kUnusedDays * sums::kDayS),
        paths_(kinds::AskedUserPath(request_.filter().user_path())) {}

  void Start() {
    CollectTokenUses(deps_, [self = shared_from_this()](const v1::TokenUses& uses) {
      self->uses_ = uses;
      self->deps_.store->Read([self](store::Reader& reader) { return self->Read(reader); },
                              [self](const absl::Status& read) { read.ok() ? self->ReadUsage() : self->reply_(read); });
    });
  }

 private:
  template <class Credential>
  bool Works(const Credential& credential) const {
    return !credential.has_expires_at() || credential.expires_at().seconds() > now_s_;
  }

  template <class Credential>
  v1::ReviewedCredential& Add(std::string_view kind, std::string_view id, const Credential& credential,
                              const std::string& owner) {
    v1::ReviewedCredential& added = *out_.add_credentials();
    added.set_kind(std::string(kind));
    added.set_id(std::string(id));
    added.set_name(credential.name());
    added.set_user_path(credential.user_path());
    added.set_owner(owner);
    *added.mutable_created_at() = credential.created_at();
    if (owner.empty()) {
      added.add_concerns("no_owner");
    }
    if (!credential.has_expires_at()) {
      added.add_concerns("no_expiry");
    }
    return added;
  }

  void AddKey(std::string_view id, const v1::AuthKeyResolved& key) {
    const v1::AuthKeySpec& spec = key.spec();
    const bool is_asked = paths_.empty() || access::Covers(paths_, spec.user_path());
    if (!is_asked || !key.enabled() || key.has_deactivated_at() || !Works(spec)) {
      return;
    }
    v1::ReviewedCredential& added = Add(kReviewedKey, id, spec, spec.owner());
    if (spec.provider_admin()) {
      added.add_concerns("provider_admin");
    }
    out_.set_keys(out_.keys() + 1);
    budget_query_.add_callers()->set_auth_key_id(std::string(id));
  }

  void AddToken(v1::AdminToken token) {
    if (!Works(token) || !(paths_.empty() || paths_ == "/" || access::Covers(paths_, token.user_path()))) {
      return;
    }
    SetLastUse(uses_, token);
    v1::ReviewedCredential& added = Add("admin_token", token.id(), token, token.owner());
    if (token.has_last_used_at()) {
      *added.mutable_last_used_at() = token.last_used_at();
    }
    if (std::max({token.created_at().seconds(), token.last_used_at().seconds(), uses_.known_since_unix_s()}) <
        unused_since_s_) {
      added.add_concerns("unused");
    }
    out_.set_admin_tokens(out_.admin_tokens() + 1);
  }

  absl::Status Read(store::Reader& reader) {
    v1::AuthKeyResolved key;
    AURORA_RETURN_IF_ERROR(
        store::VisitAllValues(reader, schema::kAuthKey, [&](std::string_view id, std::string_view value) {
          if (key.ParseFromArray(value.data(), static_cast<int>(value.size()))) {
            AddKey(id, key);
          }
          return true;
        }));
    if (sees_tokens_) {
      AURORA_ASSIGN_OR_RETURN(const std::vector<v1::AdminToken> tokens, ReadAdminTokens(reader));
      AURORA_ASSIGN_OR_RETURN(const people::SharedDirectory directory, deps_.directory->Read(reader.db()));
      for (const v1::AdminToken& token : tokens) {
        if (!HasBlockOfCluster(*directory, token.owner())) {
          AddToken(token);
        }
      }
    }
    return absl::OkStatus();
  }

  void ReadUsage() {
    v1::GetUsageSummaryRequest recent;
    recent.set_group_by("auth_key");
    recent.mutable_since()->set_seconds(unused_since_s_);
    deps_.usage->Summarize(recent, {.latencies = false, .reuse = !request_.page_token().empty()},
                           [self = shared_from_this()](const absl::StatusOr<UsageKeeper::SharedReport>& report) {
                             OnWorker(self->worker_, self->reply_,
                                      [self, report]() -> absl::StatusOr<v1::ReviewAccessResponse> {
                                        AURORA_RETURN_IF_ERROR(report.status());
                                        return self->Finish(**report);
                                      });
                           });
  }

  void JudgeKey(const traffic::Report& usage, const std::set<std::string_view>& without_budget,
                v1::ReviewedCredential& key) const {
    if (without_budget.contains(key.id())) {
      key.add_concerns("no_budget");
    }
    const auto used = usage.groups.find({key.id()});
    if (used != usage.groups.end()) {
      key.mutable_last_used_at()->set_seconds(used->second.last_start_s);
    }
    // A forgotten client whose attempts all fail does not keep a key in use.
    const bool has_served = used != usage.groups.end() && used->second[sums::kRequests] > used->second[sums::kErrors];
    if (!has_served && key.created_at().seconds() < unused_since_s_) {
      key.add_concerns("unused");
    }
  }

  void CountConcerns() {
    for (const auto& [name, title] : kConcerns) {
      v1::ConcernCount& count = *out_.add_concerns();
      count.set_concern(std::string(name));
      count.set_title(std::string(title));
      for (const v1::ReviewedCredential& one : out_.credentials()) {
        const int32_t has_it = std::ranges::contains(one.concerns(), name) ? 1 : 0;
        one.kind() == kReviewedKey ? count.set_keys(count.keys() + has_it)
                                   : count.set_admin_tokens(count.admin_tokens() + has_it);
      }
    }
  }

  absl::StatusOr<v1::ReviewAccessResponse> Finish(const traffic::Report& usage) {
    budget_query_.set_only_budgets(true);
    AURORA_ASSIGN_OR_RETURN(const v1::AccessResult budgets, CallSurvey(*deps_.config, budget_query_));
    const std::set<std::string_view> without_budget(budgets.keys_without_budget().begin(),
                                                    budgets.keys_without_budget().end());
    auto& credentials = *out_.mutable_credentials();
    for (v1::ReviewedCredential& one : credentials) {
      if (one.kind() == kReviewedKey) {
        JudgeKey(usage, without_budget, one);
      }
    }
    CountConcerns();

    const auto is_omitted = [&wanted = request_.concern()](const v1::ReviewedCredential& one) {
      return wanted.empty() ? one.concerns().empty() : !std::ranges::contains(one.concerns(), wanted);
    };
    credentials.erase(std::remove_if(credentials.begin(), credentials.end(), is_omitted), credentials.end());
    out_.mutable_nodes()->Add(usage.nodes.begin(), usage.nodes.end());
    if (out_.admin_tokens() > 0 && uses_.known_since_unix_s() >= unused_since_s_) {
      out_.add_notes("The use of admin tokens has been recorded only since " +
                     sums::TimeLabel(sums::TimeUnit::kDay, uses_.known_since_unix_s()) +
                     ", so none of them counts as unused yet.");
    }
    AURORA_RETURN_IF_ERROR(Arrange(QueryOf(request_, "name"), &out_));
    return std::move(out_);
  }

  const Deps& deps_;
  traffic::Worker& worker_;
  const bool sees_tokens_;
  const v1::ReviewAccessRequest request_;
  const Reply<v1::ReviewAccessResponse> reply_;
  const int64_t now_s_;
  const int64_t unused_since_s_;
  const std::string paths_;
  v1::TokenUses uses_;
  v1::AccessQuery budget_query_;
  v1::ReviewAccessResponse out_;
};

}  // namespace

void TrafficCalls::Handle(const Caller& c, const v1::ReviewAccessRequest& r,
                          const Reply<v1::ReviewAccessResponse>& reply) {
  if (!r.concern().empty() && !std::ranges::contains(kConcerns | std::views::keys, r.concern())) {
    reply(kinds::Bad("concern", kinds::Quote(r.concern()) +
                                    " is unknown; allowed are no_budget, no_owner, no_expiry, unused, provider_admin"));
    return;
  }
  std::make_shared<AccessReview>(deps_, trials_, /*sees_tokens=*/c.role != access::kTeam, r, reply)->Start();
}

}  // namespace aurora::admin
