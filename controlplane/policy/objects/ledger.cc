#include "controlplane/policy/objects/ledger.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "controlplane/peers/calls.h"
#include "controlplane/policy/kinds/stored_object.h"
#include "shared/base/status.h"
#include "shared/crypto/random.h"
#include "shared/log/log.h"
#include "shared/schema/kinds.h"

namespace aurora::objects {
namespace {

using Edited = absl::StatusOr<std::optional<replication::Write>>;
using Response = v1::LedgerResponse;

constexpr Duration kEnforcedWithin = Duration::Seconds(1);

replication::Write WriteOf(std::string spec, bool deleted = false) {
  replication::Write write;
  write.spec = std::move(spec);
  write.deleted = deleted;
  return write;
}

template <class Named>
store::WriteRequest ObjectWrite(const Named& object, store::Edit edit) {
  return {std::string(schema::kStoredObject), object.provider() + "/" + object.id(), std::move(edit)};
}

bool WasGranted(const v1::ObjectJob& job, uint64_t token) {
  return job.claim() == token || std::ranges::count(job.earlier_claims(), token) > 0;
}

// See ClaimUsage.token.
bool GivesUp(uint64_t token) {
  return token != 0 && token % 2 == 0;
}

void SetClaim(uint64_t token, v1::ObjectJob& job) {
  constexpr int kEarlierClaimsMax = 8;
  if (job.claim() != 0) {
    job.add_earlier_claims(job.claim());
  }
  if (job.earlier_claims_size() > kEarlierClaimsMax) {
    job.mutable_earlier_claims()->erase(job.earlier_claims().begin());
  }
  job.set_claim(token);
}

// AlreadyExists: another claim has that part.
Edited Claimed(const v1::ClaimUsage& claim, const store::Entry& row) {
  v1::StoredObjectSpec spec;
  if (row.row.empty()) {
    return absl::UnavailableError("the object's row has not arrived yet");
  }
  if (!row.resolved.has_value()) {
    // The object was deleted right after it was read. The row comes back, so that no second claim is granted.
    spec.set_provider(claim.provider());
    spec.set_id(claim.id());
    spec.mutable_job()->set_billed_results(claim.from());
  } else if (!spec.ParseFromString(*row.resolved)) {
    return Internal("a stored value does not parse");
  }
  v1::ObjectJob* const job = spec.mutable_job();
  if (WasGranted(*job, claim.token())) {
    if (WasGrantedElsewhere(claim, row.row)) {
      return absl::AlreadyExistsError("it was granted twice");
    }
    return std::nullopt;
  }
  if (GivesUp(claim.token()) && GivesUp(job->claim())) {
    return absl::AlreadyExistsError("it is given up already");
  }
  if (job->billed() || job->billed_results() != claim.from()) {
    return absl::AlreadyExistsError("it is charged already");
  }
  job->set_billed_results(claim.to());
  job->set_billed(claim.last());
  SetClaim(claim.token(), *job);
  return WriteOf(spec.SerializeAsString());
}

// It writes nothing. AlreadyExists: a concurrent claim has won.
Edited Confirmed(const v1::ClaimUsage& claim, const store::Entry& row) {
  v1::StoredObjectSpec spec;
  if (row.resolved.has_value() && spec.ParseFromString(*row.resolved) && !WasGranted(spec.job(), claim.token())) {
    return absl::AlreadyExistsError("another node has granted it first");
  }
  return std::nullopt;
}

ObjectLedger::Result ResultOf(const ObjectLedger::Responses& responses) {
  Response response;
  return responses.size() == 1 && responses[0].ok() && response.ParseFromString(*responses[0]) ? response.result()
                                                                                               : Response::FAILED;
}

}  // namespace

bool WasGrantedElsewhere(const v1::ClaimUsage& claim, const replication::Row& row) {
  return std::ranges::any_of(row.siblings, [&claim](const replication::Sibling& sibling) {
    v1::StoredObjectSpec spec;
    if (sibling.deleted || !spec.ParseFromString(sibling.spec) || WasGranted(spec.job(), claim.token())) {
      return false;
    }
    return spec.job().billed() || spec.job().billed_results() > claim.from();
  });
}

void ObjectLedger::Handle(const v1::LedgerRequest& request, Done done) {
  if (request.has_claim()) {
    Claim(request.claim(), std::move(done));
  } else if (request.has_forget()) {
    const auto erase = [](const store::EditContext& context) -> Edited {
      return context.current.resolved.has_value() ? std::optional(WriteOf("", true)) : std::nullopt;
    };
    Write({ObjectWrite(request.forget(), erase)}, std::move(done));
  } else {
    BeginIsolation([this, request, done = std::move(done)](Result result) {
      result == Response::DONE ? Record(request, done) : done(result);
    });
  }
}

void ObjectLedger::Record(const v1::LedgerRequest& request, Done done) {
  Writes writes;
  for (const v1::StoredObjectSpec& object : request.record()) {
    writes.push_back(ObjectWrite(object, [object](const store::EditContext& c) -> Edited {
      // The name of a file that has expired at Google belongs to whoever uploads the next one.
      v1::StoredObjectSpec old;
      const bool is_free =
          !c.current.resolved.has_value() || (object.named_by_path() && old.ParseFromString(*c.current.resolved) &&
                                              old.named_by_path() && old.owner() != object.owner());
      return is_free ? std::optional(WriteOf(object.SerializeAsString())) : std::nullopt;
    }));
  }
  Write(std::move(writes), std::move(done));
}

void ObjectLedger::BeginIsolation(Done done) {
  beginning_.push_back(std::move(done));
  if (beginning_.size() > 1) {
    return;
  }
  const Done finish = [this](Result result) {
    for (const Done& waiting : std::exchange(beginning_, {})) {
      waiting(result);
    }
  };
  const auto make_key = [this, finish] {
    v1::ObjectKeySpec key;
    key.set_secret(crypto::RandomBytes(kinds::kObjectKeyBytes));
    key.set_created_unix_s(deps_.unix_ms() / 1000);
    const auto edit = [spec = key.SerializeAsString()](const store::EditContext&) -> Edited { return WriteOf(spec); };
    Write({{std::string(schema::kObjectKey), crypto::UuidV4(), edit}}, finish);
  };
  const auto found = std::make_shared<std::vector<store::Entry>>();
  const auto next = [found, finish, make_key](const absl::Status& status) {
    if (!status.ok() || !found->empty()) {
      finish(status.ok() ? Response::DONE : Response::FAILED);
    } else {
      make_key();
    }
  };
  deps_.store->Read(
      [found](store::Reader& reader) -> absl::Status {
        AURORA_ASSIGN_OR_RETURN(*found, reader.List(schema::kObjectKey, "", 1));
        return absl::OkStatus();
      },
      [post = deps_.post, next](const absl::Status& status) { post([next, status] { next(status); }); });
}

// All nodes ask the same one, so that two which read a job at the same time do not both charge it.
void ObjectLedger::Claim(const v1::ClaimUsage& claim, Done done) {
  if (!deps_.live_nodes) {
    Grant(claim, std::move(done));
    return;
  }
  const auto ask = [this, claim, done = std::move(done)](const std::vector<std::string>& nodes) {
    const auto lowest = std::min_element(nodes.begin(), nodes.end());
    if (lowest == nodes.end() || *lowest >= deps_.node_id) {
      Grant(claim, done);
      return;
    }
    deps_.ask_peers(*lowest, peers::kClaimUsage.name, claim.SerializeAsString(),
                    [post = deps_.post, done](const Responses& responses) {
                      post([done, result = ResultOf(responses)] { done(result); });
                    });
  };
  deps_.live_nodes(
      [post = deps_.post, ask](const std::vector<std::string>& nodes) { post([ask, nodes] { ask(nodes); }); });
}

void ObjectLedger::Grant(const v1::ClaimUsage& claim, Done done) {
  if (claim.id().empty()) {
    done(Response::DONE);
    return;
  }

  if (synced_ || !deps_.synced || deps_.now() - started_ >= kSyncPatience) {
    WriteClaim(claim, std::move(done));
    return;
  }

  const auto decide = [this, claim, done = std::move(done)](bool synced) {
    if (synced) {
      synced_ = true;
      WriteClaim(claim, done);
    } else {
      done(Response::FAILED);
    }
  };
  deps_.synced([post = deps_.post, decide](bool synced) { post([decide, synced] { decide(synced); }); });
}

// While nodes disagree on which of them live, two may grant the same part at once. The later one has received the
// earlier grant by the time its own is enforced, and withdraws.
void ObjectLedger::WriteClaim(const v1::ClaimUsage& claim, Done done) {
  const auto grant = [claim](const store::EditContext& context) { return Claimed(claim, context.current); };
  const auto confirm = [claim](const store::EditContext& context) { return Confirmed(claim, context.current); };
  Write({ObjectWrite(claim, grant)},
        [this, check = ObjectWrite(claim, confirm), done = std::move(done)](Result result) {
          if (result == Response::DONE && deps_.live_nodes) {
            Write({check}, done, Await::kCommit);
          } else {
            done(result);
          }
        });
}

void ObjectLedger::Write(Writes writes, Done done, Await await) {
  const auto last = std::make_shared<store::Entry>();
  const auto committed = [this, last, await, done = std::move(done)](const absl::Status& status) {
    if (!status.ok() && !absl::IsAlreadyExists(status)) {
      log::Warn("the row of a stored object was not written", {{"why", status}});
      done(Response::FAILED);
    } else if (!status.ok() || last->kind.empty() || await == Await::kCommit) {
      done(status.ok() ? Response::DONE : Response::DECLINED);
    } else {
      deps_.await_enforced(*last, kEnforcedWithin,
                           [post = deps_.post, done] { post([done] { done(Response::DONE); }); });
    }
  };
  deps_.store->Transact(
      [writes = std::move(writes), last](const store::Transaction& transaction) -> absl::Status {
        for (const store::WriteRequest& write : writes) {
          AURORA_ASSIGN_OR_RETURN(store::WriteResult result, transaction.write(write));
          if (result.entry.seq >= last->seq) {
            *last = std::move(result.entry);
          }
        }
        return absl::OkStatus();
      },
      [post = deps_.post, committed](const absl::Status& status) { post([committed, status] { committed(status); }); });
}

}  // namespace aurora::objects
