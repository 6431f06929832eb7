// Adapts the typed calls of providers, models, aliases and overrides to the steps that all kinds share. Internal to
// controlplane/admin/handlers. These calls and their messages exist because leaves and aurora-ctl of 0.6.0 send them,
// and a hub of 0.6.0 takes no others for these kinds. A Traits class names Spec, View, kKind, Id(view), ToSpec(view)
// and ToView(spec, view); Spec and View both have created_at and updated_at. Thread and errors: handlers.h. Always: a
// put of the present value writes nothing.
#pragma once

#include <functional>
#include <optional>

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
  std::optional<Spec> old;
  if (ctx.current.resolved) {
    AURORA_ASSIGN_OR_RETURN(const Spec stored, DecodeStored<Spec>(*ctx.current.resolved));
    old = normal(stored);
    CopyTime("created_at", stored, &*old);
    CopyTime("updated_at", stored, &*old);
  }
  if (!StampIfChanged(old.has_value() ? &*old : nullptr, now_ms, &spec)) {
    return std::nullopt;
  }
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

// The write of a put, and of a document of an apply.
template <class Traits>
absl::StatusOr<Plan> PlanView(const Deps& deps, const Caller& caller, const typename Traits::View& view,
                              int64_t now_ms) {
  const typename Traits::Spec spec = Traits::ToSpec(view);
  AURORA_RETURN_IF_ERROR(kinds::Validate(spec));
  store::Edit edit = [spec, now_ms](const store::EditContext& ctx) {
    return PutEdit(ctx, spec, now_ms, [](const typename Traits::Spec& old) {
      typename Traits::View shown;
      Traits::ToView(old, &shown);
      return Traits::ToSpec(shown);
    });
  };
  const std::string kind(Traits::kKind);
  const std::string id = Traits::Id(view);
  return Plan{kind, id, {kind, id, RequireUpgradedNodes(deps.cluster, std::move(edit)), AuditOf(caller, "put")},
              nullptr, spec.SerializeAsString()};
}

// Traits::TakeId(name, view) takes over what the document's name says.
template <class Traits>
absl::StatusOr<Plan> PlanKind(const DocumentIn& in) {
  typename Traits::View view;
  AURORA_RETURN_IF_ERROR(protojson::FromWrittenText(in.spec, &view, in.caller.explicit_zero).status());
  AURORA_RETURN_IF_ERROR(Traits::TakeId(in.name, &view));
  return PlanView<Traits>(in.deps, in.caller, view, in.now_ms);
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
  const absl::StatusOr<Plan> plan = PlanView<Traits>(deps, caller, in, deps.unix_ms());
  if (!plan.ok()) {
    reply(plan.status());
    return;
  }
  WriteUnlessWidening(deps, caller, {plan->kind, plan->id, plan->proposed}, reply, [=, &deps] {
    ReplyToWrite<Response>(deps, caller, plan->write, options, v1::WAIT_FOR_LOCAL, reply,
                           FillPut<Traits, Response>(view));
  });
}

}  // namespace aurora::admin
