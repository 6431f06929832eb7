#include "dataplane/objects/driver/job_charger.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "dataplane/base/types/estimates.h"
#include "dataplane/objects/billing/usage.h"
#include "dataplane/objects/rows/rows.h"
#include "shared/crypto/random.h"
#include "shared/log/log.h"

namespace aurora::objects {
namespace {

constexpr Duration kClaimAgainAfter = Duration::Seconds(1);

// The snapshot knows keys only by their secrets. For a deleted key, the limits of its path still count.
std::shared_ptr<const model::AuthKey> KeyOf(const model::Snapshot& snapshot, const Object& object) {
  for (const auto& shard : snapshot.key_shards) {
    if (shard == nullptr) {
      continue;
    }
    for (const auto& [hash, secret] : *shard) {
      if (secret.key->id == object.job->auth_key_id) {
        return secret.key;
      }
    }
  }
  auto key = std::make_shared<model::AuthKey>();
  key->id = object.job->auth_key_id;
  key->user_path = object.owner;
  return key;
}

uint64_t NewToken(const Bill& bill) {
  const uint64_t odd = crypto::RandomU64() | 3;
  return bill.gives_up ? odd - 1 : odd;
}

v1::ClaimUsage ClaimOf(const Bill& bill, uint64_t from, uint64_t token) {
  v1::ClaimUsage claim;
  claim.set_provider(bill.object->provider);
  claim.set_id(bill.object->id);
  claim.set_from(from);
  claim.set_to(bill.results);
  claim.set_last(bill.last);
  claim.set_token(token);
  return claim;
}

v1::PendingCharge EntryOf(const Bill& bill, uint64_t from, uint64_t token) {
  v1::PendingCharge entry;
  *entry.mutable_claim() = ClaimOf(bill, from, token);
  *entry.mutable_object() = SpecOf(*bill.object);
  entry.set_interaction(bill.endpoint == model::Endpoint::kInteractions);
  for (const Usage& usage : UsageToCharge(bill, from)) {
    v1::PendingCharge::Usage* const to = entry.add_usage();
    const std::vector<int64_t> counts = CountsOf(usage.tokens);
    to->set_model(usage.model);
    to->mutable_counts()->Add(counts.begin(), counts.end());
    to->set_service_tier(static_cast<uint32_t>(usage.tokens.tier));
    to->set_cost_source(static_cast<uint32_t>(usage.cost_source));
    to->set_nano_usd(usage.nano_usd);
    to->set_prompt_cache_savings_nano_usd(usage.prompt_cache_savings_nano_usd);
    to->set_credential_id(usage.credential_id);
    to->set_partly_priced(usage.partly_priced);
    to->set_unread(usage.unread);
    to->set_response_model(usage.response_model);
  }
  return entry;
}

// Returns "" if the provider no longer has this credential.
const char* LastingCredentialId(const model::Catalog& catalog, std::string_view provider, std::string_view id) {
  if (const auto found = catalog.provider_by_name.find(provider); found != catalog.provider_by_name.end()) {
    for (const model::Credential& credential : catalog.providers[found->second].credentials) {
      if (credential.id == id) {
        return credential.lasting_id;
      }
    }
  }
  return "";
}

Bill BillFrom(const v1::PendingCharge& entry, const model::Catalog& catalog) {
  Bill bill{.object = std::make_shared<const Object>(ObjectFrom(entry.object())),
            .results = entry.claim().to(),
            .last = entry.claim().last(),
            .endpoint = entry.interaction() ? model::Endpoint::kInteractions : model::Endpoint::kResponses,
            .gives_up = GivesUp(entry.claim().token())};
  for (const v1::PendingCharge::Usage& usage : entry.usage()) {
    model::TokenCounts tokens = TokensOfCounts({usage.counts().begin(), usage.counts().end()});
    tokens.tier = static_cast<model::ServiceTier>(usage.service_tier());
    bill.usage.push_back({.model = usage.model(),
                          .tokens = tokens,
                          .cost_source = static_cast<model::CostSource>(usage.cost_source()),
                          .nano_usd = usage.nano_usd(),
                          .prompt_cache_savings_nano_usd = usage.prompt_cache_savings_nano_usd(),
                          .credential_id = LastingCredentialId(catalog, bill.object->provider, usage.credential_id()),
                          .partly_priced = usage.partly_priced(),
                          .unread = usage.unread(),
                          .response_model = usage.response_model()});
  }
  return bill;
}

model::UsageRecord RecordOf(const Bill& bill, const Usage& usage, int64_t unix_us) {
  const Job& job = *bill.object->job;
  model::UsageRecord record;
  record.request_id = bill.object->id;
  record.auth_key_id = job.auth_key_id;
  record.user_path = job.user_path;
  record.tags = job.tags;
  record.provider = bill.object->provider;
  record.model = usage.model;
  record.response_model = usage.response_model;
  record.endpoint = job.batch ? model::Endpoint::kBatches : bill.endpoint;
  if (job.tuning) {
    record.endpoint = model::Endpoint::kOther;
    record.operation = model::kTuningOperation;
  }
  record.metered = job.metered;
  record.status = 200;
  record.started_unix_us = unix_us;
  record.tokens = usage.tokens;
  record.cost_source = usage.cost_source;
  record.cost_nano_usd = usage.nano_usd;
  record.partly_priced = usage.partly_priced;
  record.prompt_cache_savings_nano_usd = usage.prompt_cache_savings_nano_usd;
  record.credential_id = usage.credential_id;
  record.unread = !usage.unread.empty();
  record.error = usage.unread;
  return record;
}

}  // namespace

JobCharger::JobCharger(uv::Loop& loop, Options options)
    : options_(std::move(options)), tick_(loop, [this] { Tick(); }) {
  tick_.Unref();
}

void JobCharger::Charge(Bill bill) {
  const bool covered = std::ranges::any_of(claims_, [&bill](const auto& pending) {
    const Bill& other = pending.second.bill;
    const bool same_job = other.object->id == bill.object->id && other.object->provider == bill.object->provider;
    return same_job && other.results >= bill.results && (other.last || !bill.last);
  });
  if (!covered) {
    const uint64_t from = bill.object->job->billed_results;
    Begin({.bill = std::move(bill), .from = from, .give_up = uv::Loop::Now() + kPatience, .send_at = {}});
  }
}

void JobCharger::Begin(Claim claim) {
  const uint64_t token = NewToken(claim.bill);
  std::string entry = EntryOf(claim.bill, claim.from, token).SerializeAsString();

  // Budgets must count a job even if the disk is full.
  SendLater(claims_.emplace(token, std::move(claim)).first->second);
  options_.journal.save(token, std::move(entry), [this, token] { Send(token); });
}

void JobCharger::Resume(uint64_t token, std::string_view entry) {
  v1::PendingCharge pending;
  if (!pending.ParseFromArray(entry.data(), static_cast<int>(entry.size())) || !pending.object().has_job()) {
    options_.journal.settle(token, {});
    return;
  }
  claims_.emplace(token, Claim{.bill = BillFrom(pending, *snapshot().catalog),
                               .from = pending.claim().from(),
                               .give_up = uv::Loop::Now() + kPatience,
                               .send_at = {},
                               .resumed = true});
  Send(token);
}

void JobCharger::SendLater(Claim& claim) {
  claim.send_at = uv::Loop::Now() + kClaimAgainAfter;
  if (!tick_.active()) {
    tick_.StartRepeating(kClaimAgainAfter / 2);
  }
}

void JobCharger::Send(uint64_t token) {
  const auto found = claims_.find(token);
  if (found == claims_.end() || found->second.send_at == Instant::Never()) {
    return;
  }
  Claim& claim = found->second;
  claim.send_at = Instant::Never();
  options_.send(ClaimOf(claim.bill, claim.from, token), [this, token](int result) { OnClaimed(token, result); });
}

void JobCharger::OnClaimed(uint64_t token, int result) {
  const bool patient = uv::Loop::Now() < claims_.at(token).give_up;
  if (result == Ledger::kFailed && patient) {
    SendLater(claims_.at(token));
    return;
  }

  Claim claim = std::move(claims_.extract(token).mapped());
  if (result == Ledger::kDone) {
    options_.journal.settle(token, Spend(claim));
    return;
  }
  if (result == Ledger::kFailed) {
    log::Warn("the usage of a job was not charged, because no node granted the claim",
              {{"provider", claim.bill.object->provider}, {"object", claim.bill.object->id}});
    // Only the response may have been lost, so the next start tries once more.
    if (claim.resumed) {
      options_.journal.settle(token, {});
    }
    return;
  }

  options_.journal.settle(token, {});
  const std::optional<uint64_t> from = UnchargedFrom(claim.bill, *snapshot().objects);
  if (!from.has_value() || !patient || claim.resumed) {
    return;
  }
  if (*from != claim.from) {
    claim.from = *from;
    Begin(std::move(claim));
    return;
  }

  // The row of the other claim has not arrived yet, so this one will be declined again.
  SendLater(claims_.emplace(token, std::move(claim)).first->second);
}

// Limits count a job before its rows are written, as they do a request.
std::vector<model::UsageRecord> JobCharger::Spend(const Claim& claim) const {
  const Object& object = *claim.bill.object;
  const Job& job = *object.job;
  const bool counts = options_.charges != nullptr && snapshot().counts;
  const std::shared_ptr<const model::AuthKey> key = KeyOf(snapshot(), object);
  const bool has_path_of_team = key->owner_hash == 0 && key->user_path == job.user_path;

  std::vector<model::UsageRecord> rows;
  for (const Usage& usage : UsageToCharge(claim.bill, claim.from)) {
    model::UsageRecord& record = rows.emplace_back(RecordOf(claim.bill, usage, options_.refresh()));
    record.names_person = !has_path_of_team;
    if (record.unread) {
      log::Warn("the usage of a job is unknown",
                {{"provider", object.provider}, {"object", object.id}, {"why", usage.unread}});
    }
    if (counts && (!record.unread || usage.nano_usd > 0)) {
      const bool of_person = model::ParentPath(job.user_path) == (key->user_path.empty() ? "/" : key->user_path);
      options_.charges->Spend(snapshot(), *key, job.budgets, {usage.tokens.input + usage.tokens.output, usage.nano_usd},
                              {.path = of_person ? std::string_view(job.user_path) : "", .record = &record});
    }
  }
  return rows;
}

void JobCharger::Tick() {
  options_.refresh();
  std::vector<uint64_t> due;
  for (const auto& [token, claim] : claims_) {
    if (claim.send_at <= uv::Loop::Now()) {
      due.push_back(token);
    }
  }
  for (const uint64_t token : due) {
    Send(token);
  }
  if (claims_.empty()) {
    tick_.Stop();
  }
}

}  // namespace aurora::objects
