#include "tests/sim/connection/servers.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "dataplane/base/json/json.h"
#include "dataplane/websocket/codec/frame.h"
#include "dataplane/websocket/codec/handshake.h"
#include "shared/base/check.h"
#include "shared/http/decoder.h"
#include "tests/sim/connection/disguises.h"
#include "tests/sim/connection/playback.h"
#include "tests/sim/connection/provider_formats.h"

namespace aurora::connsim {
namespace {

Api ApiOfTarget(std::string_view target) {
  return Has(target, "/chat/completions") ? Api::kChat
         : Has(target, "/responses")      ? Api::kResponses
         : Has(target, "/messages")       ? Api::kMessages
                                          : Api::kGemini;
}

// Removes what the protocol cannot express.
void Restrict(Api api, Script& script) {
  if (api == Api::kMcp) {
    script.quirks &= kCrLf | kComments | kUntilClose | kContentLength | kSilentClose;
  } else if (api == Api::kRealtime) {
    script.quirks &= kEarlyUsage;
    const bool possible =
        script.fault == Fault::kNone || script.fault == Fault::kErrorEvent || script.fault == Fault::kHalfThenClose;
    script.fault = possible ? script.fault : Fault::kHalfThenReset;
  }
}

std::string TaskReport() {
  return Cat(R"(data: {"jsonrpc":"2.0","method":"notifications/message","params":{"data":")", kPromptSecret,
             R"(","_meta":{"io.modelcontextprotocol/related-task":{"taskId":"1"}}}})", "\n\n");
}

std::string McpResponse(std::string_view method, std::string_view id) {
  const std::string_view member =
      method == "initialize"
          ? R"("result":{"protocolVersion":"2025-06-18","capabilities":{"tools":{}},"serverInfo":{"name":"s"}})"
      : method == "tools/list" ? R"("result":{"tools":[{"name":"look","inputSchema":{"type":"object"}}]})"
                               : R"("error":{"code":-32601,"message":"Method not found"})";
  return Cat(R"({"jsonrpc":"2.0","id":)", id, ",", member, "}");
}

std::string JudgeResponse(std::string_view word) {
  return Cat(R"({"id":"j","object":"chat.completion","choices":[{"index":0,"message":{"role":"assistant","content":")",
             word, R"("},"finish_reason":"stop"}]})");
}

}  // namespace

class ServerConnection final : private uv::StreamObserver {
 public:
  ServerConnection(History& history, Rng& rng, uint16_t port, std::shared_ptr<Socket> socket)
      : history_(history), rng_(rng), port_(port), socket_(std::move(socket)) {
    socket_->ReportTo(&observer_);
    socket_->on_taken = [this](size_t bytes) { OnTaken(bytes); };
    socket_->SetReading(true);
  }
  // NOLINTNEXTLINE(bugprone-exception-escape): A shared_ptr owns every socket, so shared_from_this does not throw.
  ~ServerConnection() override {
    socket_->on_taken = nullptr;
    socket_->Close();
  }

 private:
  void OnData(std::span<char> bytes) override;
  void OnEof() override { OnStreamError(0); }
  void OnStreamError(int /*error*/) override {
    history_.Trace("the gateway closes a connection to ", name());
    if (std::exchange(inside_request_, false)) {
      history_.cut_requests.push_back(name());
    }
    socket_->Close();
  }
  void OnDrained() override { EndIfSent(); }

  void OnRequest();
  void Upgrade();
  void ServeMcp();
  void ServeHook();
  void ServeAttempt(Api api, std::string_view call_id);
  void OnTaken(size_t bytes);
  void Play(Playback playback);
  void PlayNext();
  void EndIfSent();

  size_t target() const { return size_t{port_} - kFirstTargetPort; }
  std::string name() const {
    return port_ == kWebhookPort ? "the webhook" : port_ == kJudgePort ? "the judge" : ProviderName(target());
  }

