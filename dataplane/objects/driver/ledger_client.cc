#include "dataplane/objects/driver/ledger_client.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "dataplane/objects/rows/rows.h"
#include "shared/log/log.h"

namespace aurora::objects {
namespace {

constexpr Duration kTick = Duration::Seconds(1);
constexpr size_t kObjectsPerPacket = 200;

}  // namespace

LedgerClient::LedgerClient(uv::Loop& loop, Options options)
    : options_(std::move(options)),
      client_(loop, {options_.runtime_dir, channel::Service::kLedger, kTimeout}),
      charger_(loop, {options_.snapshot, options_.charges, options_.refresh, options_.jobs.journal,
                      [this](const v1::ClaimUsage& claim, Done done) {
                        v1::LedgerRequest request;
                        *request.mutable_claim() = claim;
                        Send(request, [done = std::move(done)](int result, std::string_view) { done(result); });
                      }}),
      record_timer_(loop, [this] { RecordAgain(); }),
      forget_timer_(loop, [this] { ForgetDeletedJobs(); }) {
  record_timer_.Unref();
  forget_timer_.Unref();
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

// A job runs and costs whether or not its request can wait for the control plane.
void LedgerClient::Record(std::vector<Object> objects, Done done) {
  std::vector<Object> jobs;
  std::ranges::copy_if(objects, std::back_inserter(jobs), IsPolled);
  SendRecords(std::move(objects), [this, jobs = std::move(jobs), done = std::move(done)](int result) {
    for (size_t i = 0; result == kFailed && i < jobs.size(); ++i) {
      RecordLater({jobs[i], uv::Loop::Now() + JobCharger::kPatience});
    }
    done(result);
  });
}

void LedgerClient::RecordLater(Waiting job) {
  if (uv::Loop::Now() >= job.until || unrecorded_jobs_.size() >= kWaitingMax) {
    log::Warn("a job will not be charged, because the control plane did not record it",
              {{"provider", job.object.provider}, {"object", job.object.id}});
    return;
  }
  unrecorded_jobs_.push_back(std::move(job));
  if (!record_timer_.active()) {
    record_timer_.Start(kTick);
  }
}

void LedgerClient::RecordAgain() {
  const std::deque<Waiting> jobs = std::exchange(unrecorded_jobs_, {});
  std::vector<Object> objects;
  std::ranges::transform(jobs, std::back_inserter(objects), &Waiting::object);
  SendRecords(std::move(objects), [this, jobs](int result) {
    for (size_t i = 0; result == kFailed && i < jobs.size(); ++i) {
      RecordLater(jobs[i]);
    }
  });
}

void LedgerClient::SendRecords(std::vector<Object> objects, Done done) {
  const bool begun = !snapshot().objects->keys().empty();
  if (begun && objects.empty()) {
    done(client_.Connect().ok() ? kDone : kFailed);
    return;
  }
  v1::LedgerRequest request;
  while (!objects.empty() && static_cast<size_t>(request.record_size()) < kObjectsPerPacket) {
    *request.add_record() = SpecOf(objects.back());
    objects.pop_back();
  }
  Send(request, [this, rest = std::move(objects), done = std::move(done)](int result, std::string_view /*page*/) {
    if (result == kDone && !rest.empty()) {
      SendRecords(rest, done);
    } else {
      done(result);
    }
  });
}

void LedgerClient::Forget(const Object& object) {
  if (object.job == nullptr) {
    SendForget(object);
  } else if (deleted_jobs_.size() < kWaitingMax) {
    deleted_jobs_.push_back({{object.provider, object.id, ""}, uv::Loop::Now() + kDeletedJobStays});
    forget_timer_.StartAt(deleted_jobs_.front().until);
  }
}

void LedgerClient::ForgetDeletedJobs() {
  for (; !deleted_jobs_.empty() && deleted_jobs_.front().until <= uv::Loop::Now(); deleted_jobs_.pop_front()) {
    const Object& job = deleted_jobs_.front().object;
    const ObjectPtr latest = snapshot().objects->Find(job.provider, job.id);
    if (latest != nullptr && !IsPolled(*latest)) {
      SendForget(job);
    }
  }
  forget_timer_.StartAt(deleted_jobs_.empty() ? Instant::Never() : deleted_jobs_.front().until);
}

void LedgerClient::SendForget(const Object& object) {
  v1::LedgerRequest request;
  *request.mutable_forget() = SpecOf(object);
  Send(request, [](int /*result*/, std::string_view /*page*/) {});  // a row that stays does no harm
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

}  // namespace aurora::objects
