#include <set>
#include <string>
#include <type_traits>
#include <vector>

#include "dataplane/http/routes/route_info.h"
#include "tests/dataplane/http/routes/route_at.h"
#include "tests/support/test.h"

namespace aurora::routes {
namespace {

std::vector<const RouteInfo*> AllRoutes() {
  std::vector<const RouteInfo*> all;
  for (const std::span<const RouteInfo> table : {kFixedRoutes, kModelRoutes}) {
    for (const RouteInfo& route : table) {
      all.push_back(&route);
    }
  }
  return all;
}

std::string ExamplePath(const RouteInfo& route) {
  std::string path(route.path.substr(0, route.path.find('{')));
  if (route.matching != Matching::kPrefix && route.suffix.empty()) {
    return path;
  }
  return path + (path.ends_with('/') ? "" : "/") + "example" + std::string(route.suffix);
}

bool Implies(bool condition, bool consequence) {
  return !condition || consequence;
}

template <class Row, auto... kColumns>
concept Compiles = requires { typename std::bool_constant<(static_cast<void>(Row{kColumns...}), true)>; };

struct TwoColumns {
  Handling handling = kRequired;
  Metering metering = kRequired;
};
static_assert(Compiles<TwoColumns, Handling::kRelay, Metering::kFree>);
static_assert(!Compiles<TwoColumns, Handling::kRelay>, "a row that omits a column must not compile");

}  // namespace

TEST_CASE("every route is reached by its own path") {
  for (const RouteInfo* route : AllRoutes()) {
    INFO(ExamplePath(*route));
    CHECK(&RouteAt(ExamplePath(*route)) == route);
  }
}

TEST_CASE("the columns of a route agree about its model and its providers") {
  for (const RouteInfo* route : AllRoutes()) {
    INFO(ExamplePath(*route));
    const bool relay = route->handling == Handling::kRelay;
    const bool local = route->handling == Handling::kModels || route->handling == Handling::kUnsupported ||
                       route->handling == Handling::kDiscard || route->endpoint == model::Endpoint::kKey;
    CHECK((route->allow.empty() || route->allow == "POST" || route->allow == "GET, HEAD"));
    CHECK(static_cast<size_t>(route->dialect) < provider::kProtocols);
    CHECK(relay == !route->operation.empty());
    CHECK(local == (route->model_in == ModelIn::kNowhere));
    CHECK((!relay && !local) == (route->model_in == ModelIn::kPathOrBody || route->model_in == ModelIn::kOptional));
    CHECK(route->suffix.empty() == (route->model_in != ModelIn::kPath));
    CHECK((route->handling == Handling::kAccount) == (route->objects == Objects::kInPathOrBody));
    CHECK((route->action == Action::kNone) == (route->translated_for == TranslatedFor::kNone));
    CHECK(Implies(relay, route->relayed_by != RelayedBy::kNone || route->translated_for != TranslatedFor::kNone));
    CHECK(Implies(local, route->metering == Metering::kFree));
  }
}

TEST_CASE("only a route that a model selects the provider of is translated, cached or edited") {
  for (const RouteInfo* route : AllRoutes()) {
    INFO(ExamplePath(*route));
    const bool edits_stream =
        route->keep_alive != KeepAlive::kNone || route->stream_options != StreamOptions::kUnchanged;
    CHECK(Implies(edits_stream, route->streaming != Streaming::kNever));
    CHECK(Implies(edits_stream || route->action != Action::kNone || route->caching != Caching::kNever ||
                      route->affinity != Affinity::kNone,
                  route->handling == Handling::kRelay));
  }
}

TEST_CASE("a route that generates text is metered and guarded, and a token counter is free") {
  for (const RouteInfo* route : AllRoutes()) {
    INFO(ExamplePath(*route));
    if (route->action == Action::kGenerate) {
      CHECK(route->metering == Metering::kReported);
      CHECK(route->request_text != RequestText::kNoPrompt);
      CHECK(route->response_text == ResponseText::kRead);
    }
    CHECK(Implies(route->action != Action::kNone,
                  (route->metering == Metering::kFree) == (route->action == Action::kCountTokens)));
  }
}

TEST_CASE("every endpoint has names of its own, and a route unless this node alone serves it") {
  std::set<model::Endpoint> used = {model::Endpoint::kAdmin, model::Endpoint::kHealth};
  for (const RouteInfo* route : AllRoutes()) {
    REQUIRE(static_cast<size_t>(route->endpoint) < model::kEndpoints);
    used.insert(route->endpoint);
  }
  for (const RouteInfo& route : kHandlerRoutes) {
    used.insert(route.endpoint);
  }
  std::set<std::string_view> metric;
  std::set<std::string_view> usage;
  for (const model::EndpointNames& names : model::kEndpointNames) {
    INFO(names.usage);
    CHECK(&model::NamesOf(names.endpoint) == &names);
    CHECK(used.contains(names.endpoint));
    CHECK(metric.insert(names.metric).second);
    CHECK(usage.insert(names.usage).second);
  }
}

}  // namespace aurora::routes