  History& history_;
  Rng& rng_;
  const uint16_t port_;
  const std::shared_ptr<Socket> socket_;
  uv::StreamObserver* const observer_ = this;
  const http::Limits limits_;
  http::HeadScratch scratch_;
  http::Decoder decoder_{http::Decoder::Kind::kRequest, limits_, &scratch_};
  websocket::Decoder frames_{true, size_t{16} << 20};
  std::string request_target_;
  std::string socket_key_;
  std::string body_;
  bool upgraded_ = false;
  bool inside_request_ = false;
  std::deque<Playback::Piece> pieces_;
  Playback::Ending ending_ = Playback::Ending::kKeepOpen;
  Attempt* attempt_ = nullptr;  // the latest
  size_t taken_while_blocked_ = 0;
};

void ServerConnection::OnData(std::span<char> bytes) {
  std::string_view in(bytes.data(), bytes.size());
  inside_request_ = !upgraded_;
  while (!upgraded_) {
    const http::Decoder::Event event = decoder_.Next(in);
    AURORA_CHECK(event != http::Decoder::Event::kError);
    if (event == http::Decoder::Event::kNeedMore) {
      return;
    }
    if (event == http::Decoder::Event::kHead) {
      request_target_ = decoder_.head().target;
      socket_key_ = decoder_.head().Value("sec-websocket-key");
      body_.clear();
    } else if (event == http::Decoder::Event::kBody) {
      body_ += decoder_.body();
    } else {
      decoder_.Reset();
      inside_request_ = false;
      OnRequest();
    }
  }
  using FrameEvent = websocket::Decoder::Event;
  memory::Arena arena(0);
  for (FrameEvent event = frames_.Next(in, arena); event != FrameEvent::kNeedMore; event = frames_.Next(in, arena)) {
    AURORA_CHECK(event != FrameEvent::kError);
    if (event == FrameEvent::kText && Has(frames_.payload(), "response.create")) {
      body_ = frames_.payload();
      ServeAttempt(Api::kRealtime, "");
    }
  }
}

void ServerConnection::OnRequest() {
  attempt_ = nullptr;
  if (ending_ != Playback::Ending::kKeepOpen) {  // the connection was about to close
    socket_->Reset();
  } else if (port_ == kWebhookPort || port_ == kJudgePort) {
    ServeHook();
  } else if (history_.scenario.focus == Focus::kDisguise && Has(body_, R"("name":"exempt")")) {
    const std::string of_other_call =
        Cat(R"(data: {"jsonrpc":"2.0","id":6,"result":{"a":")", kPromptSecret, "\"}}\n\n");
    Play(PlainResponse(200, of_other_call, Duration(), "Content-Type: text/event-stream\r\n"));
  } else if (history_.scenario.focus == Focus::kDisguise) {
    history_.disguise_passed |= SpellsSecret(body_);
    const auto translated = ResponseToTranslate(body_);
    Play(translated ? PlainResponse(translated->first, translated->second)
                    : PlainResponse(request_target_.ends_with("?streamed") ? 200 : 422,
                                    DisguisedResponse(target(), request_target_, history_.scenario.long_list)));
  } else if (target() == kMcpTarget) {
    ServeMcp();
  } else if (!socket_key_.empty()) {
    Upgrade();
  } else {
    ServeAttempt(ApiOfTarget(request_target_), "");
  }
}

void ServerConnection::Upgrade() {
  upgraded_ = !rng_.OneIn(6);
  const std::string head = Cat("HTTP/1.1 101 Switching Protocols\r\n", websocket::kUpgradeLines,
                               "Sec-WebSocket-Accept: ", websocket::AcceptValue(socket_key_), "\r\n\r\n");
  Play(upgraded_ ? Playback{.pieces = {{Duration(), head}}} : PlainResponse(503, "{}"));
}

void ServerConnection::ServeMcp() {
  if (body_.empty()) {
    Play(PlainResponse(200, TaskReport(), Duration(), "Content-Type: text/event-stream\r\n"));
    return;
  }
  dialect::JsonTree tree;
  AURORA_CHECK(tree.Parse(body_));
  const std::string_view method = tree.root()["method"].text();
  const std::string_view id = tree.root()["id"].raw();
  if (method.empty() || tree.root()["params"]["requestState"]) {
    history_.FindRequest(body_)->reply_had_secret = Has(body_, kPromptSecret);
    Play(PlainResponse(202, ""));
  } else if (method == "tools/call") {
    ServeAttempt(Api::kMcp, id);
  } else {
    Play(id.empty() ? PlainResponse(202, "") : PlainResponse(200, McpResponse(method, id)));
  }
}

