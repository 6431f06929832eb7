// Search, sort and paging of the admin API's lists. Source: docs/admin-api.md#lists. Internal to
// controlplane/admin/handlers. Thread: that of the reply. Bounds: a search or sort reads the whole list.
// Errors: InvalidArgument names the parameter, and for `sort` the allowed fields.
// Always: items that compare equal keep their order, and those without the field come last.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "controlplane/admin/handlers/handlers.h"

namespace aurora::admin {

struct ListQuery {
  std::string search;
  std::string sort;
  int page_size = 0;
  std::string page_token;
};

template <class Request>
ListQuery QueryOf(const Request& request, std::string_view default_sort = "") {
  return {request.search(), request.sort().empty() ? std::string(default_sort) : request.sort(), request.page_size(),
          request.page_token()};
}

absl::Status CheckSearch(std::string_view search);

// Reduces the first repeated field of the response to the requested page. Sets `next_page_token`, and `total` or
// `total_groups`. The items are messages, or JSON objects as texts.
absl::Status Arrange(const ListQuery& query, google::protobuf::Message* response);

using AnyResponse = std::unique_ptr<google::protobuf::Message>;
// Reads all pages and arranges them. `fetch` gets the token of a page.
void ArrangePages(ListQuery query, std::function<void(const std::string& page_token, Reply<AnyResponse>)> fetch,
                  Reply<AnyResponse> reply);

// The handlers of these calls have the whole list anyway, and call Arrange themselves.
template <class Request>
inline constexpr bool kArrangesItself =
    std::is_same_v<Request, v1::GetUsageSummaryRequest> || std::is_same_v<Request, v1::ListLimitsRequest> ||
    std::is_same_v<Request, v1::ListKeyUsageRequest> || std::is_same_v<Request, v1::ListTeamsRequest> ||
    std::is_same_v<Request, v1::ListServedModelsRequest>;

// Handles a call on this node, with the search and sort that it asks for.
template <class Request, class Response>
void HandleHere(Handlers& handlers, const Caller& caller, const Request& request, Reply<Response> reply) {
  if constexpr (requires { request.sort(); } && !kArrangesItself<Request>) {
    constexpr bool kHasOwnPages = !requires(Response response) {
      response.has_next_page_token();
    };
    const bool paged = request.page_size() != 0 || !request.page_token().empty();
    if (!request.search().empty() || !request.sort().empty() || (paged && !kHasOwnPages)) {
      const auto fetch = [&handlers, caller, request](const std::string& page_token, Reply<AnyResponse> done) {
        Request page = request;
        page.set_page_size(INT32_MAX);
        page.set_page_token(page_token);
        handlers.Handle(caller, page, [done = std::move(done)](absl::StatusOr<Response> response) mutable {
          response.ok() ? done(std::make_unique<Response>(*std::move(response))) : done(response.status());
        });
      };
      ArrangePages(QueryOf(request), fetch, [reply = std::move(reply)](absl::StatusOr<AnyResponse> all) mutable {
        all.ok() ? reply(std::move(static_cast<Response&>(**all))) : reply(all.status());
      });
      return;
    }
  }
  handlers.Handle(caller, request, std::move(reply));
}

}  // namespace aurora::admin
