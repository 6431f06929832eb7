#include "tests/sim/connection/access/providers.h"

#include <algorithm>
#include <utility>

#include "shared/base/check.h"
#include "shared/http/decoder.h"
#include "tests/sim/connection/playback.h"

namespace aurora::connsim {
namespace {

constexpr Duration kLate = Duration::Millis(700);

std::string UsageMember() {
  return Cat(R"("usage":{"prompt_tokens":)", kTokensOfPrompt, R"(,"completion_tokens":13})");
}

Conduct ChooseConduct(const Errand& errand, Rng& rng) {
  if (rng.Below(100) < 55) {
    return Conduct::kServes;
  }
  const auto conduct = rng.OneIn(3) ? Conduct::kServerError : static_cast<Conduct>(rng.Below(kConductNames.size()));
  return conduct == Conduct::kBreaksContent && !errand.stream ? Conduct::kLateReset : conduct;
}

Playback ChatEvents(bool breaks, Duration delay) {
  const std::string start = "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nTransfer-Encoding: chunked\r\n\r\n" +
                            Chunk("data: {\"choices\":[{\"index\":0,\"delta\":{\"content\":\"Hello\"}}]}\n\n");
  if (breaks) {
    return {.pieces = {{delay, start}, {kLate, ""}}, .ending = Playback::Ending::kReset};
  }
  const std::string rest = Cat(R"(data: {"choices":[{"index":0,"delta":{},"finish_reason":"stop"}],)", UsageMember(),
                               "}\n\ndata: [DONE]\n\n");
  return {.pieces = {{delay, start}, {kLate, Chunk(rest) + "0\r\n\r\n"}}};
}

Playback JsonResponse(int status, std::string_view body, Duration delay) {
  return PlainResponse(status, body, delay, "Content-Type: application/json\r\n");
}

}  // namespace

class AccountConnection final : private uv::StreamObserver {
 public:
  AccountConnection(Accounts& accounts, size_t provider, std::shared_ptr<Socket> socket)
      : accounts_(accounts), provider_(provider), socket_(std::move(socket)) {
    socket_->ReportTo(&observer_);
    socket_->SetReading(true);
  }
  // NOLINTNEXTLINE(bugprone-exception-escape): A shared_ptr owns every socket, so shared_from_this does not throw.
  ~AccountConnection() override { socket_->Close(); }

 private:
  void OnData(std::span<char> bytes) override;
  void OnEof() override { OnStreamError(0); }
  void OnStreamError(int /*error*/) override {
    if (call_ != nullptr) {
      call_->over = std::min(call_->over, Kernel::Get().now());
    }
    socket_->Close();
  }

  void BeginCall(const http::Head& head);
  Playback Respond(size_t number);
  Playback Serve(size_t number, Duration delay);
  void Play(Playback playback);

