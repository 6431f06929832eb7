// Blocks a person, and lifts a block. Source: docs/reference/teams-and-people.md#block-a-person.
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "controlplane/admin/handlers/access/admin_tokens.h"
#include "controlplane/admin/handlers/access/sign_out.h"
#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/people/block_effects.h"
#include "controlplane/admin/handlers/people/names.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/rbac/rights.h"
#include "controlplane/policy/rbac/team_paths.h"
#include "shared/base/user_path.h"
#include "shared/schema/kinds.h"
#include "shared/signin/person.h"

namespace aurora::admin {
namespace {

using MaybeBlockWrite = absl::StatusOr<std::optional<replication::Write>>;

struct BlockTarget {
  std::string person;
  std::string paths;  // one on each line; "": everywhere

  std::string covered() const { return paths.empty() ? "/" : paths; }
};

struct BlockSurvey {
  people::SharedDirectory directory;
  BlockEffects effects;
  bool owns_token = false;
};

template <class Request>
absl::StatusOr<BlockTarget> BlockTargetOf(const Caller& caller, const Request& request) {
  AURORA_RETURN_IF_ERROR(CheckOptions(request.options()));
  AURORA_ASSIGN_OR_RETURN(const std::string person, PersonCalled("name", request.name()));
  v1::UsageFilter under;
  under.set_user_path(kinds::AskedUserPath(request.user_path()));
  AURORA_RETURN_IF_ERROR(kinds::CheckUserPath("user_path", under.user_path()));
  if (caller.role == access::kTeam) {
    AURORA_RETURN_IF_ERROR(team::BoundFilter(caller, &under));
  } else if (under.user_path() == "/") {
    under.clear_user_path();
  }
  return BlockTarget{person, under.user_path()};
}

// Each disable is a fact of its own, so no earlier unblock, apply or undo lifts it.
store::WriteRequest DisablingWrite(std::string_view kind, const std::string& id, store::Attribution audit,
                                   const std::optional<std::string>& spec = std::nullopt) {
  const auto edit = [spec](const store::EditContext& ctx) -> MaybeBlockWrite {
    replication::Write write;
    write.spec = spec;
    write.facts.disables.Add(ctx.dot);
    return write;
  };
  return {std::string(kind), id, edit, std::move(audit)};
}

store::WriteRequest UnblockWrite(const Caller& caller, const std::string& id) {
  const auto edit = [](const store::EditContext& ctx) -> MaybeBlockWrite {
    replication::Write write;
    write.facts.undone = ctx.current.row.facts.disables;
    return write;
  };
  return {std::string(schema::kPersonBlock), id, edit, AuditOf(caller, "unblock")};
}

std::vector<store::WriteRequest> WritesOfBlock(const Caller& caller, const BlockTarget& target,
                                               const BlockEffects& effects, v1::PersonBlockSpec block) {
  std::vector<store::WriteRequest> writes;
  for (const std::string& path : access::TeamPaths(target.paths)) {
    block.set_user_path(path);
    store::Attribution audit = AuditOf(caller, "block");
    audit.detail = block.reason();
    writes.push_back(DisablingWrite(schema::kPersonBlock, target.person + path, audit, block.SerializeAsString()));
  }

  // A session belongs to no team, so a team's block leaves it.
  for (const std::string& id : effects.own_keys) {
    writes.push_back(team::BoundWrite(caller, DisablingWrite(schema::kAuthKey, id, AuditOf(caller, "update"))));
  }
  if (target.paths.empty()) {
    writes.push_back(SignOutWrite(caller, target.person));
  }
  return writes;
}

// All these rows travel in the lane of revocations, so a node that enforces the last one has the others.
template <class Response>
void CommitAndAwait(const Deps& deps, std::vector<store::WriteRequest> writes, const v1::WriteOptions& options,
                    const Response& response, const Reply<Response>& reply) {
  const auto last = std::make_shared<store::Entry>();
  const auto write_all = [writes = std::move(writes), last](const store::Transaction& tx) -> absl::Status {
    for (const store::WriteRequest& write : writes) {
      AURORA_ASSIGN_OR_RETURN(const store::WriteResult result, tx.write(write));
      *last = result.entry;
    }
    return absl::OkStatus();
  };
  TransactWrites(deps, write_all, [=, &deps](const absl::Status& status) {
    status.ok() ? ReplyEnforced(deps.enforcement, *last, options, v1::WAIT_FOR_ALL, response, reply) : reply(status);
  });
}

void WarnOfSettings(const config::Config& config, const BlockTarget& target, v1::BlockPersonResponse& out) {
  if (config.server.jwt.enabled() && config.server.jwt.user_claim.empty()) {
    out.add_warnings("server.jwt.user_claim is unset, so no JWT names a person, and theirs still work");
  }
  if (target.paths.empty() && !config.admin.oidc.issuer.empty() && !people::IsAddress(target.person)) {
    out.add_warnings("the dashboard knows people by their e-mail address; if they have a role, block that name too");
  }
}

v1::BlockPersonResponse DescribeBlock(const Deps& deps, const BlockTarget& target, const BlockEffects& effects) {
  v1::BlockPersonResponse out;
  out.set_person(target.person);
  out.mutable_ended()->Add(effects.ended.begin(), effects.ended.end());
  out.mutable_left_alone()->Add(effects.left_alone.begin(), effects.left_alone.end());
  if (target.paths.empty()) {
    out.add_ended("their sessions, personal keys and JWTs, and their sign-ins, also to the dashboard");
    out.add_ended("requests and MCP calls in which an application names them");
  } else {
    for (const std::string& path : access::TeamPaths(target.paths)) {
      out.add_user_paths(path);
    }
    out.add_ended("all their requests and MCP calls under " + access::TeamPathsText(target.paths));
    out.add_left_alone("their sessions, their admin tokens, and their access to other teams and to the dashboard");
  }

  if (deps.config->server.revoke_running_streams) {
    out.add_ended("the running streams of these");
  } else {
    out.add_left_alone("running streams, because server.revoke_running_streams is false");
  }
  WarnOfSettings(*deps.config, target, out);
  return out;
}

// A second block replaces the reason of the first, which its author may not have seen.
void WarnOfEarlierBlocks(const BlockTarget& target, const people::Directory& directory, const std::string& reason,
                         v1::BlockPersonResponse& out) {
  const std::vector<std::string> paths = access::TeamPaths(target.paths);
  for (auto [at, end] = directory.blocks().equal_range(target.person); at != end; ++at) {
    const v1::PersonBlockSpec& earlier = at->second;
    const bool loses_reason = !earlier.reason().empty() && earlier.reason() != reason;
    if (earlier.active() && loses_reason && std::ranges::contains(paths, earlier.user_path())) {
      out.add_warnings(earlier.actor() + " had already blocked them; this replaces the reason " +
                       kinds::Quote(earlier.reason()));
    }
  }
}

// Returns the writes that lift the blocks within the target, and warns of what still stops the person there.
absl::StatusOr<std::vector<store::WriteRequest>> WritesOfUnblock(const Caller& caller, const BlockTarget& target,
                                                                 const people::Directory& directory,
                                                                 v1::UnblockPersonResponse& out) {
  std::vector<store::WriteRequest> writes;
  const std::vector<std::string> paths = access::TeamPaths(target.paths);
  for (auto [at, end] = directory.blocks().equal_range(target.person); at != end; ++at) {
    const std::string& scope = at->second.user_path();
    const bool within = target.paths.empty() || (!scope.empty() && access::Covers(target.paths, scope));
    const bool above = std::ranges::any_of(paths, [&](const auto& path) { return IsWithinPath(path, scope); });
    if (at->second.active() && within) {
      writes.push_back(UnblockWrite(caller, target.person + scope));
    } else if (at->second.active() && above) {
      out.add_warnings("they are still blocked " + (scope.empty() ? "everywhere" : "under " + scope));
    }
  }
  if (writes.empty()) {
    const std::string where = target.paths.empty() ? "" : " under " + access::TeamPathsText(target.paths);
    return NotFound(kinds::Quote(target.person) + " has no block" + where +
                    (where.empty() ? "" : "; a wider one is lifted only by those who administer all of it"));
  }

  for (const std::string& id : EffectsOfBlock(directory, target.person, target.covered()).own_keys) {
    if (!directory.keys().at(id).enabled) {
      out.add_warnings("the key " + kinds::Quote(directory.KeyName(id)) + " stays disabled; `aurora-ctl keys update " +
                       id + " --enabled true` enables it");
    }
  }
  return writes;
}

}  // namespace

void AccessCalls::Handle(const Caller& c, const v1::BlockPersonRequest& r, Reply<v1::BlockPersonResponse> reply) {
  const absl::StatusOr<BlockTarget> target = BlockTargetOf(c, r);
  const absl::Status reason = kinds::CheckText("reason", r.reason(), kinds::kDescriptionBytesMax);
  if (!target.ok() || !reason.ok()) {
    reply(target.ok() ? reason : target.status());
    return;
  }

  v1::PersonBlockSpec block;
  block.set_reason(r.reason());
  block.set_actor(c.actor);
  SetMillis(deps_.unix_ms(), block.mutable_blocked_at());

  // A key that they get between this read and the write is not disabled, but the block rejects it all the same.
  const auto read = [this, target = *target](store::Reader& reader, BlockSurvey* out) -> absl::Status {
    AURORA_ASSIGN_OR_RETURN(out->directory, deps_.directory->Read(reader.db()));
    out->effects = EffectsOfBlock(*out->directory, target.person, target.covered());
    if (target.paths.empty()) {
      AURORA_ASSIGN_OR_RETURN(const std::vector<v1::AdminToken> tokens, ReadAdminTokens(reader));
      AddEffectsOnTokens(tokens, target.person, out->effects);
      out->owns_token = std::ranges::contains(tokens, target.person, &v1::AdminToken::owner);
    }
    return absl::OkStatus();
  };
  const auto write = [=, this](const absl::StatusOr<BlockSurvey>& found) {
    if (!found.ok()) {
      reply(found.status());
      return;
    }
    v1::BlockPersonResponse response = DescribeBlock(deps_, *target, found->effects);
    WarnOfEarlierBlocks(*target, *found->directory, r.reason(), response);
    CommitAndAwait(deps_, WritesOfBlock(c, *target, found->effects, block), r.options(), response,
                   found->owns_token ? reply : WarningIfUnknown(deps_, target->covered(), reply));
  };
  ReplyFromStore<BlockSurvey>(*deps_.store, write, read);
}

void AccessCalls::Handle(const Caller& c, const v1::UnblockPersonRequest& r,
                         const Reply<v1::UnblockPersonResponse>& reply) {
  WithDirectory(deps_, [=, this](const absl::StatusOr<people::SharedDirectory>& directory) {
    const absl::StatusOr<BlockTarget> target = BlockTargetOf(c, r);
    if (!target.ok() || !directory.ok()) {
      reply(target.ok() ? directory.status() : target.status());
      return;
    }

    v1::UnblockPersonResponse out;
    out.set_person(target->person);
    auto writes = WritesOfUnblock(c, *target, **directory, out);
    writes.ok() ? CommitAndAwait(deps_, *std::move(writes), r.options(), out, reply) : reply(writes.status());
  });
}

}  // namespace aurora::admin
