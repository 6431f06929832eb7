#include "dataplane/objects/isolation/unknown_filter.h"

#include <algorithm>
#include <utility>

#include "dataplane/base/types/charge.h"
#include "dataplane/http/operations/match.h"
#include "dataplane/http/roles/outline.h"
#include "dataplane/objects/isolation/id_spelling.h"
#include "dataplane/objects/isolation/record_filter.h"
#include "dataplane/objects/isolation/tenant.h"
#include "dataplane/objects/registry/object_json.h"

namespace aurora::objects {
namespace {

// Every short string of every request is compared with such an id, so it must not occur in a text by chance.
bool IsDistinct(std::string_view id) {
  const bool has_letter = std::ranges::any_of(id, [](char c) { return (c | 0x20) >= 'a' && (c | 0x20) <= 'z'; });
  return id.size() >= kDistinctIdBytes && has_letter && id.find_first_of("0123456789") != std::string_view::npos;
}

// The output of a model has an id too. Unlike a stored run, it has no state or date.
bool IsOnlyOutput(dialect::Json root) {
  const bool may_be_stored = root["status"] || root["state"] || root["created_at"] || root["createTime"];
  return roles::Find(root, roles::Piece::kChoices) || (root["usage"].is_object() && root["role"] && !may_be_stored);
}

}  // namespace

// A client must not gain an object without an owner by naming it. It may choose the name of a new one, but the ids that
// providers choose are distinct.
bool UnknownFilter::MayOwn(std::string_view id, dialect::Json root) const {
  const bool names_model = scope_.catalog.models_by_name.contains(id) || scope_.catalog.aliases.contains(id) ||
                           model::FactsOf(scope_.catalog, scope_.provider().name, id) != nullptr;
  if (names_model || std::ranges::count(task_.segments, id) > 0) {
    return false;
  }
  if (task_.ids.IsNew(id)) {
    return true;
  }
  const bool may_be_reference = task_.ids.IsNamed(id) && (IsDistinct(id) || id != IdOf(root));
  return !may_be_reference && !scope_.provider().deny_unowned_objects;
}

steps::Verdict UnknownFilter::OnBody(int /*status*/, std::string_view body, steps::Work& work) {
  dialect::JsonTree tree;
  if (!tree.Parse(body) || IsOnlyOutput(tree.root())) {
    return steps::Verdict::kPass;
  }

  const std::string_view id = GuessIdOf(tree.root(), task_.segments);
  const std::string& provider = scope_.provider().name;
  owned_ = !id.empty() && scope_.registry().Find(provider, id) != nullptr;
  if (id.empty() || owned_ || !MayOwn(id, tree.root()) || scope_.registry().size() >= kGuessedObjectsMax) {
    return steps::Verdict::kPass;
  }

  // One of Google's long-running operations is not the object that it creates.
  creates_more_ = tree.root()["name"].text().find("/operations/") != std::string_view::npos;
  Object object{provider, std::string(id), Tenant::Of(scope_).AsOwner()};
  object.named_by_path = !task_.ids.IsNew(id) || !IsDistinct(id);
  return AskToRecord(scope_.ledger, {std::move(object)}, work);
}

steps::Verdict UnknownFilter::OnReply(int status, std::string_view /*body*/, steps::Work& /*work*/) {
  owned_ = status == Ledger::kDone;
  return steps::Verdict::kPass;
}

// A longer path may only take the object out of another one, and so may any path with a file.
void UnknownFilter::ForgetDeleted() const {
  const std::vector<std::string>& segments = task_.segments;
  const bool in_collection =
      segments.size() >= 2 && std::all_of(segments.begin(), segments.end() - 1, operations::IsWord);
  const ObjectPtr known = in_collection ? scope_.registry().Find(scope_.provider().name, segments.back()) : nullptr;
  if (known == nullptr || known->provider != scope_.provider().name) {
    return;
  }
  if (known->job == nullptr && !known->id.starts_with("file")) {
    scope_.ledger.Forget(*known);
  }
}

void UnknownFilter::Settle(model::UsageRecord& record) const {
  if (task_.deletes) {
    ForgetDeleted();
  } else if (!owned_ || creates_more_) {
    record.ownerless = true;
  }
}

}  // namespace aurora::objects