  Accounts& accounts_;
  const size_t provider_;
  const std::shared_ptr<Socket> socket_;
  uv::StreamObserver* const observer_ = this;
  const http::Limits limits_;
  http::HeadScratch scratch_;
  http::Decoder decoder_{http::Decoder::Kind::kRequest, limits_, &scratch_};
  ProviderCall* call_ = nullptr;  // the latest
};

void AccountConnection::OnData(std::span<char> bytes) {
  using Step = http::Decoder::Event;
  std::string_view in(bytes.data(), bytes.size());
  for (Step event = decoder_.Next(in); event != Step::kNeedMore; event = decoder_.Next(in)) {
    AURORA_CHECK(event != Step::kError);
    if (event == Step::kHead) {
      BeginCall(decoder_.head());
    } else if (event == Step::kBody) {
      call_->text += decoder_.body();
    } else {
      decoder_.Reset();
      call_->whole = true;
      Play(Respond(FindTags(kPromptTag, call_->text).at(0)));
    }
  }
}

void AccountConnection::BeginCall(const http::Head& head) {
  call_ = &accounts_.calls_.emplace_back();
  call_->provider = provider_;
  call_->text = Cat(head.target, "\n");
  call_->chunked = head.body == http::Head::Body::kChunked;
  call_->began = Kernel::Get().now();
  accounts_.on_call_(*call_);
}

Playback AccountConnection::Respond(size_t number) {
  const Errand& errand = accounts_.plan_.errands[number];
  const auto& files = accounts_.files_[provider_];
  if (const auto file = files.find(errand.file); errand.task == Task::kBatch && file != files.end()) {
    call_->file_text = file->second;
  }

  call_->conduct = ChooseConduct(errand, accounts_.rng_);
  accounts_.history_.Trace(ProviderName(provider_), " gets r", number, " and responds with ",
                           kConductNames[static_cast<size_t>(call_->conduct)], ": ", Printable(call_->text));
  const Duration delay = accounts_.rng_.OneIn(2) ? kLate : Duration();
  switch (call_->conduct) {
    case Conduct::kServes:
      break;
    case Conduct::kServerError:
      return JsonResponse(500, R"({"error":{"message":"Failed."}})", delay);
    case Conduct::kRateLimit:
      return JsonResponse(429, R"({"error":{"message":"Slow down."}})", delay);
    case Conduct::kEarlyReset:
      return {.pieces = {{Duration(), ""}}, .ending = Playback::Ending::kReset};
    case Conduct::kLateReset:
      return {.pieces = {{kLate, ""}}, .ending = Playback::Ending::kReset};
    case Conduct::kSilence:
      return {};
    case Conduct::kInvalidHttp:
      return {.pieces = {{delay, "This is no response.\r\n\r\n"}}};
    case Conduct::kGatewayTimeout:
      return PlainResponse(504, "{}", delay, "x-should-retry: false\r\n");
    case Conduct::kBreaksContent:
      return ChatEvents(/*breaks=*/true, delay);
  }
  return Serve(number, delay);
}

Playback AccountConnection::Serve(size_t number, Duration delay) {
  const Errand& errand = accounts_.plan_.errands[number];
  if (errand.stream) {
    return ChatEvents(/*breaks=*/false, delay);
  }
  if (errand.calls_model()) {
    return JsonResponse(
        200, Cat(R"({"choices":[{"message":{"content":"Hello"},"finish_reason":"stop"}],)", UsageMember(), "}"), delay);
  }

  std::string id = errand.task == Task::kReadFile ? errand.file : Cat("object_", Tag(kIdTag, number));
  if (errand.task == Task::kUpload) {
    id = FileOfUpload(number);
    accounts_.files_[provider_][id] = call_->text;
  }
  return JsonResponse(200, Cat(R"({"id":")", id, "\"}"), delay);
}

void AccountConnection::Play(Playback playback) {
  Duration delay;
  for (Playback::Piece& piece : playback.pieces) {
    delay = delay + piece.delay;
    const bool is_last = &piece == &playback.pieces.back();
    const bool resets = is_last && playback.ending == Playback::Ending::kReset;
    Kernel::Get().After(delay, [this, call = call_, bytes = std::move(piece.bytes), is_last, resets] {
      if (socket_->closed()) {
        return;
      }
      if (is_last) {
        call->over = Kernel::Get().now();
      }
      if (resets) {
        socket_->Reset();
      } else {
        socket_->Write(bytes);
      }
    });
  }
}

Accounts::Accounts(const AccessPlan& plan, History& history, uint64_t seed, std::function<void(ProviderCall&)> on_call)
    : plan_(plan), history_(history), rng_(seed), on_call_(std::move(on_call)) {
  for (size_t i = 0; i < kPlaces; ++i) {
    const Place place = Place::At(i);
    files_[place.provider][FileAt(place)] = Tag(kModelTag, place.model);
  }
  for (size_t provider = 0; provider < kProviders; ++provider) {
    Kernel::Port& port = Kernel::Get().ports[static_cast<uint16_t>(kFirstTargetPort + provider)];
    port.accept = [this, provider](std::shared_ptr<Socket> socket) {
      connections_.push_back(std::make_unique<AccountConnection>(*this, provider, std::move(socket)));
    };
  }
}

Accounts::~Accounts() = default;

}  // namespace aurora::connsim
