#include "dataplane/proxy/exchange/stages/model_call/cloud_mode.h"

#include <memory>
#include <string>
#include <vector>

#include "dataplane/http/headers/forwarded.h"
#include "dataplane/routing/router/cloud_names.h"

namespace aurora::exchange {
namespace {

class UnwrapJob final : public steps::Job {
 public:
  UnwrapJob(const routes::RouteInfo& route, std::string_view body) : route_(route), body_(body) {}

  void Run() override { plain = clouds::ReadCloudRequest(route_, body_); }
  // The tree of values, and up to three copies of a request for a token count.
  uint64_t work_bytes() const override { return 6 * uint64_t{body_.size()}; }

  clouds::PlainRequest plain;

 private:
  const routes::RouteInfo& route_;
  const std::string_view body_;
};

std::string PlainHeaders(std::string_view lines, const clouds::PlainRequest& plain, bool bedrock) {
  std::vector<std::string> replaced = {"content-type", "accept", "anthropic-version"};
  if (bedrock && plain.betas.has_value()) {
    replaced.emplace_back("anthropic-beta");
  }

  std::string headers = heads::WithoutHeaders(lines, replaced) + "Content-Type: application/json\r\n";
  headers += "anthropic-version: " + plain.version + "\r\n";
  if (plain.betas.has_value() && !plain.betas->empty()) {
    headers += "anthropic-beta: " + *plain.betas + "\r\n";
  }
  return headers;
}

}  // namespace

Next CloudMode::Read(Outbox& out) {
  constexpr size_t kOnLoopBytesMax = size_t{256} << 10;
  const auto job = std::make_shared<UnwrapJob>(client_.request.route(), client_.request.body());
  if (context_.options.offloads && client_.request.body().size() > kOnLoopBytesMax) {
    const auto then = [stage = *this, job](Outbox& /*later*/) mutable { return stage.OnRead(job->plain); };
    return waiting_.Offload(client_, job, then, out);
  }
  job->Run();
  return OnRead(job->plain);
}

Next CloudMode::OnRead(clouds::PlainRequest& plain) {
  if (!plain.error.empty()) {
    return admission::ClientError(400, plain.error_code, plain.error);
  }
  if (routing_.MayHandOver(context_)) {  // Another node gets the client's path, so it needs the client's body.
    routing_.restart.KeepReceived(*context_.buffers, client_.request.body());
  }

  const bool bedrock = client_.request.route().matching == routes::Matching::kBedrockClaude;
  const model::ProviderType cloud = bedrock ? model::ProviderType::kBedrock : model::ProviderType::kVertex;
  const std::string_view asked = client_.request.path_names_model() ? client_.request.model_in_path() : plain.model;
  std::string member = R"("model":)";
  llm::AppendJsonString(member, routing::NameForCloudClient(client_.catalog(), client_.admission.key(), cloud, asked));
  plain.body.insert(1, member + ",");

  client_.request.MoveToRoute(routes::PlainRouteOf(client_.request.route()),
                              PlainHeaders(client_.request.headers(), plain, bedrock), plain.body);
  return Next::kBodyChanged;
}

}  // namespace aurora::exchange
