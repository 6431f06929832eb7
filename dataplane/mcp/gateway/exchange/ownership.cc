#include "dataplane/mcp/gateway/exchange/ownership.h"

#include <algorithm>
#include <vector>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/mcp/gateway/protocol/handles.h"
#include "dataplane/mcp/gateway/protocol/methods.h"

namespace aurora::mcp {
namespace {

constexpr size_t kHandlesMax = 1000;  // in a client's message, because each one takes time to verify
constexpr Message::Problem kUnknownTask = {ErrorCode::kInvalidParams,
                                           "Task not found: the taskId was not issued to this caller."};
constexpr Message::Problem kUnknownState = {ErrorCode::kInvalidParams,
                                            "Invalid requestState: it was not issued to this caller for this tool."};

// The same on /mcp and on /mcp/NAME, so that a task of the one can be read on the other.
HandleSigner SignerOf(const Inbound& in, const Server& server, std::string_view tool = "") {
  std::string owner(in.record.auth_key_id.view());
  owner.append("\n").append(in.record.user_path.view()).append("\n").append(server.name).append("\n");
  return {*in.admission.catalog().session_keys, owner.append(server.url).append("\n").append(tool)};
}

// A state continues one call. In a call of another tool, it would do so under that tool's guardrails.
HandleSigner SignerOf(const Inbound& in, const Target& target, HandleKind kind) {
  return SignerOf(in, *target.server, kind == HandleKind::kRequestState ? std::string_view(target.tool) : "");
}

// For a task, Mcp-Name repeats the id.
Message::Problem VerifyNamedTask(Inbound& in, const Server& server) {
  const std::string handle = TextOf(in.message.payload()["taskId"]);
  if (in.headers.name.has_value() && *in.headers.name != EncodeHeaderValue(handle)) {
    return {ErrorCode::kHeaderMismatch, "Mcp-Name header does not match the request's body."};
  }
  const std::optional<std::string> id = SignerOf(in, server).Verify(HandleKind::kTask, handle);
  if (id.has_value() && in.headers.name.has_value()) {
    in.headers.name = EncodeHeaderValue(*id);
  }
  return id.has_value() ? Message::Problem() : kUnknownTask;
}

}  // namespace

Message::Problem VerifyHandles(Inbound& in, const Target& target) {
  const Server& server = *target.server;
  if (!in.headers.last_event.empty()) {  // like a server that does not know the id, it opens a new stream
    in.headers.last_event = SignerOf(in, server).Verify(HandleKind::kEvent, in.headers.last_event).value_or("");
  }
  if (RuleOfMethod(in.message.method()).needs == MethodNeeds::kOwnTask) {
    if (const Message::Problem problem = VerifyNamedTask(in, server); !problem.text.empty()) {
      return problem;
    }
  }
  std::vector<Handle> handles = HandlesOf(in.message);
  if (handles.empty() || handles.size() > kHandlesMax) {
    return {ErrorCode::kInvalidParams, handles.empty() ? "" : "A message may name at most 1000 tasks."};
  }
  // A client may run tasks for the server, and reports on them under ids of its own.
  const bool reports = in.message.is_response() || in.message.method().starts_with("notifications/");
  for (Handle& handle : handles) {
    handle.replacement = SignerOf(in, target, handle.kind).Verify(handle.kind, TextOf(handle.value)).value_or("");
    if (handle.replacement.empty() && !reports) {
      return handle.kind == HandleKind::kTask ? kUnknownTask : kUnknownState;
    }
    if (!handle.replacement.empty() && handle.kind == HandleKind::kTask) {
      in.tasks.emplace(handle.replacement, TextOf(handle.value));
    }
  }
  in.body = WithHandles(in.message, handles);
  return in.message.Parse(in.body);
}

bool NamesTask(const Message& message) {
  return std::ranges::count(HandlesOf(message), HandleKind::kTask, &Handle::kind) > 0;
}

std::optional<std::string> SignHandles(const Inbound& in, const Target& target, const Message& message) {
  std::vector<Handle> handles = HandlesOf(message);
  if (handles.empty() || message.method().starts_with("tasks/")) {  // those tasks run at the client
    return "";
  }
  if (in.listens() && NamesTask(message) && in.HasGuardrailsByTool(target)) {
    return std::nullopt;  // it belongs to a call whose tool is unknown here
  }
  const bool in_session = !target.session.id.empty();
  const bool notifies = !message.is_request() && !message.is_response();
  const bool for_caller = !in.listens() || (in_session && !notifies);
  for (Handle& handle : handles) {
    const std::string value = TextOf(handle.value);
    if (const auto known = in.tasks.find(value); known != in.tasks.end() && handle.kind == HandleKind::kTask) {
      handle.replacement = known->second;  // it may have the signature of the previous key
    } else if (for_caller) {
      handle.replacement = value.empty() ? "" : SignerOf(in, target, handle.kind).Sign(handle.kind, value);
    } else if (!in_session || message.method().starts_with("notifications/tasks")) {
      return std::nullopt;
    }
  }
  return WithHandles(message, handles);
}

std::string SignEventId(const Inbound& in, const Server& server, std::string_view fields) {
  std::string out;
  while (!fields.empty()) {
    const std::string_view line = fields.substr(0, fields.find('\n'));
    fields.remove_prefix(std::min(line.size() + 1, fields.size()));
    const std::string_view id = line.starts_with("id:") ? line.substr(line.starts_with("id: ") ? 4 : 3) : "";
    out += id.empty() ? std::string(line) : "id: " + SignerOf(in, server).Sign(HandleKind::kEvent, id);
    out += '\n';
  }
  return out;
}

std::string WithoutTaskList(const Message& response) {
  const Json tasks = response.payload()["capabilities"]["tasks"];
  if (!tasks["list"]) {
    return "";
  }
  std::string rest;
  dialect::JsonWriter writer(rest);
  writer.Object();
  for (const Json member : tasks) {
    if (member.name() != "list") {
      writer.Raw(member.name(), member.raw());
    }
  }
  writer.EndObject();
  return WithValue(response, tasks, rest);
}

}  // namespace aurora::mcp
