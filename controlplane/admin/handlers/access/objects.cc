// Lists the owners of stored objects, and assigns objects to a team.
// Source: docs/reference/stored-objects.md#objects-without-an-owner.
#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "aurora/v1/objects.pb.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/store/values.h"
#include "shared/base/user_path.h"
#include "shared/provider/model_names.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

constexpr int kAssignedIdsMax = 10'000;
constexpr size_t kObjectIdBytesMax = 200;  // A data plane looks up no longer one.
constexpr size_t kObjectNameBytesMax = 512;

v1::OwnedObject ShowObject(const v1::StoredObjectSpec& spec) {
  std::string_view owner = spec.owner();
  const bool is_personal = owner.size() > 1 && owner.ends_with('/');
  owner.remove_suffix(is_personal ? 1 : 0);

  v1::OwnedObject out;
  out.set_provider(spec.provider());
  out.set_id(spec.tuned_model().empty() ? spec.id() : spec.tuned_model());
  out.set_user_path(owner.empty() ? "/" : std::string(owner));
  out.set_personal(is_personal);
  out.set_tuned_model(!spec.tuned_model().empty());
  return out;
}

// A data plane searches all texts of a request for an id that a provider has generated. Any other could be an ordinary
// word or the name of a model, so it counts only where an id is expected.
bool LooksGenerated(std::string_view id) {
  constexpr size_t kRandomBytesMin = 12;
  const size_t separator = id.find_last_of("-_.");
  const std::string_view last = id.substr(separator == std::string_view::npos ? 0 : separator + 1);
  return last.size() >= kRandomBytesMin && !std::ranges::all_of(last, absl::ascii_islower);
}

absl::StatusOr<v1::StoredObjectSpec> ObjectNamed(const std::string& name, bool is_tuned_model) {
  constexpr size_t kEncryptedBytesMin = 44;
  const std::string id = name.substr(name.rfind('/') + 1);
  const auto is_plain = [](char c) { return c > ' ' && c < '\x7f' && c != '\\' && c != '"'; };
  if (id.empty() || id.size() > kObjectIdBytesMax || name.size() > kObjectNameBytesMax ||
      !std::ranges::all_of(name, is_plain)) {
    return kinds::Bad("ids", kinds::Quote(name) + " is not an id; allowed are up to 200 ASCII characters without " +
                                 "spaces or quotes, such as file-abc123");
  }
  if (id.size() >= kEncryptedBytesMin && (id.contains("_aur1") || id.contains("-aur1") || id.starts_with("aur1"))) {
    return kinds::Bad("ids", kinds::Quote(name) + " has its owner encrypted into it, which cannot be changed");
  }

  const bool has_tuned_name = provider::SplitModelName(name).tuned;
  v1::StoredObjectSpec spec;
  spec.set_id(id);
  spec.set_named_by_path(name.starts_with("files/") || !(has_tuned_name || LooksGenerated(id)));
  if (is_tuned_model || has_tuned_name || name.starts_with("tunedModels/")) {
    spec.set_tuned_model(name);
  }
  return spec;
}

struct Assignment {
  std::string provider;  // "": the only one
  std::string owner;
  bool force = false;
  std::map<std::string, v1::StoredObjectSpec> objects;  // by id
  store::Attribution audit;
};

absl::StatusOr<Assignment> AssignmentOf(const Caller& caller, const v1::AssignObjectsRequest& request) {
  AURORA_RETURN_IF_ERROR(CheckOptions(request.options()));
  if (request.user_path().empty()) {
    return kinds::Bad("user_path", "is required, such as /sales, or / for the keys without a team");
  }
  const std::string path = kinds::AskedUserPath(request.user_path());
  AURORA_RETURN_IF_ERROR(kinds::CheckUserPath("user_path", path));
  if (request.ids().empty() || request.ids_size() > kAssignedIdsMax) {
    return kinds::Bad("ids", "has " + std::to_string(request.ids_size()) + " entries; allowed are 1 to " +
                                 std::to_string(kAssignedIdsMax));
  }

  Assignment out{request.provider(), path == "/" ? "" : path, request.force(), {}, AuditOf(caller, "assign")};
  out.audit.journal = nullptr;  // Owners are no policy, so they have no history. Another assignment undoes this one.
  for (const std::string& name : request.ids()) {
    AURORA_ASSIGN_OR_RETURN(v1::StoredObjectSpec object, ObjectNamed(name, request.tuned_models()));
    out.objects[object.id()] = object;
  }
  return out;
}

