// `explain`: what would become of a request now, or what became of an earlier one.
#include "shared/base/status.h"
#include "shared/config/value.h"
#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/traffic/findings.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;

void PrintExplanation(Session& session, const v1::ExplainResponse& response) {
  const Json body = protojson::ToJson(response);
  if (session.format == Format::kJson || session.format == Format::kYaml) {
    PrintEntity(session.out, session.format, body);
    return;
  }
  Json head = body;
  for (const char* const part :
       {"targets", "limits", "served", "findings", "request_text", "answer_text", "has_texts"}) {
    head.erase(part);
  }
  if (response.omitted_headers().empty()) {
    head.erase("omitted_headers");
  }
  if (response.has_served()) {  // the log does not keep these, so they would be wrongly empty
    for (const char* const part : {"workflow", "guardrails", "input_tokens_estimate", "input_nano_usd_estimate"}) {
      head.erase(part);
    }
  }
  if (response.has_served() && response.status() == 0) {  // The row below shows it as cancelled.
    head.erase("status");
  }
  PrintEntity(session.out, session.format, head);
  if (response.has_served()) {
    session.out << "\n";
    Json served = ShownRequest(session.format, body["served"]);
    served.erase("findings");
    served.erase("omitted_headers");
    PrintEntity(session.out, session.format, served);
  }
  for (const char* const part : {"request_text", "answer_text"}) {
    if (body[part] != "") {  // only if the workflow of the request keeps texts
      session.out << "\n";
      PrintEntity(session.out, session.format, Json{{part, body[part]}});
    }
  }
  PrintFindings(session, body["findings"]);
  if (!response.targets().empty()) {
    session.out << "\n";
    Print(session.out, session.format, body, body["targets"],
          {{"PLACE", "place"}, {"PROVIDER", "provider"}, {"MODEL", "model"}, {"REASON", "reason"}});
  }
  if (!response.limits().empty()) {
    session.out << "\n";
    Print(session.out, session.format, body, body["limits"],
          {{"LIMIT", "scope"}, {"UNIT", "unit"}, {"WINDOW", "window"}, {"MAX", "max"}, {"LEFT", "left"}});
  }
}

}  // namespace

int Explain(Session& session, const ExplainedRequest& asked) {
  v1::ExplainRequest request;
  request.set_request_id(asked.request_id);
  if (asked.request_id.empty()) {
    if (asked.file.empty() || asked.key.empty()) {
      return session.Fail(kUsage, "give the id of a request, or -f FILE and --as KEY");
    }
    const absl::StatusOr<std::string> body = session.ReadText(asked.file);
    if (!body.ok()) {
      return session.Fail(kUsage, Std(body.status().message()));
    }
    const absl::StatusOr<std::string> key = KeyReference(session, asked.key);
    if (!key.ok()) {
      return session.Fail(kUsage, Std(key.status().message()));
    }
    request.set_auth_key(*key);
    request.set_path(asked.path);
    request.set_person(asked.person);
    for (const std::string& header : asked.headers) {
      request.add_headers(header.substr(0, header.find(':')));  // The value may be a secret.
    }
    // A file ends in a line end, and what clients send does not. The response cache tells the two apart.
    request.set_body(std::string(config::Trim(*body)));
  }
  v1::ExplainResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  PrintExplanation(session, response);
  return kOk;
}

}  // namespace aurora::ctl
