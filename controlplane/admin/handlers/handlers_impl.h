// Shared by the handlers: replies, writes with propagation, pages. Internal to controlplane/admin/handlers. Thread and
// errors: handlers.h.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "controlplane/admin/handlers/access/team.h"
#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/admin/handlers/plans/rehearsal.h"
#include "controlplane/admin/handlers/policy/precondition.h"
#include "controlplane/admin/handlers/policy/reference_finder.h"
#include "controlplane/changes/copies/keeper.h"
#include "google/protobuf/timestamp.pb.h"
#include "shared/base/status.h"

namespace aurora::admin {

inline constexpr int kPageDefault = 100;
inline constexpr int kPageMax = 1000;
inline constexpr int64_t kWaitMsDefault = 2000;
inline constexpr int64_t kWaitMsMax = 60'000;
// How long an answer waits until this node enforces the write.
inline constexpr Duration kWaitHere = Duration::Seconds(1);

inline void SetMillis(int64_t unix_ms, google::protobuf::Timestamp* t) {
  t->set_seconds(unix_ms / 1000);
  t->set_nanos(static_cast<int32_t>(unix_ms % 1000) * 1'000'000);
}

inline absl::Status UnreadableValue() {
  return Internal("a stored value does not parse; restore a backup or write it again");
}

template <class Proto>
absl::StatusOr<Proto> DecodeStored(std::string_view bytes) {
  Proto proto;
  if (!proto.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return UnreadableValue();
  }
  return proto;
}

class StoreQuery {
 public:
  virtual ~StoreQuery() = default;
  virtual absl::Status Run(store::Reader& reader) = 0;
  virtual void Done(const absl::Status& status) = 0;
};
void RunOnStore(store::Store& store, std::unique_ptr<StoreQuery> query);

// Runs `read` on the store thread and replies with its result.
template <class Response, class Read>
void ReplyFromStore(store::Store& store, Reply<Response> reply, Read read) {
  struct Query final : StoreQuery {
    Query(Reply<Response>&& to, Read&& from) : reply(std::move(to)), read(std::move(from)) {}
    absl::Status Run(store::Reader& reader) override { return read(reader, &response); }
    void Done(const absl::Status& status) override { status.ok() ? reply(std::move(response)) : reply(status); }

    Reply<Response> reply;
    Read read;
    Response response;
  };
  RunOnStore(store, std::unique_ptr<StoreQuery>(new Query(std::move(reply), std::move(read))));
}

inline absl::Status CheckOptions(const v1::WriteOptions& options) {
  if (options.timeout_ms() < 0 || options.timeout_ms() > kWaitMsMax) {
    return InvalidArgument("timeout_ms: " + std::to_string(options.timeout_ms()) +
                           " is out of range; allowed are 0 to " + std::to_string(kWaitMsMax));
  }
  const int64_t watched_s = options.revert_on_errors_seconds();
  if (watched_s < 0 || watched_s > kWatchSecondsMax) {
    return InvalidArgument("revert_on_errors: " + std::to_string(watched_s) +
                           " s is out of range; allowed is up to 24h");
  }
  if (watched_s > 0 && options.no_history()) {
    return InvalidArgument("revert_on_errors: needs the earlier values, which no_history discards; omit one of them");
  }
  return absl::OkStatus();
}

// Waits for the propagation of `entry` that `options` ask for, and in any case until this node enforces it: a new key
// works when its creation is answered.
void AwaitEnforcement(const Enforcement& enforcement, const store::Entry& entry, const v1::WriteOptions& options,
                      v1::WaitFor wait_default, std::function<void(v1::Propagation)> done);

template <class Response>
void ReplyEnforced(const Enforcement& enforcement, const store::Entry& entry, const v1::WriteOptions& options,
                   v1::WaitFor wait_default, Response response, const Reply<Response>& reply) {
  AwaitEnforcement(enforcement, entry, options, wait_default,
                   [reply, response = std::move(response)](v1::Propagation propagation) mutable {
                     *response.mutable_propagation() = std::move(propagation);
                     reply(std::move(response));
                   });
}

// For a call whose write may or may not take access away. Its client learns from the response which it was.
template <class Response>
void ReplyMaybeRevoked(const Enforcement& enforcement, const store::Entry& entry, const v1::WriteOptions& options,
                       bool revokes, Response response, const Reply<Response>& reply) {
  AwaitEnforcement(enforcement, entry, options, revokes ? v1::WAIT_FOR_ALL : v1::WAIT_FOR_LOCAL,
                   [reply, revokes, response = std::move(response)](v1::Propagation propagation) mutable {
                     if (revokes) {
                       propagation.set_revocation(true);
                     }
                     *response.mutable_propagation() = std::move(propagation);
                     reply(std::move(response));
                   });
}

// Calls `then` with the answer, to which the warnings of the written row were added.
template <class Response, class Then>
void AddWarnings(const Deps& deps, const store::Entry& entry, Response response, Then then) {
  if constexpr (requires { response.add_warnings(""); }) {
    if (deps.references != nullptr && entry.resolved.has_value() && MayWarn(entry.kind, *entry.resolved)) {
      deps.references->Look({{entry.kind, entry.id, entry.resolved}},
                            [response = std::move(response), then](const ReferenceFinder::Lists& lists) mutable {
                              for (const std::string& warning : lists.front()) {
                                response.add_warnings(warning);
                              }
                              then(std::move(response));
                            });
      return;
    }
  }
  then(std::move(response));
}

// Submits the write, then answers with the response that `fill` makes and the propagation that `options` ask for. fill:
// absl::Status(const store::WriteResult&, Response*).
template <class Response, class Fill>
void ReplyToWrite(const Deps& deps, const Caller& caller, store::WriteRequest request, const v1::WriteOptions& options,
                  v1::WaitFor wait_default, Reply<Response> reply, Fill fill) {
  if (absl::Status status = CheckOptions(options); !status.ok()) {
    reply(std::move(status));
    return;
  }
  const std::string kind = request.kind;
  const std::string id = request.id;
  request = WithPrecondition(deps.entity_kinds, caller, kind, id, std::move(request));
  SubmitWrite(deps, std::move(request), [reply, fill, options, wait_default,
                                          &deps](absl::StatusOr<store::WriteResult> result) {
    if (!result.ok()) {
      reply(result.status());
      return;
    }
    Response response;
    if (absl::Status status = fill(*result, &response); !status.ok()) {
      reply(status);
      return;
    }
    AddWarnings(deps, result->entry, std::move(response),
                [&deps, entry = result->entry, options, wait_default, reply](Response answer) {
                  ReplyEnforced(deps.enforcement, entry, options, wait_default, std::move(answer), reply);
                });
  });
}

inline store::Attribution AuditOf(const Caller& caller, std::string_view action) {
  store::Attribution entry;
  entry.journal = caller.journal;
  entry.actor = caller.actor;
  entry.address = caller.address;
  entry.action = action;
  return entry;
}

struct Page {
  size_t size = kPageDefault;
  std::string after;
};
// A page_size of 0 means the default; one that is too large becomes the maximum; a negative one is InvalidArgument.
absl::StatusOr<Page> PageOf(int page_size, const std::string& page_token);

inline constexpr size_t kRowsPerPageMax = 10'000;  // rows that one page looks at, shown or not

// Lists those rows of a kind for which keep(const store::Entry&) is true; add: absl::Status(const store::Entry&,
// Response*).
template <class Response, class Add, class Keep>
absl::Status ListInto(store::Reader& reader, std::string_view kind, const Page& page, Response* response, Add add,
                      Keep keep) {
  std::string after = page.after;
  size_t shown = 0;
  for (size_t seen = 0;;) {
    AURORA_ASSIGN_OR_RETURN(auto entries, reader.List(kind, after, page.size + 1));
    for (const store::Entry& entry : entries) {
      if (shown == page.size || seen == kRowsPerPageMax) {
        response->set_next_page_token(after);
        return absl::OkStatus();
      }
      ++seen;
      after = entry.id;
      if (keep(entry)) {
        ++shown;
        AURORA_RETURN_IF_ERROR(add(entry, response));
      }
    }
    if (entries.size() <= page.size) {
      return absl::OkStatus();
    }
  }
}

template <class Response, class Add>
absl::Status ListInto(store::Reader& reader, std::string_view kind, const Page& page, Response* response, Add add) {
  return ListInto(reader, kind, page, response, std::move(add), [](const store::Entry&) { return true; });
}

// The entry, if it has a value in force; otherwise NotFound.
inline absl::StatusOr<store::Entry> GetLive(store::Reader& reader, std::string_view kind,
                                            std::string_view id) {
  auto entry = reader.Get(kind, id);
  if (absl::IsNotFound(entry.status()) || (entry.ok() && !entry->resolved)) {
    return NotFound("no " + std::string(kind) + " \"" + std::string(id.substr(0, 200)) + "\"");
  }
  return entry;
}

// NotFound when nothing is in force.
inline store::WriteRequest DeleteWrite(const Caller& caller, std::string_view kind, const std::string& id) {
  return team::BoundWrite(caller, {
      std::string(kind), id,
      [](const store::EditContext& ctx) -> absl::StatusOr<std::optional<replication::Write>> {
        if (!ctx.current.resolved) {
          return NotFound("no " + ctx.current.kind + " \"" + ctx.current.id.substr(0, 200) + "\"");
        }
        replication::Write write;
        write.spec = "";
        write.deleted = true;
        return write;
      },
      AuditOf(caller, "delete")});
}

template <class Response>
void DeleteRow(const Deps& deps, const Caller& caller, std::string_view kind,
               const std::string& id, const v1::WriteOptions& options, Reply<Response> reply) {
  ReplyToWrite<Response>(deps, caller, DeleteWrite(caller, kind, id), options, v1::WAIT_FOR_LOCAL, std::move(reply),
                         [](const store::WriteResult&, Response*) { return absl::OkStatus(); });
}

}  // namespace aurora::admin
