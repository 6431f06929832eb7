#include "dataplane/mcp/gateway/directory/handshake.h"

#include <utility>

#include "dataplane/http/response_writer/answer_writer.h"
#include "dataplane/proxy/handler/event_reader.h"

namespace aurora::mcp {
namespace {

// From the next revision on a server may close a stream early, and expects its client to resume it.
constexpr std::string_view kOfferedVersion = "2025-06-18";

// A server should end its stream after the response, but need not.
class ResponseWatch {
 public:
  bool operator()(const http::Head& head, std::string_view bytes) {
    if (!answer::IsEventStream(head)) {
      return false;
    }
    reader_.Append(bytes);
    for (exchange::Event event; reader_.Next(event);) {
      if (Message message; message.Parse(event.data).text.empty() && message.is_response()) {
        return true;
      }
    }
    return false;
  }

 private:
  exchange::EventReader reader_{true};
};

}  // namespace

bool Dialogue::Next(steps::Call& call) {
  call = {.server = &server_->address, .request = request_, .answer_bytes_max = kMessageBytesMax};
  call.suffices = ResponseWatch();
  return std::exchange(due_, false);
}

bool Dialogue::OnReply(size_t /*id*/, const Reply& reply) {
  Continue(reply);
  return due_;
}

void Dialogue::Send(const ServerHeaders& headers, std::string_view body) {
  request_ = ServerRequest(*server_, headers, body);
  due_ = true;
}

std::string Dialogue::ReadResponse(const Reply& reply) {
  (void)response_.Parse("");
  if (reply.head == nullptr) {
    return (reply.connected ? "sent no complete response: " : "cannot be reached: ") + std::string(reply.problem);
  }
  const int status = reply.head->status;
  if (status == 401) {
    (void)server_->ReportRejectedToken();
  }
  if (status == 401 || status == 403) {
    return "rejects this gateway's credential with status " + std::to_string(status);
  }
  exchange::EventReader reader(answer::IsEventStream(*reply.head));
  reader.Append(reply.body);
  reader.End();
  for (exchange::Event event; reader.Next(event);) {
    text_ = std::move(event.data);
    if (response_.Parse(text_).text.empty() && response_.is_response()) {
      return response_.is_error()
                 ? "responded with error " + std::to_string(response_.payload()["code"].Int().value_or(0))
                 : "";
    }
  }
  return "sent no MCP response (status " + std::to_string(status) + ")";
}

void Handshake::Begin() {
  session_ = {};
  const std::string params = std::string(R"({"protocolVersion":")")
                                 .append(kOfferedVersion)
                                 .append(R"(","capabilities":{},"clientInfo":)")
                                 .append(kOwnInfo)
                                 .append("}");
  Send({}, RequestText("0", kInitialize, params));
}

void Handshake::Continue(const Reply& reply) {
  (void)ContinueHandshake(reply);
}

bool Handshake::ContinueHandshake(const Reply& reply) {
  if (!session_.version.empty()) {  // the reply to the notification
    error_.clear();
    return false;
  }
  if (std::string problem = ReadResponse(reply); !problem.empty()) {
    error_ = std::move(problem);
    return false;
  }
  const std::string_view version = response().payload()["protocolVersion"].text();
  if (!IsLegacyVersion(version)) {
    error_ = "chose an unknown protocol version";
    return false;
  }
  session_ = {std::string(reply.head->Value(kSessionHeader)), std::string(version)};
  Send({.version = session_.version, .session = session_.id}, RequestText("", "notifications/initialized", "{}"));
  return true;
}

}  // namespace aurora::mcp
