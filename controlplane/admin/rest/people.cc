// The routes of people, and of erasures.
#include <array>

#include "controlplane/admin/rest/routes.h"

namespace aurora::admin::rest {
namespace {

template <class Request>
void CallAboutPerson(Call call) {  // NOLINT(performance-unnecessary-value-param): the signature of Route::run
  Request request;
  if (!OptionalBody(call, &request)) {
    return;
  }
  request.set_name(call.id);
  absl::Status status = ReadQuery(call, &request);
  if constexpr (requires { request.options(); }) {
    status.Update(Options(call, request.mutable_options()));
  }
  status.ok() ? Show(call, request) : Fail(call, status);
}

void EraseRequestText(Call call) {  // NOLINT(performance-unnecessary-value-param): the signature of Route::run
  v1::EraseRequestTextRequest request;
  if (!OptionalBody(call, &request)) {
    return;
  }
  request.set_id(call.id);
  absl::Status status = ReadQuery(call, &request);
  status.Update(Options(call, request.mutable_options()));
  status.ok() ? Show(call, request) : Fail(call, status);
}

constexpr std::array kPeopleRoutes = {
    Route{http::Method::kGet,
          "people",
          "user_path period state page_size page_token search sort",
          Query<v1::ListPeopleRequest>,
          {"ListPeople"}},
    Route{http::Method::kPut,
          "people/*name/block",
          "wait timeout_ms",
          CallAboutPerson<v1::BlockPersonRequest>,
          {"BlockPerson"}},
    Route{http::Method::kDelete,
          "people/*name/block",
          "user_path wait timeout_ms",
          CallAboutPerson<v1::UnblockPersonRequest>,
          {"UnblockPerson"}},
    Route{http::Method::kPost,
          "people/*name/erase",
          "dry_run wait timeout_ms",
          CallAboutPerson<v1::ErasePersonRequest>,
          {"ErasePerson"}},
    Route{http::Method::kPost,
          "requests/:id/erase-text",
          "dry_run wait timeout_ms",
          EraseRequestText,
          {"EraseRequestText"}},
    // This pattern matches the paths above too, so it comes last.
    Route{http::Method::kGet, "people/*name", "period", CallAboutPerson<v1::GetPersonRequest>, {"GetPerson"}},
};

}  // namespace

std::span<const Route> PeopleRoutes() {
  return kPeopleRoutes;
}

}  // namespace aurora::admin::rest
