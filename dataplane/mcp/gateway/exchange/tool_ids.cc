#include "dataplane/mcp/gateway/exchange/tool_ids.h"

#include "dataplane/mcp/gateway/protocol/handles.h"

namespace aurora::mcp {
namespace {

bool SharesSession(const Target& target) {
  return !target.bridged && !target.session.id.empty();
}

// A tool without guardrails also differs from a server that has some.
bool DifferInWorkflow(const Inbound& in, const Target& target, std::string_view one, std::string_view other) {
  const auto workflow = [&](std::string_view tool) {
    steps::Request input = in.FilterInput(target, "");
    input.model = input.model_there = tool;
    return in.context.steps->WorkflowOf(input, *in.admission.snapshot()).id;
  };
  return in.context.steps != nullptr && workflow(one) != workflow(other);
}

// A server reuses its request ids in each session.
HandleSigner SessionSigner(const Inbound& in, const Target& target) {
  return {*in.admission.catalog().session_keys, in.SessionPurpose() + "\n" + target.session.id};
}

std::string AsJsonString(std::string_view text) {
  std::string json;
  llm::AppendJsonString(json, text);
  return json;
}

}  // namespace

std::string IdAtServer(const Inbound& in, const Target& target, std::string_view tool, Json id) {
  return id && SharesSession(target) && DifferInWorkflow(in, target, tool, "") ? AsJsonString(ToolId::Write(tool, id))
                                                                               : "";
}

admission::Rejected VerifyId(Inbound& in, Target& target) {
  if (target.bridged || in.method != http::Method::kPost) {
    return std::nullopt;
  }
  const Json id = in.message.root()["id"];
  const std::string text = TextOf(id);
  if (!in.message.is_response()) {
    return text.starts_with(ToolId::kPrefix)
               ? admission::ClientError(400, "invalid_request",
                                        "The id of a request must not begin with 'aurora-tool:'.")
               : admission::Rejected();
  }
  if (const auto own = ToolId::Read(SessionSigner(in, target).Verify(HandleKind::kRequest, text).value_or(""))) {
    target.tool = own->tool;
    in.body = WithValue(in.message, id, own->id);
    if (in.message.Parse(in.body).text.empty()) {
      return std::nullopt;
    }
  } else if (!in.HasGuardrailsByTool(target) || (in.message.payload().empty() && !in.message.is_error())) {
    return std::nullopt;  // the reply to a ping has nothing to check
  }
  return admission::Forbidden("workflow_not_enforceable",
                              "A tool of this MCP server has guardrails of its own, and the id of this reply does not "
                              "say which tool has asked for it.");
}

bool RespondsToOtherTool(const Inbound& in, const Target& target, const Message& message) {
  const Json id = message.root()["id"];
  return message.is_response() && id &&
         DifferInWorkflow(in, target, ToolId::Read(TextOf(id)).value_or(ToolId()).tool, target.tool);
}

std::optional<std::string> WithClientIds(const Inbound& in, const Target& target, const Message& message) {
  const Json id = message.method() == kCancelled ? message.payload()["requestId"] : message.root()["id"];
  if (target.bridged || !id) {
    return "";
  }
  if (!message.is_response()) {
    return in.HasGuardrailsByTool(target)
               ? WithValue(
                     message, id,
                     AsJsonString(SessionSigner(in, target).Sign(HandleKind::kRequest, ToolId::Write(target.tool, id))))
               : "";
  }
  const std::optional<ToolId> own = ToolId::Read(TextOf(id));
  if (!own.has_value()) {
    return "";
  }
  if (DifferInWorkflow(in, target, own->tool, target.tool) && in.HasGuardrailsByTool(target)) {
    return std::nullopt;
  }
  return WithValue(message, id, own->id);
}

}  // namespace aurora::mcp
