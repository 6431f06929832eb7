#include "dataplane/translate/protocols/table.h"

#include <algorithm>
#include <string>
#include <vector>

#include "dataplane/http/payload/completion.h"
#include "dataplane/http/routes/cloud_modes.h"
#include "dataplane/http/routes/route_info.h"
#include "dataplane/translate/protocols/errors.h"
#include "tests/support/test.h"

namespace aurora::dialect {
namespace {

std::vector<routes::RouteInfo> RoutesOf(Protocol protocol) {
  std::vector<routes::RouteInfo> found;
  for (const auto table : {routes::kFixedRoutes, routes::kModelRoutes}) {
    std::copy_if(table.begin(), table.end(), std::back_inserter(found),
                 [protocol](const routes::RouteInfo& route) { return route.dialect == protocol; });
  }
  return found;
}

}  // namespace

TEST_CASE("every protocol finds its own row, and a route generates text in it") {
  for (size_t i = 0; i < kProtocols; ++i) {
    INFO(i);
    const auto protocol = static_cast<Protocol>(i);
    CHECK(InfoOf(protocol).protocol == protocol);
    const std::vector<routes::RouteInfo> own = RoutesOf(protocol);
    CHECK(std::any_of(own.begin(), own.end(),
                      [](const auto& route) { return route.action == routes::Action::kGenerate; }));
  }
}

TEST_CASE("a protocol has what its routes need") {
  for (const ProtocolInfo* info : kProtocolTable) {
    for (const routes::RouteInfo& route : RoutesOf(info->protocol)) {
      INFO(route.path << route.suffix);
      const bool embeds = route.action == routes::Action::kEmbed || route.action == routes::Action::kEmbedOne;
      CHECK((route.action != routes::Action::kCountTokens || info->counter != nullptr));
      CHECK((!embeds || (info->embedding_client != nullptr && info->embedding_provider != nullptr)));
      CHECK((route.handling != routes::Handling::kModels || info->model_list != nullptr));
      // The request of a cloud mode gets the flag of its path written into its body.
      const bool knows_stream = info->request.stream_flag == StreamFlag::kInPath || routes::IsCloudMode(route);
      CHECK((route.streaming != routes::Streaming::kAlways || knows_stream));
      CHECK((route.keep_alive == routes::KeepAlive::kNone || info->response.stream_type == kServerSentEvents));
    }
  }
}

TEST_CASE("a stream that a protocol's writer finishes is whole, and not before") {
  const auto is_whole = [](std::string_view stream) {
    llm::StreamCompletion completion;
    std::string joined(stream);
    for (llm::SseSplitter splitter; !stream.empty();) {
      const size_t size = splitter.Next(stream).bytes;
      completion.Read(llm::ReadFacts(llm::ParseSseEvent(stream.substr(0, size), joined.data())));
      stream.remove_prefix(size);
    }
    return completion.whole();
  };
  for (const ProtocolInfo* info : kProtocolTable) {
    INFO(static_cast<int>(info->protocol));
    CHECK((info->response.read_frame == nullptr) == (info->response.stream_type == kServerSentEvents));
    WriterSlot writer(info->response.create_writer);
    Answer answer;
    std::string stream;
    writer->Start({}, answer, stream);
    CHECK_FALSE(is_whole(stream));
    answer.stop = Stop::kEnd;
    writer->Finish({}, answer, stream);
    CHECK(is_whole(stream));
  }
}

TEST_CASE("every protocol reads the errors that it writes, and a body that is not JSON keeps its status") {
  for (const ProtocolInfo* info : kProtocolTable) {
    const llm::ApiError error{429, "limit", "Too \"many\".", ""};
    std::string memory(llm::ErrorBytesMax(error), '\0');
    http::Buffer own{std::span<char>(memory)};
    RenderError(info->protocol, error, own);
    std::string translated;
    WriteError(info->protocol, {.status = 429, .code = "", .message = std::string(error.message), .param = ""},
               translated);
    for (const std::string_view body : {own.view(), std::string_view(translated)}) {
      INFO(body);
      JsonTree tree;
      REQUIRE(tree.Parse(body));
      const Failure failure = info->errors->read(429, "", tree.root());
      CHECK(failure.status == 429);
      CHECK(failure.message == error.message);
    }
    for (const int status : {302, 400, 404, 429, 500, 503}) {
      const Failure failure = info->errors->read(status, "", Json());
      CHECK(failure.status == status);
      CHECK(failure.code.empty());
      CHECK(failure.message.empty());
    }
  }
}

TEST_CASE("errors have the shape of the caller's dialect and escape what they quote") {
  const llm::ApiError error{404, "model_not_found", "no \"x\"\n\\", "model"};
  std::string memory(llm::ErrorBytesMax(error) + 64, '\0');
  http::Buffer openai{std::span<char>(memory)};
  RenderError(Protocol::kOpenAi, error, openai);
  CHECK(openai.view() == R"({"error":{"type":"invalid_request_error","message":"no \"x\"\u000a\\","param":"model",)"
                         R"("code":"model_not_found"}})");
  http::Buffer anthropic{std::span<char>(memory)};
  ErrorEventOf(Protocol::kAnthropic)({529, "", "busy", ""}, anthropic);
  CHECK(anthropic.view() ==
        "event: error\ndata: {\"type\":\"error\",\"error\":{\"type\":\"overloaded_error\",\"message\":\"busy\"}}\n\n");
  http::Buffer cohere{std::span<char>(memory)};
  ErrorEventOf(Protocol::kCohere)({529, "", "busy", ""}, cohere);
  CHECK(cohere.view() ==
        "event: message-end\ndata: "
        R"({"type":"message-end","delta":{"error":"busy","finish_reason":"ERROR"}})"
        "\n\n");
}

}  // namespace aurora::dialect
