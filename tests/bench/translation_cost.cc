// Prints what a translation costs in CPU time, for every client's protocol and every provider's: a request of 1 KB with
// its whole answer, and one event of a stream. The time is that of the thread alone and the least of many rounds.
// With --count, each of them runs once inside CountedCall, whose instructions gates.py counts, and the table has the
// number of requests and events. Exit 1: a translation has failed.
#include <algorithm>
#include <cstdio>
#include <ctime>
#include <functional>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/http/payload/frame.h"
#include "dataplane/translate/translator/translate.h"

extern "C" [[gnu::noinline]] void CountedCall(const std::function<void()>* call) {
  (*call)();
  asm volatile("");  // no tail call, or callgrind would not see the return
}

namespace aurora::dialect {
namespace {

constexpr int kRounds = 20;
constexpr int kRepeats = 50;
constexpr int kPieces = 50;

constexpr std::string_view kNames[kProtocols] = {"chat", "responses", "messages", "gemini", "converse", "cohere"};
constexpr std::string_view kModels[kProtocols] = {"gpt-4o",       "gpt-4o",   "claude-sonnet-4-5",
                                                  "gemini-3-pro", "nova-pro", "command-a"};

double CpuUs() {
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return static_cast<double>(time.tv_sec) * 1e6 + static_cast<double>(time.tv_nsec) / 1e3;
}

// The least time of one call, in microseconds.
double Cost(const std::function<void()>& call) {
  double least = 1e9;
  for (int round = 0; round < kRounds; ++round) {
    const double begin = CpuUs();
    for (int i = 0; i < kRepeats; ++i) {
      call();
    }
    least = std::min(least, (CpuUs() - begin) / kRepeats);
  }
  return least;
}

// Events of a stream, or frames.
std::vector<std::string> Split(Protocol protocol, std::string_view stream) {
  std::vector<std::string> events;
  while (!stream.empty()) {
    const size_t size = protocol == Protocol::kConverse ? aurora::llm::FrameBytes(stream) : stream.find("\n\n") + 2;
    events.emplace_back(stream.substr(0, size));
    stream.remove_prefix(size);
  }
  return events;
}

AnswerTranslator TranslatorFor(Protocol client, Protocol provider, bool stream) {
  AnswerFacts facts;
  facts.client = client;
  facts.provider = provider;
  facts.model = "model";
  facts.provider_name = "provider";
  facts.plan.stream = facts.plan.stream_usage = stream;
  return AnswerTranslator(std::move(facts));
}

struct Sample {
  std::string request;
  std::string answer;
  std::vector<std::string> stream;
};

std::string Translated(Workspace& workspace, Protocol from, Protocol to, std::string_view body) {
  RequestFacts facts;
  facts.model = kModels[static_cast<size_t>(to)];
  facts.provider = "provider";
  // As in a snapshot, the capabilities are known before the request.
  static const auto kCapabilities = [] {
    std::array<Capabilities, kProtocols> all;
    for (size_t i = 0; i < kProtocols; ++i) {
      const Protocol family = aurora::provider::FamilyOf(static_cast<Protocol>(i));
      all[i] = aurora::provider::CapabilitiesOf(
          std::ranges::find(aurora::provider::kTypes, family, &aurora::provider::TypeInfo::dialect)->type, kModels[i]);
    }
    return all;
  }();
  facts.capabilities = &kCapabilities[static_cast<size_t>(to)];
  TranslatedRequest out;
  return TranslateRequest(workspace, from, to, body, facts, out) ? out.body : std::string();
}

// The same conversation in each protocol, made from OpenAI's and Anthropic's.
std::vector<Sample> MakeSamples(Workspace& workspace) {
  std::vector<Sample> samples(kProtocols);
  const std::string text(800, 'x');
  Sample& chat = samples[0];
  chat.request = R"({"model":"m","messages":[{"role":"system","content":"You are a helpful assistant."},)"
                 R"({"role":"user","content":")" +
                 text +
                 R"("}],"max_tokens":600,"temperature":0.7,"top_p":1,)"
                 R"("user":"someone","stream":false})";
  chat.answer =
      R"({"id":"c","object":"chat.completion","choices":[{"index":0,"message":{"role":"assistant","content":")" + text +
      R"("},"finish_reason":"stop"}],"usage":{"prompt_tokens":200,"completion_tokens":200}})";
  for (int i = 0; i < kPieces; ++i) {
    chat.stream.emplace_back(R"(data: {"id":"c","object":"chat.completion.chunk","created":1,"model":"m","choices":)"
                             R"([{"index":0,"delta":{"content":" word"},"finish_reason":null}]})"
                             "\n\n");
  }
  chat.stream.emplace_back("data: {\"choices\":[{\"index\":0,\"delta\":{},\"finish_reason\":\"stop\"}]}\n\n");
  chat.stream.emplace_back("data: [DONE]\n\n");
  for (size_t i = 1; i < kProtocols; ++i) {
    const auto protocol = static_cast<Protocol>(i);
    samples[i].request = Translated(workspace, Protocol::kChat, protocol, chat.request);
    TranslatorFor(protocol, Protocol::kChat, false).ReadWhole(workspace, 200, chat.answer, samples[i].answer);
    AnswerTranslator translator = TranslatorFor(protocol, Protocol::kChat, true);
    std::string stream;
    for (const std::string& event : chat.stream) {
      translator.ReadEvent(workspace, event, stream);
    }
    samples[i].stream = Split(protocol, stream);
  }
  return samples;
}

// Prints the line of one pair of protocols. False: a translation has failed.
bool Measure(Workspace& workspace, const std::vector<Sample>& samples, size_t client, size_t provider, bool count) {
  const auto from = static_cast<Protocol>(client);
  const auto to = static_cast<Protocol>(provider);
  const std::vector<std::string>& stream = samples[provider].stream;
  bool translated = true;
  std::string out;
  const std::function<void()> request = [&] {
    const std::string sent = Translated(workspace, from, to, samples[client].request);
    out.clear();
    TranslatorFor(from, to, false).ReadWhole(workspace, 200, samples[provider].answer, out);
    translated = translated && !sent.empty() && !out.empty();
  };
  const std::function<void()> events = [&] {
    AnswerTranslator translator = TranslatorFor(from, to, true);
    for (const std::string& one : stream) {
      out.clear();
      translator.ReadEvent(workspace, one, out);
    }
    translated = translated && translator.failure().status == 0;
  };
  std::printf("%-10s %-10s ", kNames[client].data(), kNames[provider].data());
  if (!count) {
    std::printf("%22.1f %14.2f\n", Cost(request), Cost(events) / static_cast<double>(stream.size()));
    return translated;
  }
  for (const std::function<void()>* call : {&request, &events}) {
    (*call)();  // the first call allocates buffers
    CountedCall(call);
  }
  std::printf("1 %zu\n", stream.size());
  return translated;
}

int Run(bool count) {
  Workspace workspace;
  const std::vector<Sample> samples = MakeSamples(workspace);
  if (!count) {
    std::printf("%-10s %-10s %22s %14s\n", "client", "provider", "request and answer, us", "an event, us");
  }
  bool translated = true;
  for (size_t client = 0; client < kProtocols; ++client) {
    for (size_t provider = 0; provider < kProtocols; ++provider) {
      translated = (client == provider || Measure(workspace, samples, client, provider, count)) && translated;
    }
  }
  return translated ? 0 : 1;
}

}  // namespace
}  // namespace aurora::dialect

int main(int argc, char** argv) {
  return aurora::dialect::Run(argc > 1 && std::string_view(argv[1]) == "--count");
}
