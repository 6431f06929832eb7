// List, get, put and delete for a kind whose value in force is the newest spec. Internal to
// controlplane/admin/handlers. A Traits class names Spec, View, kKind, Id(view), ToSpec(view) and ToView(spec, view);
// Spec and View both have created_at and updated_at. Thread and errors: handlers.h. Always: a put of the present value
// writes nothing.
#pragma once

#include <functional>

#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/policy/checked_write.h"
#include "controlplane/admin/handlers/policy/older_nodes.h"
#include "controlplane/admin/handlers/policy/plan.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/kinds/validate.h"
#include "shared/protojson/protojson.h"
#include "shared/protojson/zeros.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {

template <class Traits>
absl::Status EntryToView(const store::Entry& entry, typename Traits::View* view) {
  AURORA_ASSIGN_OR_RETURN(auto spec, DecodeStored<typename Traits::Spec>(*entry.resolved));
  Traits::ToView(spec, view);
  *view->mutable_created_at() = spec.created_at();
  *view->mutable_updated_at() = spec.updated_at();
  return absl::OkStatus();
}

template <class Traits, class Request, class Response, class Add>
void ListKind(const Deps& deps, const Request& r, Reply<Response> reply, Add add) {
  const auto page = PageOf(r.page_size(), r.page_token());
  if (!page.ok()) {
    reply(page.status());
    return;
  }
  ReplyFromStore<Response>(
      *deps.store, std::move(reply), [page = *page, add](store::Reader& reader, Response* out) -> absl::Status {
        return ListInto(reader, Traits::kKind, page, out,
                        [add](const store::Entry& e, Response* o) { return EntryToView<Traits>(e, add(o)); });
      });
}

template <class Traits, class Response, class View>
void GetKind(const Deps& deps, const std::string& id, Reply<Response> reply, View view) {
  ReplyFromStore<Response>(*deps.store, std::move(reply),
                           [id, view](store::Reader& reader, Response* out) -> absl::Status {
                             AURORA_ASSIGN_OR_RETURN(store::Entry entry, GetLive(reader, Traits::kKind, id));
                             return EntryToView<Traits>(entry, view(out));
                           });
}

// The edit of a put. It keeps created_at, and writes nothing if only the times would differ. `normal`: the form in
// which `spec` is, for kinds that have stored the same in several.
template <class Spec, class Normal = std::identity>
absl::StatusOr<std::optional<replication::Write>> PutEdit(const store::EditContext& ctx, Spec spec, int64_t now_ms,
                                                          Normal normal = {}) {
  SetMillis(now_ms, spec.mutable_created_at());
  if (ctx.current.resolved) {
    AURORA_ASSIGN_OR_RETURN(Spec old, DecodeStored<Spec>(*ctx.current.resolved));
    *spec.mutable_created_at() = old.created_at();
    *spec.mutable_updated_at() = old.updated_at();
    Spec same = normal(old);
    *same.mutable_created_at() = old.created_at();
    *same.mutable_updated_at() = old.updated_at();
    if (spec.SerializeAsString() == same.SerializeAsString()) {
      return std::nullopt;
    }
  }
  SetMillis(now_ms, spec.mutable_updated_at());
  replication::Write write;
  write.spec = spec.SerializeAsString();
  return write;
}

template <class Traits, class Response, class View>
auto FillPut(View view) {
  return [view](const store::WriteResult& result, Response* out) -> absl::Status {
    AURORA_RETURN_IF_ERROR(EntryToView<Traits>(result.entry, view(out)));
    out->set_changed(result.changed);
    out->set_created(result.created);
    return absl::OkStatus();
  };
}

template <class Traits>
store::WriteRequest PutWrite(const Deps& deps, const Caller& caller, const std::string& id, typename Traits::Spec spec,
                             int64_t now_ms) {
  store::Edit edit = [spec = std::move(spec), now_ms](const store::EditContext& ctx) {
    return PutEdit(ctx, spec, now_ms, [](const typename Traits::Spec& old) {
      typename Traits::View shown;
      Traits::ToView(old, &shown);
      return Traits::ToSpec(shown);
    });
  };
  return {std::string(Traits::kKind), id, RequireUpgradedNodes(deps.cluster, std::move(edit)), AuditOf(caller, "put")};
}

// Traits::TakeId(name, view) takes over what the document's name says.
template <class Traits>
absl::StatusOr<Plan> PlanKind(const DocumentIn& in) {
  typename Traits::View view;
  AURORA_RETURN_IF_ERROR(protojson::FromWrittenText(in.spec, &view, in.caller.explicit_zero).status());
  AURORA_RETURN_IF_ERROR(Traits::TakeId(in.name, &view));
  typename Traits::Spec spec = Traits::ToSpec(view);
  AURORA_RETURN_IF_ERROR(kinds::Validate(spec));
  const std::string id = Traits::Id(view);
  return Plan{std::string(Traits::kKind), id, PutWrite<Traits>(in.deps, in.caller, id, spec, in.now_ms), nullptr,
              spec.SerializeAsString()};
}

template <class Traits>
absl::StatusOr<std::string> ShowKind(const store::Entry& entry) {
  typename Traits::View view;
  AURORA_RETURN_IF_ERROR(EntryToView<Traits>(entry, &view));
  return protojson::ToJsonText(view);
}

template <class Traits, class Response, class View>
void PutKind(const Deps& deps, const Caller& caller, const typename Traits::View& in, const v1::WriteOptions& options,
             Reply<Response> reply, View view) {
  typename Traits::Spec spec = Traits::ToSpec(in);
  if (absl::Status status = kinds::Validate(spec); !status.ok()) {
    reply(status);
    return;
  }
  const std::string id = Traits::Id(in);
  WriteUnlessWidening(deps, caller, {std::string(Traits::kKind), id, spec.SerializeAsString()}, reply, [=, &deps] {
    ReplyToWrite<Response>(deps, caller, PutWrite<Traits>(deps, caller, id, spec, deps.unix_ms()), options,
                           v1::WAIT_FOR_LOCAL, reply, FillPut<Traits, Response>(view));
  });
}

}  // namespace aurora::admin
