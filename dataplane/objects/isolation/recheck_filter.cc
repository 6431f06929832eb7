#include "dataplane/objects/isolation/recheck_filter.h"

#include <algorithm>
#include <span>
#include <utility>

#include "dataplane/objects/isolation/references.h"

namespace aurora::objects {

// Owns all that it reads, because the request may end while it runs.
struct RecheckFilter::Search final : steps::Job {
  Search(const Scope& scope, const Checked& checked)
      : registry(scope.latest->objects),
        key_path(scope.key.user_path),
        person(scope.person),
        form(checked.form),
        named(*registry, WithOwnTexts(Tenant::Of(scope))) {
    for (const auto& [id, sealed] : checked.known_ids) {
      named.Allow(id);
    }
    for (const std::string& model : checked.models) {
      named.AllowModel(model);
    }
  }

  Tenant WithOwnTexts(Tenant tenant) const {
    tenant.key_path = key_path;
    tenant.person = person;
    return tenant;
  }

  void Run() override { (void)named.ReadBody(body, form); }
  uint64_t work_bytes() const override { return body.size(); }

  const std::shared_ptr<const Registry> registry;
  const std::string key_path;
  const std::string person;
  const bool form;
  std::string_view body;  // in `input`
  References named;
};

bool RecheckFilter::sees_request() const {
  return std::ranges::any_of(filters_.filters, [](const auto& filter) { return filter->took_foreign_text(); });
}

steps::Verdict RecheckFilter::OnRequest(const steps::Request& request, steps::Work& work) {
  search_ = std::make_shared<Search>(scope_, checked_);
  memory::SharedBytes kept = work.Keep(request.body);
  search_->body = kept.view;
  search_->input = std::move(kept.owner);
  if (request.offloads && request.body.size() > kInlineCheckBytesMax) {
    return work.Ask({.timeout = Duration::Seconds(60), .job = search_});
  }
  search_->Run();
  return OnReply(200, "", work);
}

steps::Verdict RecheckFilter::OnReply(int status, std::string_view /*body*/, steps::Work& work) {
  const std::shared_ptr<Search> search = std::move(search_);
  if (status == 0) {
    work.error = {503, "guardrail_busy", "The request could not be checked in time, because the gateway is busy.", ""};
    return steps::Verdict::kBlock;
  }
  for (const routing::Candidate& target : std::span(checked_.route.candidates).first(checked_.route.count)) {
    if (const std::string_view id = search->named.Forbidden(scope_.catalog.providers[target.provider]); !id.empty()) {
      work.error = NoSuchObject(id, work.arena);
      return steps::Verdict::kBlock;
    }
  }
  return steps::Verdict::kPass;
}

}  // namespace aurora::objects
