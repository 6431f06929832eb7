#include "dataplane/objects/driver/ledger_client.h"

#include <algorithm>
#include <utility>

#include "aurora/v1/objects.pb.h"
#include "dataplane/objects/billing/usage.h"
#include "shared/crypto/random.h"
#include "shared/log/log.h"

namespace aurora::objects {
namespace {

constexpr Duration kTick = Duration::Seconds(1);
constexpr size_t kObjectsPerPacket = 200;

void ToSpec(const Object& object, v1::StoredObjectSpec* spec) {
  spec->set_provider(object.provider);
  spec->set_id(object.id);
  spec->set_owner(object.owner);
  spec->set_results_of(object.results_of);
  spec->set_named_by_path(object.named_by_path);
  spec->mutable_checked_by()->Add(object.checked_by.begin(), object.checked_by.end());
  if (const Job* const job = object.job.get(); job != nullptr) {
    v1::ObjectJob* const to = spec->mutable_job();
    to->set_auth_key_id(job->auth_key_id);
    to->set_user_path(job->user_path);
    to->set_model(job->model);
    to->set_batch(job->batch);
    to->set_metered(job->metered);
    to->set_budgets(job->budgets);
    to->set_key_tags(std::string(job->tags.fixed()));
    to->set_client_tags(std::string(job->tags.of_client()));
    to->set_paid_input_tokens(job->paid_input_tokens);
    to->set_paid_output_tokens(job->paid_output_tokens);
  }
}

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

}  // namespace

LedgerClient::LedgerClient(uv::Loop& loop, Options options)
    : options_(std::move(options)),
      client_(loop, {options_.runtime_dir, channel::Service::kLedger, kTimeout}),
      tick_(loop, [this] { Tick(); }) {
  tick_.Unref();
}

void LedgerClient::Send(const v1::LedgerRequest& request, Replied done) {
  client_.Call(request.SerializeAsString(), [this, done = std::move(done)](const channel::Result& result) {
    options_.refresh();
    v1::LedgerResponse response;
    if (!result.ok() || !response.ParseFromString(*result)) {
      done(kFailed, {});
      return;
    }
    done(response.result() == v1::LedgerResponse::DONE       ? kDone
         : response.result() == v1::LedgerResponse::DECLINED ? kDeclined
                                                             : kFailed,
         response.page());
  });
}

void LedgerClient::Record(std::vector<Object> objects, Done done) {
  const bool begun = !snapshot().objects->keys().empty();
  if (!begun && uv::Loop::Now() < declined_until_) {
    done(kDeclined);
    return;
  }
  if (begun && objects.empty()) {
    done(client_.Connect().ok() ? kDone : kFailed);
    return;
  }
  v1::LedgerRequest request;
  while (!objects.empty() && static_cast<size_t>(request.record_size()) < kObjectsPerPacket) {
    ToSpec(objects.back(), request.add_record());
    objects.pop_back();
  }
  Send(request, [this, rest = std::move(objects), done = std::move(done)](int result, std::string_view /*page*/) {
    if (result == kDeclined) {
      declined_until_ = uv::Loop::Now() + kTick;
    }
    if (result == kDone && !rest.empty()) {
      Record(rest, done);
    } else {
      done(result);
    }
  });
}

void LedgerClient::Forget(const Object& object) {
  v1::LedgerRequest request;
  ToSpec(object, request.mutable_forget());
  Send(request, [](int /*result*/, std::string_view /*page*/) {});  // a row that stays does no harm
}

void LedgerClient::Charge(Bill bill) {
  const bool covered = std::any_of(claims_.begin(), claims_.end(), [&bill](const auto& pending) {
    const Bill& other = pending.second.bill;
    return other.object->id == bill.object->id && other.object->provider == bill.object->provider &&
           other.results >= bill.results && (other.last || !bill.last);
  });
  if (!covered) {
    const uint64_t token = crypto::RandomU64() | 1;
    const uint64_t from = bill.object->job->billed_results;
    claims_.emplace(token, Claim{std::move(bill), from, uv::Loop::Now() + kClaimPatience});
    SendClaim(token);
  }
}

void LedgerClient::ReadPage(uint32_t node_tag, std::string_view owner, std::string_view id, size_t offset,
                            Peers::Done done) {
  v1::LedgerRequest request;
  v1::ReadResponse* const read = request.mutable_read();
  read->set_node_tag(node_tag);
  read->set_auth_key_id(std::string(owner));
  read->set_id(std::string(id));
  read->set_offset(offset);
  Send(request, [done = std::move(done)](int result, std::string_view page) {
    done(result == kDone ? Result::kFound : result == kDeclined ? Result::kNotFound : Result::kUnavailable, page);
  });
}

void LedgerClient::ReadKeyUsage(const model::KeyUsageQuery& query, UsageDone done) {
  v1::LedgerRequest request;
  v1::ReadKeyUsage* const read = request.mutable_key_usage();
  read->set_auth_key_id(query.auth_key_id);
  read->set_user_path(query.user_path);
  read->set_since_unix_s(query.since_unix_s);
  read->set_until_unix_s(query.until_unix_s);
  Send(request, [done = std::move(done)](int result, std::string_view page) {
    done(result == kDone && !page.empty() ? 200 : result == kDeclined ? 429 : 503, page);
  });
}

void LedgerClient::SendClaim(uint64_t token) {
  Claim& claim = claims_.at(token);
  claim.sent = true;
  v1::LedgerRequest request;
  v1::ClaimUsage* const wire = request.mutable_claim();
  wire->set_provider(claim.bill.object->provider);
  wire->set_id(claim.bill.object->id);
  wire->set_from(claim.from);
  wire->set_to(claim.bill.results);
  wire->set_last(claim.bill.last);
  wire->set_token(token);
  Send(request, [this, token](int result, std::string_view /*page*/) { OnClaimed(token, result); });
}

void LedgerClient::OnClaimed(uint64_t token, int result) {
  Claim& claim = claims_.at(token);
  std::optional<uint64_t> from;
  if (result == kDeclined) {
    from = UnchargedFrom(claim.bill, *snapshot().objects);
    claim.from = from.value_or(claim.from);
  }
  const bool again = result == kFailed || from.has_value();
  if (again && uv::Loop::Now() < claim.give_up) {
    claim.sent = false;
    if (!tick_.active()) {
      tick_.StartRepeating(kTick);
    }
    return;
  }
  if (result == kDone) {
    Spend(claim.bill, claim.from);
  } else if (again) {
    log::Warn("the usage of a job was not charged, because no node granted the claim",
              {{"provider", claim.bill.object->provider}, {"object", claim.bill.object->id}});
  }
  claims_.erase(token);
}

void LedgerClient::Spend(const Bill& bill, uint64_t from) const {
  const Job& job = *bill.object->job;
  const bool counts = options_.charges != nullptr && snapshot().counts;
  const std::shared_ptr<const model::AuthKey> key = counts ? KeyOf(snapshot(), *bill.object) : nullptr;
  for (const Usage& usage : SumByModel(bill.usage, from)) {
    model::UsageRecord record;
    record.request_id = bill.object->id;
    record.auth_key_id = job.auth_key_id;
    record.user_path = job.user_path;
    record.tags = job.tags;
    record.provider = bill.object->provider;
    record.model = usage.model;
    record.endpoint = job.batch ? model::Endpoint::kBatches : bill.endpoint;
    record.metered = job.metered;
    record.status = 200;
    record.started_unix_us = options_.refresh();
    record.tokens = usage.tokens;
    record.cost_source = usage.cost_source;
    record.cost_nano_usd = usage.nano_usd;
    record.prompt_cache_savings_nano_usd = usage.prompt_cache_savings_nano_usd;
    record.credential_id = usage.credential_id;
    options_.usage(record);
    if (counts) {
      const bool of_person = model::ParentPath(job.user_path) == (key->user_path.empty() ? "/" : key->user_path);
      options_.charges->Spend(snapshot(), *key, job.budgets, {usage.tokens.input + usage.tokens.output, usage.nano_usd},
                              {.path = of_person ? std::string_view(job.user_path) : "", .record = &record});
    }
  }
}

void LedgerClient::Tick() {
  options_.refresh();
  std::vector<uint64_t> due;
  for (const auto& [token, claim] : claims_) {
    if (!claim.sent) {
      due.push_back(token);
    }
  }
  for (const uint64_t token : due) {
    SendClaim(token);
  }
  if (claims_.empty()) {
    tick_.Stop();
  }
}

}  // namespace aurora::objects
