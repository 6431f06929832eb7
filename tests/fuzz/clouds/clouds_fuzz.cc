// The input is read as a request, as events, as frames and as a frame's payload. Every body that results is JSON, and
// a stream gives the same events however it is divided.
#include <cstdint>
#include <string>
#include <string_view>

#include "dataplane/http/payload/frame.h"
#include "dataplane/http/routes/cloud_modes.h"
#include "dataplane/translate/clouds/bedrock_request.h"
#include "dataplane/translate/clouds/client_mode.h"
#include "dataplane/translate/clouds/event_stream.h"
#include "shared/base/check.h"

namespace aurora::clouds {
namespace {

bool IsJson(std::string_view text) {
  return dialect::JsonTree().Parse(text);
}

void CheckBodies(std::string_view input) {
  for (const routes::RouteInfo& route : routes::kModelRoutes) {
    if (routes::IsCloudMode(route)) {
      const PlainRequest plain = ReadCloudRequest(route, input);
      AURORA_CHECK(!plain.error.empty() || IsJson(R"({"model":"m",)" + plain.body.substr(1)));
      AURORA_CHECK(plain.betas.value_or("").find_first_of("\r\n") == std::string::npos);
    }
  }

  dialect::JsonTree tree;
  if (tree.Parse(input) && tree.root().is_object()) {
    const provider::Capabilities capabilities;
    dialect::Losses losses;
    AURORA_CHECK(IsJson(InvokeBodyOf(tree.root(), {.capabilities = capabilities, .betas = input}, losses)));
    AURORA_CHECK(!OffersSearch(tree.root()) || IsJson(WithoutSearch(tree.root(), losses)));
    AURORA_CHECK(IsJson(BedrockErrorOf(400, input)) && IsJson(BedrockCountOf(input)));
  }
}

void CheckStream(std::string_view bytes) {
  std::string whole;
  InvokeStreamDecoder().Read(bytes, whole);

  std::string divided;
  InvokeStreamDecoder decoder;
  for (size_t at = 0; at < bytes.size(); at += 3) {
    decoder.Read(bytes.substr(at, 3), divided);
  }
  AURORA_CHECK(whole == divided);
}

void CheckStreams(std::string_view input) {
  std::string frames;
  EncodeInvokeStream(input, frames);
  CheckStream(frames + std::string(input));

  for (const bool exception : {false, true}) {
    std::string frame;
    const size_t begin = llm::BeginFrame("chunk", exception, frame);
    llm::EndFrame(begin, frame.append(input));
    CheckStream(frame);
  }
}

}  // namespace
}  // namespace aurora::clouds

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  aurora::clouds::CheckBodies(input);
  aurora::clouds::CheckStreams(input);
  return 0;
}