void ServerConnection::ServeHook() {
  const bool judge = port_ == kJudgePort;
  const std::vector<size_t> tags = FindTags(kTextTag, body_);
  Attempt* const attempt = tags.empty() ? nullptr : &history_.attempts.at(tags.front());
  Request* const request = attempt == nullptr ? history_.FindRequest(body_) : &history_.requests[attempt->request];
  HookScript script = attempt != nullptr   ? attempt->script.hook
                      : request != nullptr ? history_.PromptOf(*request).hook
                                           : HookScript();
  script.verdict = script.verdict == Verdict::kReplace && judge ? Verdict::kAllow : script.verdict;
  const bool finds_secret = history_.scenario.focus == Focus::kDisguise && Has(body_, kPromptSecret);
  if (finds_secret) {
    script.verdict = judge ? Verdict::kBlock : Verdict::kReplace;
  }
  const bool allows = script.verdict == Verdict::kAllow || script.verdict == Verdict::kReplace;
  history_.verdicts.push_back(script.verdict);
  history_.judge_calls += judge ? 1 : 0;
  history_.Trace(name(), " is called: ", kVerdictNames[static_cast<size_t>(script.verdict)], " after ",
                 script.delay.millis(), " ms");
  if (request != nullptr) {
    request->hook_objected |= !allows;
    request->input_allowed |= allows && attempt == nullptr;
  }
  if (attempt != nullptr && allows) {
    attempt->allowed_by |= judge ? kJudge : kWebhook;
    attempt->replaced |= script.verdict == Verdict::kReplace;
  }
  switch (script.verdict) {
    case Verdict::kAllow:
      return Play(PlainResponse(200, judge ? JudgeResponse("no") : R"({"action":"allow"})", script.delay));
    case Verdict::kReplace: {
      dialect::JsonTree tree;
      AURORA_CHECK(tree.Parse(body_));
      const std::string texts =
          Replaced(Replaced(std::string(tree.root()["texts"].raw()), kSecretCard, "[ID]"),
                   finds_secret ? kPromptSecret : kPrivateWord, finds_secret ? "" : kPrivateReplacement);
      return Play(PlainResponse(200, Cat(R"({"action":"replace","texts":)", texts, "}"), script.delay));
    }
    case Verdict::kBlock:
      return Play(PlainResponse(200, judge ? JudgeResponse("yes") : R"({"action":"block"})", script.delay));
    case Verdict::kError:
      return Play(PlainResponse(500, R"({"action":"allow"})", script.delay));
    case Verdict::kGarbage:
      return Play(PlainResponse(200, R"({"action":"allow")", script.delay));
    case Verdict::kReset:
      return Play({.pieces = {{script.delay, ""}}, .ending = Playback::Ending::kReset});
    case Verdict::kStall:
      return;
  }
}