absl::StatusOr<std::set<std::string>> NamesOfAllProviders(const config::Config& config, store::Reader& reader) {
  std::set<std::string> names;
  for (const config::ProviderConfig& one : config.providers) {
    names.insert(one.name);
  }
  AURORA_RETURN_IF_ERROR(store::VisitAllValues(reader, schema::kProvider, [&names](std::string_view id, auto) {
    names.emplace(id);
    return true;
  }));
  return names;
}

absl::StatusOr<std::string> ProviderOfObjects(const std::string& asked, const std::set<std::string>& known) {
  if (known.contains(asked) || (asked.empty() && known.size() == 1)) {
    return asked.empty() ? *known.begin() : asked;
  }
  const std::string allowed = known.empty() ? "there is none" : "allowed are " + absl::StrJoin(known, ", ");
  return kinds::Bad("provider", (asked.empty() ? "is required; " : kinds::Quote(asked) + " is unknown; ") + allowed);
}

// Returns the rows of an id at all providers, because two providers can be one account.
absl::StatusOr<std::vector<v1::StoredObjectSpec>> RowsOfObject(store::Reader& reader, const std::string& id,
                                                               const std::set<std::string>& providers) {
  std::vector<v1::StoredObjectSpec> rows;
  for (const std::string& name : providers) {
    const absl::StatusOr<store::Entry> entry = GetLive(reader, schema::kStoredObject, absl::StrCat(name, "/", id));
    if (entry.ok()) {
      AURORA_ASSIGN_OR_RETURN(rows.emplace_back(), DecodeStored<v1::StoredObjectSpec>(*entry->resolved));
    } else if (!absl::IsNotFound(entry.status())) {
      return entry.status();
    }
  }
  return rows;
}

absl::Status CheckNotTaken(const v1::StoredObjectSpec& row, const Assignment& assignment) {
  const bool has_team = row.owner().size() > 1;
  if (assignment.force || !has_team || row.owner() == assignment.owner) {
    return absl::OkStatus();
  }
  const v1::OwnedObject shown = ShowObject(row);
  return absl::FailedPreconditionError(shown.id() + " belongs to " + shown.user_path() +
                                       ", so nothing was assigned; --force takes it from that owner");
}

// Returns true if a key is at, below or above this path.
absl::StatusOr<bool> HasKeyNear(store::Reader& reader, std::string_view path) {
  bool found = false;
  v1::AuthKeyResolved key;
  AURORA_RETURN_IF_ERROR(store::VisitAllValues(reader, schema::kAuthKey, [&](auto, std::string_view value) {
    if (key.ParseFromArray(value.data(), static_cast<int>(value.size())) && !key.has_deactivated_at()) {
      const std::string& own = key.spec().user_path();
      found = IsWithinPath(own, path) || (own.size() > 1 && IsWithinPath(path, own));
    }
    return !found;
  }));
  return found;
}

struct Assigned {
  v1::AssignObjectsResponse response;
  store::Entry last;  // Nodes that enforce this row have the earlier ones too.
};

