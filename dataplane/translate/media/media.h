// Translates the routes for images, speech, reranking and OCR for the clouds that have APIs of their own for them. Each
// translation is a row of table.cc. Source: docs/reference/media.md.
// Thread: pure. Bounds: linear in the request and in the response.
// Errors: a request whose meaning would change is rejected in Losses. A response without a result becomes a Failure.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/base/json/json.h"
#include "dataplane/base/types/usage_record.h"
#include "dataplane/translate/ir/answer.h"
#include "dataplane/translate/ir/losses.h"
#include "shared/provider/types.h"

namespace aurora::media {

using dialect::Json;

struct File {
  std::string_view field;  // the name of its part of the form
  std::string type;        // a media type
  std::string base64;
};

struct Request {
  Json body;  // The fields of a form are strings.
  std::span<const File> files;
  std::string_view model;       // the provider's name of it
  std::string_view base_model;  // what the model is, in lower case
  provider::Type type;
  dialect::Losses& losses;
};

// What the translation of the response must know about the request.
struct Plan {
  std::string format;                  // the response_format that is served
  std::vector<std::string> documents;  // JSON strings, if the results of a reranking must repeat them
  size_t document_count = 0;
  int64_t unix_s = 0;
};

struct Call {
  std::string path;  // It follows the provider's base path, unless the row has a service.
  std::string body;
  std::string content_type = "application/json";
  Plan plan;
};

struct Response {
  std::string_view bytes;
  Json document;  // null: the bytes are not JSON
  const Plan& plan;
};

struct Result {
  std::string body;
  std::string_view content_type = "application/json";
  model::UnitCounts units;   // that the provider bills, beside any tokens that it reports
  dialect::Failure failure;  // Its status is 0 after a success.
};

// Another API of a provider's cloud, which takes the same credential at a host of its own.
enum class Service : uint8_t { kOwn, kDiscoveryEngine, kPolly };

// Lists are separated by spaces.
struct Row {
  std::string_view operation;  // routes::RouteInfo::operation
  std::string_view types;      // of providers
  std::string_view models;     // One of these is a part of the model's name, in any case. "": any model
  std::string_view api;        // It names the provider's API in the manual.
  std::string_view unit;       // So does the unit that is billed.
  std::string_view fields;     // of the client's request. All others are dropped; "": none is.
  void (*write)(const Request& request, Call& call);
  void (*read)(const Response& response, Result& result);
  Service service = Service::kOwn;
};

std::span<const Row> Rows();
// Returns true if some model of this type of provider has a translation of the operation at the client's `path`.
bool Serves(provider::Type type, std::string_view operation, std::string_view path);
// Null: this model has none.
const Row* Find(provider::Type type, std::string_view operation, std::string_view model);
// Returns the names that Find accepts, for an error message.
std::string ModelsOf(provider::Type type, std::string_view operation);

// `body` is JSON or a form. The result means nothing if `losses` has a rejection afterwards. `base_model`
// is what a deployment with a name of its own stands for; "": `model`.
Call WriteCall(const Row& row, provider::Type type, std::string_view model, std::string_view body,
               dialect::Losses& losses, std::string_view base_model = {});
// Translates the body of a successful response.
Result ReadResult(const Row& row, const Plan& plan, std::string_view body);

// Returns the host of the service that belongs to a provider's host. "": it is the provider's own, because that is a
// proxy or a private endpoint.
std::string HostOf(Service service, std::string_view provider_host);
// Returns what precedes Call::path at the service.
std::string BasePathOf(Service service, std::string_view provider_path);

}  // namespace aurora::media
