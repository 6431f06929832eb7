// Search, sort and paging of the admin API's lists. Source: docs/reference/admin-api.md#lists. Internal to
// controlplane/admin/handlers. Thread: that of the reply. Bounds: a search or sort reads the whole list.
// Errors: InvalidArgument names the parameter, and for `sort` the allowed fields.
// Always: items that compare equal keep their order, and those without the field come last.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "controlplane/admin/handlers/handlers.h"

namespace aurora::admin {

struct ListQuery {
  std::string search;
  std::string sort;
  int page_size = 0;
  std::string page_token;
  size_t later_bytes = 0;  // the most that the handler adds to an item of the page afterwards
};

template <class Request>
ListQuery QueryOf(const Request& request, std::string_view default_sort = "") {
  return {request.search(), request.sort().empty() ? std::string(default_sort) : request.sort(), request.page_size(),
          request.page_token()};
}

absl::Status CheckSearch(std::string_view search);

// Reduces the first repeated field of the response to the requested page. Sets `next_page_token`, and `total` or
// `total_groups`. The items are messages, or JSON objects as texts. Each page costs as much as the whole list, so a
// page of messages may have more than kPageMax items, if the query asks for them and they fit into a response.
absl::Status Arrange(const ListQuery& query, google::protobuf::Message* response);

// Arrange for a list of messages that is too long to build: it sees each item once, and keeps only what it sorts by.
class PageChooser {
 public:
  static absl::StatusOr<PageChooser> For(const ListQuery& query, const google::protobuf::Descriptor& item);
  PageChooser(PageChooser&&) noexcept;
  PageChooser& operator=(PageChooser&&) noexcept;
  ~PageChooser();

  // Returns whether the item matches the search. `index` must grow from call to call.
  bool Add(int index, const google::protobuf::Message& item);
  // Raises the size of the page, which is at most kPageMax otherwise.
  void AllowPageOf(size_t items);
  // Returns the indexes of the page's items, in order. Sets the same fields as Arrange, except for the items.
  std::vector<int> Finish(google::protobuf::Message* response);

 private:
  struct State;
  explicit PageChooser(std::unique_ptr<State> state);

  std::unique_ptr<State> state_;
};

using AnyResponse = std::unique_ptr<google::protobuf::Message>;
// Reads all pages and arranges them. `fetch` gets the token of a page.
void ArrangePages(ListQuery query, std::function<void(const std::string& page_token, Reply<AnyResponse>)> fetch,
                  Reply<AnyResponse> reply);

}  // namespace aurora::admin