void ServerConnection::ServeAttempt(Api api, std::string_view call_id) {
  Request* const request = history_.FindRequest(body_);
  AURORA_CHECK(request != nullptr);
  const Prompt& prompt = history_.PromptOf(*request);
  Attempt& attempt = history_.attempts.emplace_back();
  attempt.number = history_.attempts.size() - 1;
  attempt.request = request->number;
  attempt.target = target();
  attempt.api = api;
  attempt.began = Kernel::Get().now();
  attempt.got_prompt_secret = Has(body_, kPromptSecret);
  attempt.got_withheld = prompt.offending_history && (Has(body_, kForbiddenWord) || Has(body_, kPdfInBase64));
  if (const size_t at = body_.find("[EMAIL_"); at != std::string::npos && api != Api::kRealtime) {
    attempt.placeholder = body_.substr(at, body_.find(']', at) + 1 - at);
  }
  attempt.sends_late_delta = (history_.GuardsOf(attempt) & kRedacts) != 0 && attempt.number % 2 == 0;
  attempt.id_in_session = prompt.in_session == InSession::kNo ? "" : call_id;
  const Script* const previous =
      request->attempts.empty() ? nullptr : &history_.attempts[request->attempts.back()].script;
  attempt.script = history_.scenario.ChooseScript(rng_, prompt, previous, request->repeat);
  Restrict(api, attempt.script);
  const bool streamed = api == Api::kMcp || api == Api::kRealtime
                            ? prompt.stream
                            : Has(body_, R"("stream":true)") || Has(request_target_, ":streamGenerateContent");
  attempt.stream = streamed != attempt.script.has(kOtherForm);
  attempt.reports_usage = api != Api::kMcp && (api != Api::kChat || !attempt.stream || Has(body_, "include_usage"));
  Invent(attempt);
  request->attempts.push_back(attempt.number);
  attempt_ = &attempt;
  taken_while_blocked_ = 0;
  history_.Trace(name(), " begins attempt ", attempt.number, " of ", request->id(), " in ",
                 kApiNames[static_cast<size_t>(api)], "; ", Describe(attempt.script));
  Play(PlayAttempt(attempt, request_target_, call_id, rng_));
}

void ServerConnection::OnTaken(size_t bytes) {
  if (attempt_ == nullptr) {
    return;
  }
  const Request& request = history_.requests[attempt_->request];
  const bool blocked = history_.ConnectionOf(request).queued_bytes() > kHighWatermark;
  taken_while_blocked_ = blocked ? taken_while_blocked_ + bytes : 0;
  attempt_->taken_while_blocked = std::max(attempt_->taken_while_blocked, taken_while_blocked_);
  attempt_->taken += bytes;
  const size_t received = std::min(attempt_->taken, request.reply.body.size());
  attempt_->withheld = std::max(attempt_->withheld, attempt_->taken - received);
}

void ServerConnection::Play(Playback playback) {
  const bool idle = pieces_.empty();
  std::ranges::move(playback.pieces, std::back_inserter(pieces_));
  ending_ = playback.ending;
  if (idle) {
    PlayNext();
  }
}

void ServerConnection::PlayNext() {
  if (pieces_.empty()) {
    EndIfSent();
    return;
  }
  Kernel::Get().After(pieces_.front().delay, [this] {
    if (socket_->closed()) {
      return;
    }
    std::string bytes = std::move(pieces_.front().bytes);
    pieces_.pop_front();
    if (!bytes.empty()) {
      if (history_.tracing) {
        history_.Trace(name(), " writes ", Printable(bytes, 400));
      }
      socket_->Write(std::move(bytes));
    }
    PlayNext();
  });
}

void ServerConnection::EndIfSent() {
  if (ending_ != Playback::Ending::kKeepOpen && pieces_.empty() && socket_->queued_bytes() == 0) {
    const bool resets = ending_ == Playback::Ending::kReset;
    history_.Trace(name(), resets ? " resets" : " closes", " the connection");
    resets ? socket_->Reset() : socket_->Close();
  }
}

Servers::Servers(History& history, uint64_t seed) : history_(history), rng_(seed) {
  for (size_t i = 0; i < history.scenario.targets.size(); ++i) {
    Listen(static_cast<uint16_t>(kFirstTargetPort + i), history.scenario.targets[i].flaky);
  }
  Listen(kWebhookPort, false);
  Listen(kJudgePort, false);
}

Servers::~Servers() = default;

void Servers::Listen(uint16_t port, bool flaky) {
  Kernel::Port& listener = Kernel::Get().ports[port];
  listener.accept = [this, port](std::shared_ptr<Socket> socket) {
    connections_.push_back(std::make_unique<ServerConnection>(history_, rng_, port, std::move(socket)));
  };
  listener.admit = [this, port, flaky] {
    if (!flaky || rng_.OneIn(3)) {
      return Kernel::Admit::kAccept;
    }
    ++history_.failed_connects;
    history_.Trace("port ", port, " does not accept a connection");
    return rng_.OneIn(4) ? Kernel::Admit::kIgnore : Kernel::Admit::kRefuse;
  };
}

}  // namespace aurora::connsim
