// Shared by the REST routes and the face: a running request, its route, and how a status becomes a body. Source:
// docs/reference/admin-api.md. Internal to controlplane/admin/rest.
// Thread: parsing on the control loop; `finish` from any thread, exactly once.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "controlplane/admin/handlers/access/serve.h"
#include "controlplane/admin/handlers/handlers.h"
#include "shared/base/status.h"
#include "shared/http/message.h"
#include "shared/httpd/server.h"

namespace aurora::admin::rest {

struct Call {
  Handlers* handlers = nullptr;
  const kinds::Kind* kind = nullptr;  // copied from the route
  Caller caller;
  std::string id;  // the part of the path that the pattern's last variable matched, percent-decoded
  std::map<std::string, std::string> query;
  std::string body;
  bool is_file = false;  // the body is a file, as people save it, and not the JSON of the API
  bool plans = false;    // the write is only planned
  std::function<void(httpd::Response)> finish;
  std::function<httpd::Response(const absl::Status&)> error;
};

inline void Fail(const Call& call, const absl::Status& status) {
  call.finish(call.error(status));
}

// What a route exchanges, for the OpenAPI description (openapi.h).
struct Shape {
  enum class Gives : uint8_t {
    kResponse,       // the method's response
    kResponseOrOff,  // the same, or only "enabled": false
    kEntity,         // its first field
    kWritten,        // the same, with "propagation" and "warnings"
  };
  // Of aurora.v1.AdminService; "" if there is none. The body of a POST, PUT or PATCH is the entity if the request and
  // the response begin with the same message, and otherwise the request without what the path and the query give.
  std::string_view method = {};
  Gives gives = Gives::kResponse;
  std::string_view patch = {};  // a JSON merge patch of the operation, for what differs from the method
  std::string_view response = {};  // the name of the message that a route without a method returns
};

struct Route {
  http::Method method;
  // Relative to /admin/api/v1/. ":x" matches one segment; "*x" matches everything, including '/', up to the text that
  // follows it in the pattern.
  std::string_view pattern;
  std::string_view query;  // names of the allowed parameters, separated by spaces
  void (*run)(Call call);
  Shape shape = {};
  const kinds::Kind* kind = nullptr;  // set for routes that several kinds share
  bool takes_files = false;           // as application/yaml
};

std::span<const Route> Routes();
std::span<const Route> BackupRoutes();
std::span<const Route> LogRoutes();
std::span<const Route> SyncRoutes();
std::span<const Route> GossipKeyRoutes();
std::span<const Route> ApplyRoutes();
std::span<const Route> EditRoutes();
std::span<const Route> ExportRoutes();
std::span<const Route> ImportRoutes();
std::span<const Route> TokenRoutes();
std::span<const Route> AuditRoutes();
std::span<const Route> ChangeRoutes();
std::span<const Route> PeopleRoutes();
std::span<const Route> ObjectRoutes();
std::span<const Route> DependentRoutes();
std::span<const Route> SettingsFileRoutes();
std::span<const Route> OverviewRoutes();

inline constexpr std::string_view kPlanPrefix = "/admin/api/v1/plan/";
std::span<const Route> PlanRoutes();
bool CanBePlanned(const Route& route);
void ShowPlan(Call call, const AnyMessage& write);

// The kind of the one entity that the route writes; "" = it writes none, or several.
std::string_view EntityKindOf(const Route& route);
// Runs the DELETE of an entity, and names the entities that used it in the response's "warnings".
void DeleteWithDependents(const Route& route, const Call& call);

// True if `path` (relative to the prefix, still encoded) matches `pattern`; `captured` stays encoded.
bool Matches(std::string_view pattern, std::string_view path, std::string_view* captured);
// InvalidArgument for a '%' without two hex digits, or a NUL.
absl::StatusOr<std::string> PercentDecode(std::string_view text, bool plus_is_space);

// `known`: parameter names separated by spaces. InvalidArgument names a parameter that is unknown or appears twice.
absl::StatusOr<std::map<std::string, std::string>> ParseQuery(std::string_view query,
                                                              std::string_view known);

struct Failure {
  int status;
  std::string_view type;
  std::string_view code;
};
// `store_open`: with an open store a refusal means read-only data (409), otherwise that the store is not available
// (503).
Failure FailureOf(absl::StatusCode code, bool store_open);
httpd::Response ErrorResponse(const Failure& failure, std::string_view message,
                              std::string_view param);
// Status line and body of an error. If an InvalidArgument begins with a field's name, that becomes `param`.
httpd::Response ErrorResponse(const absl::Status& status, bool store_open);

}  // namespace aurora::admin::rest