absl::Status AssignAll(const config::Config& config, const Assignment& assignment, const store::Transaction& tx,
                       Assigned& out) {
  AURORA_ASSIGN_OR_RETURN(const std::set<std::string> providers, NamesOfAllProviders(config, tx.reader));
  AURORA_ASSIGN_OR_RETURN(const std::string provider_name, ProviderOfObjects(assignment.provider, providers));
  store::Attribution audit = assignment.audit;
  audit.detail = "to " + (assignment.owner.empty() ? "/" : assignment.owner);

  for (const auto& [id, named] : assignment.objects) {
    v1::StoredObjectSpec spec = named;
    bool is_there = false;
    AURORA_ASSIGN_OR_RETURN(const auto rows, RowsOfObject(tx.reader, id, providers));
    for (const v1::StoredObjectSpec& row : rows) {
      AURORA_RETURN_IF_ERROR(CheckNotTaken(row, assignment));
      if (row.provider() == provider_name) {
        spec = row;  // It keeps its job, which is still charged to the key that has started it.
        is_there = row.owner() == assignment.owner && (named.tuned_model().empty() || !row.tuned_model().empty());
      }
    }
    spec.set_provider(provider_name);
    spec.set_owner(assignment.owner);
    if (spec.tuned_model().empty()) {
      spec.set_tuned_model(named.tuned_model());
    }

    const auto edit = [&spec,
                       is_there](const store::EditContext&) -> absl::StatusOr<std::optional<replication::Write>> {
      replication::Write write;
      write.spec = spec.SerializeAsString();
      return is_there ? std::nullopt : std::optional(std::move(write));
    };
    AURORA_ASSIGN_OR_RETURN(store::WriteResult result, tx.write({std::string(schema::kStoredObject),
                                                                 absl::StrCat(provider_name, "/", id), edit, audit}));
    if (result.entry.seq >= out.last.seq) {
      out.last = std::move(result.entry);
    }
    out.response.set_assigned(out.response.assigned() + (is_there ? 0 : 1));
  }
  out.response.set_unchanged(static_cast<int>(assignment.objects.size()) - out.response.assigned());

  AURORA_ASSIGN_OR_RETURN(const bool has_key, HasKeyNear(tx.reader, assignment.owner));
  if (!has_key && !assignment.owner.empty()) {
    out.response.add_warnings("no API key has the user path " + assignment.owner + ", so none can use these objects");
  }
  return absl::OkStatus();
}

}  // namespace

void AccessCalls::Handle(const Caller& /*c*/, const v1::ListObjectsRequest& r,
                         const Reply<v1::ListObjectsResponse>& reply) {
  const auto read = [r](store::Reader& reader, v1::ListObjectsResponse* response) -> absl::Status {
    AURORA_ASSIGN_OR_RETURN(const Page page, PageOf(r.page_size(), r.page_token()));
    const std::string path = kinds::AskedUserPath(r.user_path());
    AURORA_RETURN_IF_ERROR(kinds::CheckUserPath("user_path", path));

    v1::StoredObjectSpec spec;
    const auto keep = [&](const store::Entry& entry) {
      const bool is_readable = spec.ParseFromString(entry.resolved.value_or(""));
      return is_readable && (r.provider().empty() || spec.provider() == r.provider()) &&
             IsWithinPath(spec.owner(), path);
    };
    const auto add = [&spec](const store::Entry& /*kept*/, v1::ListObjectsResponse* out) {
      *out->add_objects() = ShowObject(spec);
      return absl::OkStatus();
    };
    return ListInto(reader, schema::kStoredObject, page, response, add, keep);
  };
  ReplyFromStore<v1::ListObjectsResponse>(*deps_.store, reply, read);
}

void AccessCalls::Handle(const Caller& c, const v1::AssignObjectsRequest& r,
                         const Reply<v1::AssignObjectsResponse>& reply) {
  absl::StatusOr<Assignment> assignment = AssignmentOf(c, r);
  if (!assignment.ok()) {
    reply(assignment.status());
    return;
  }

  const auto assigned = std::make_shared<Assigned>();
  const auto write_all = [this, assignment = *std::move(assignment), assigned](const store::Transaction& tx) {
    *assigned = {};
    return AssignAll(*deps_.config, assignment, tx, *assigned);
  };
  TransactWrites(deps_, write_all, [this, assigned, options = r.options(), reply](const absl::Status& status) {
    if (status.ok()) {
      ReplyEnforced(deps_.enforcement, assigned->last, options, v1::WAIT_FOR_ALL, assigned->response, reply);
    } else {
      reply(status);
    }
  });
}

}  // namespace aurora::admin
