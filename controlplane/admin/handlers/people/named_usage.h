// Usage is recorded by user path. These functions translate between paths and the names of teams and people.
// Internal to controlplane/admin/handlers. Thread: any; callbacks run on the store's.
#pragma once

#include <memory>
#include <utility>

#include "controlplane/admin/handlers/people/names.h"
#include "controlplane/admin/sums/grouping.h"
#include "controlplane/admin/usage/summary.h"

namespace aurora::admin {

// Turns the `person` of a filter into what other nodes can apply without a directory.
absl::Status CompletePerson(const people::Directory& directory, v1::UsageFilter& filter);

// Calls `then` with the request whose filter is complete, or `reply` with an error.
template <class Request, class Response, class Then>
void WithPersonFilter(const Deps& deps, Request request, const Reply<Response>& reply, Then then) {
  if (request.filter().person().empty()) {
    then(request);
    return;
  }
  WithDirectory(deps, [=, then = std::move(then)](const absl::StatusOr<people::SharedDirectory>& directory) mutable {
    const absl::Status status =
        directory.ok() ? CompletePerson(**directory, *request.mutable_filter()) : directory.status();
    status.ok() ? then(request) : reply(status);
  });
}

// As UsageKeeper::Summarize, with names in the dimensions person, nearest_team and metadata.FIELD.
void SummarizeByName(const Deps& deps, const v1::GetUsageSummaryRequest& request, const sums::Grouping& grouping,
                     const Reply<std::shared_ptr<const traffic::Report>>& reply);

// These return a reply that adds the team and the person of each request, if the store can be read.
Reply<v1::ListUsageResponse> NamingCallers(const Deps& deps, Reply<v1::ListUsageResponse> reply);
Reply<v1::ExplainResponse> NamingCaller(const Deps& deps, Reply<v1::ExplainResponse> reply);

}  // namespace aurora::admin
