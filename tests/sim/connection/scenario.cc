#include "tests/sim/connection/scenario.h"

#include <algorithm>
#include <initializer_list>

#include "tests/sim/connection/disguises.h"
#include "tests/sim/connection/text.h"

namespace aurora::connsim {
namespace {

bool Chance(Rng& rng, uint64_t percent) {
  return rng.Below(100) < percent;
}

template <class T>
T Pick(Rng& rng, std::initializer_list<T> values) {
  return values.begin()[rng.Below(values.size())];
}

Duration MillisUpTo(Rng& rng, uint64_t most) {
  return Duration::Micros(static_cast<int64_t>(rng.Below(1000 * most)));
}

// A request without delays takes a few milliseconds, one with delays some seconds.
Duration AnyMoment(Rng& rng) {
  return MillisUpTo(rng, Pick<uint64_t>(rng, {8, 30, 300, 3000}));
}

uint8_t ChooseGuards(Rng& rng) {
  if (Chance(rng, 30)) {
    return 0;
  }
  unsigned guards = Pick<unsigned>(rng, {kRedacts, kRedacts, kRedacts, kBlocksWord, kWebhook, kWebhook, kJudge,
                                         kMatchesNothing, kRedactsInput, kInputWebhook});
  while (Chance(rng, 30)) {
    guards |= 1U << rng.Below(kGuardNames.size());
  }
  return static_cast<uint8_t>(guards);
}

HookScript ChooseHook(Rng& rng) {
  using enum Verdict;
  HookScript hook;
  hook.verdict = Chance(rng, 70) ? kAllow : Pick(rng, {kReplace, kReplace, kBlock, kError, kGarbage, kReset, kStall});
  hook.delay = Chance(rng, 20) ? Duration::Millis(2600) : MillisUpTo(rng, 20);
  return hook;
}

Fault ChooseFault(Rng& rng) {
  using enum Fault;
  if (Chance(rng, 50)) {
    return Pick(rng, {kErrorEvent, kErrorEvent, kErrorEvent, kHalfThenClose, kHalfThenClose, kHalfThenLastChunk,
                      kHalfThenReset, kHalfThenReset, kHalfThenStall});
  }
  return Pick(rng, {kReset, kStall, kRedirect, kRedirectWithoutLocation, kRedirectWithoutLocation, kRateLimit,
                    kServerError, kContextOverflow, kUnsupported, kForeignJson, kForeignJson, kForeignJson, kHtml});
}

uint16_t ChooseQuirks(Rng& rng) {
  constexpr std::array<uint64_t, kQuirkNames.size()> kPercent = {12, 6, 10, 6, 14, 40, 10, 10, 8, 5, 2};
  unsigned quirks = 0;
  for (size_t bit = 0; bit < kPercent.size(); ++bit) {
    quirks |= Chance(rng, kPercent[bit]) ? 1U << bit : 0;
  }
  quirks |= (quirks & kPlainType) != 0 && Chance(rng, 40) ? unsigned{kByteOrderMark} : 0;
  return static_cast<uint16_t>(quirks);
}

Prompt ChoosePrompt(Rng& rng, Transport transport, Focus focus) {
  using enum Api;
  Prompt prompt;
  prompt.api = transport == Transport::kResponsesSocket ? kResponses
               : transport == Transport::kRealtimeSocket
                   ? kRealtime
                   : Pick(rng, {kChat, kChat, kChat, kResponses, kResponses, kMessages, kMessages, kGemini, kMcp});
  const bool falls_back = focus == Focus::kFallback;
  if (falls_back && transport == Transport::kHttp && Chance(rng, 40)) {
    prompt.api = kGemini;  // it has no opening event, so a translation for it stays undecided longest
  }
  prompt.stream = transport != Transport::kHttp || falls_back || Chance(rng, 72);
  prompt.asks_usage = Chance(rng, 35);
  prompt.merged = Chance(rng, 50);
  prompt.filler_bytes =
      Chance(rng, focus == Focus::kCancellation ? 50 : 5) ? Pick<size_t>(rng, {9000, 9000, 9000, 70'000}) : 0;
  prompt.hook = ChooseHook(rng);
  const size_t first = rng.Below(kProviders);
  const size_t count = falls_back ? 2 + rng.Below(2) : Pick<size_t>(rng, {1, 1, 2, 2, 2, 3});
  for (size_t i = 0; i < count; ++i) {
    prompt.targets.push_back((first + i) % kProviders);
  }
  prompt.overflow_target = count == 3 && Chance(rng, 60);
  if (prompt.api == kMcp) {
    prompt.targets = {kMcpTarget};
    prompt.overflow_target = false;
  }
  return prompt;
}

void ChooseMisbehavior(Rng& rng, Focus focus, ClientPlan& client) {
  if (focus == Focus::kBackpressure || Chance(rng, 5)) {
    client.stall_after = Chance(rng, 70) ? Duration() : AnyMoment(rng);
    client.stall = Chance(rng, 80) ? Duration::Seconds(3) : kIdleTimeout + kClientTimeout;
  }
  if (focus == Focus::kCancellation && Chance(rng, 50)) {
    client.abort_after = MillisUpTo(rng, 1200);
  } else if (Chance(rng, 8)) {
    client.abort_after = AnyMoment(rng);
  } else if (Chance(rng, 4)) {
    client.abort_after_bytes = rng.Below(1500);
  }
  client.resets = Chance(rng, 50);
}

void AddClient(Rng& rng, Scenario& scenario) {
  ClientPlan& client = scenario.clients.emplace_back();
  client.transport =
      Chance(rng, 85) ? Transport::kHttp : Pick(rng, {Transport::kResponsesSocket, Transport::kRealtimeSocket});
  const bool large = scenario.focus == Focus::kBackpressure;
  const bool realtime = client.transport == Transport::kRealtimeSocket;
  client.passive = scenario.passive_node && Chance(rng, 85);
  const bool queues = scenario.focus == Focus::kPipelining;
  client.pipelines = !realtime && Chance(rng, queues ? 100 : large ? 75 : 45);
  client.http_1_0 =
      client.transport == Transport::kHttp && !large && Chance(rng, scenario.focus == Focus::kHttp10 ? 100 : 4);
  const size_t count = client.http_1_0 ? 1 : large ? 2 : client.pipelines ? 2 + rng.Below(3) : 1 + rng.Below(2);
  for (size_t i = 0; i < count; ++i) {
    Prompt prompt = ChoosePrompt(rng, client.transport, scenario.focus);
    if (realtime) {  // a session has one route, and only one vendor speaks its protocol
      prompt.targets = {0, 1};
      prompt.overflow_target = false;
      scenario.targets[0].vendor = scenario.targets[1].vendor = Vendor::kOpenAi;
    } else if (large && i == 0 && client.transport == Transport::kHttp && Chance(rng, 60)) {
      prompt.stream = false;  // a response that is written at once can end while its client is blocked
    } else if (client.http_1_0 && scenario.focus == Focus::kHttp10) {
      prompt = {.stream = Chance(rng, 25), .targets = {0}, .hook = {}};
      scenario.targets[0] = {};
    }
    client.prompts.push_back(scenario.prompts.size());
    client.pauses.push_back(i < 2 && Chance(rng, 80) ? Duration() : AnyMoment(rng));
    scenario.prompts.push_back(std::move(prompt));
  }
  if (queues && client.pipelines && count > 2) {
    client.pauses[2] = Duration::Millis(500);
  }
  ChooseMisbehavior(rng, scenario.focus, client);
}

void PlanCapacity(Rng& rng, Scenario& scenario) {
  const bool congested = scenario.focus == Focus::kCongestion;
  const bool one_workflow = Chance(rng, 70);
  scenario.queue = Duration::Millis(Pick<int64_t>(rng, {0, 1500, 100'000, 100'000}));
  for (Target& target : std::span(scenario.targets).first(kProviders)) {
    target.paced = Chance(rng, congested ? 85 : 20);
    target.pool = Chance(rng, 20);
    target.guards = one_workflow ? scenario.targets[0].guards : target.guards;
  }
  scenario.targets[kProviders - 1].denied = congested && Chance(rng, 25);
  for (Prompt& prompt : scenario.prompts) {
    if (congested) {
      prompt.spill_after = Duration::Millis(Pick<int64_t>(rng, {0, 0, 300}));
    } else if (prompt.api < Api::kMcp) {
      prompt.hedge_after = Duration::Millis(Pick<int64_t>(rng, {0, 1, 500, 500}));
      prompt.first_token_timeout = Duration::Millis(Pick<int64_t>(rng, {0, 0, 1500}));
    }
  }
}

void PlanShapes(Scenario& scenario) {
  for (Target& target : std::span(scenario.targets).first(kProviders)) {
    target.vendor = Vendor::kOpenAi;
    target.guards = kRedacts | (target.guards & (kBlocksWord | kMatchesNothing));
  }
  for (Prompt& prompt : scenario.prompts) {
    prompt.api = prompt.api == Api::kMessages || prompt.api == Api::kGemini ? Api::kChat : prompt.api;
  }
}

// An error that quotes the model reaches the client only if all attempts fail.
void ChooseShape(Rng& rng, const Prompt& prompt, const Script* previous, Script& script) {
  if (prompt.stream && prompt.api < Api::kMcp && !script.has(kOtherForm)) {
    script.shape = static_cast<Shape>(rng.Below(kShapeNames.size()));
  }
  const bool fails =
      previous == nullptr ? !prompt.stream || script.shape == Shape::kOrdinary : previous->fault == Fault::kServerError;
  if (fails && prompt.api == Api::kChat) {
    script.fault = Fault::kServerError;
  } else if (script.shape == Shape::kConstantMember) {  // its last delta is the one that matters
    script.fault = Fault::kNone;
    script.quirks = 0;
  }
}

void PlanSession(Rng& rng, Scenario& scenario) {
  scenario.targets[kMcpTarget].guards |= kRedacts | kRedactsInput;
  for (const ClientPlan& client : scenario.clients) {
    for (const size_t number : client.transport == Transport::kHttp ? client.prompts : std::vector<size_t>()) {
      Prompt& prompt = scenario.prompts[number];
      prompt = {.api = Api::kMcp, .stream = prompt.stream, .targets = {kMcpTarget}, .hook = prompt.hook};
      prompt.in_session = Pick(rng, {InSession::kCall, InSession::kUnguardedCall, InSession::kReply,
                                     InSession::kContinuation, InSession::kListen});
    }
  }
}

void PlanActions(Scenario& scenario) {
  for (Target& target : scenario.targets) {
    target.guards |= kRedactsInput;
  }
  for (Prompt& prompt : scenario.prompts) {
    prompt.offending_history = prompt.api == Api::kChat || prompt.api == Api::kMessages;
  }
}

void PlanFocus(Rng& rng, Scenario& scenario) {
  if (scenario.focus == Focus::kCongestion || scenario.focus == Focus::kImpatience) {
    PlanCapacity(rng, scenario);
  } else if (scenario.focus == Focus::kShapes) {
    PlanShapes(scenario);
  } else if (scenario.focus == Focus::kSession) {
    PlanSession(rng, scenario);
  } else if (scenario.focus == Focus::kActions) {
    PlanActions(scenario);
  }
}

// Only ten of 1000 seeds get here, so `round` chooses what must occur in every combination.
void PlanDisguises(uint64_t round, Rng& rng, Scenario& scenario) {
  scenario.focus = Focus::kDisguise;
  scenario.exempts_model = round % 2 == 1;
  scenario.kernel.job_delay_max = Duration::Seconds(round % 4 < 2 ? 1 : 200);
  scenario.kernel.socket_bytes = 65536;
  scenario.kernel.read_bytes_max = scenario.long_list ? 65536 : Pick<size_t>(rng, {8, 300, 65536});
  scenario.targets[0].guards = kRedacts | kRedactsInput;
  scenario.targets[kMcpTarget].vendor = Vendor::kMcp;
  for (const Disguise& disguise : Disguises()) {
    const size_t i = scenario.prompts.size();
    const Api api = disguise.line == "POST /v1/messages" ? Api::kMessages : Api::kChat;
    scenario.prompts.push_back(
        {.api = api, .targets = {0}, .hook = {}, .disguised = true, .disguised_text = disguise.text});
    scenario.clients.push_back({.prompts = {i}, .pauses = {MillisUpTo(rng, 3)}, .stall_after = {}, .stall = {}});
  }
}

// Nothing else happens in it, because its size allows only few of them.
void PlanFlood(Scenario& scenario) {
  scenario.focus = Focus::kFlood;
  scenario.kernel.socket_bytes = scenario.kernel.read_bytes_max = 65536;
  scenario.targets[0].guards = kWebhook;
  scenario.targets[kMcpTarget].vendor = Vendor::kMcp;
  scenario.prompts.push_back({.stream = true, .targets = {0}, .hook = {}});
  scenario.clients.push_back({.prompts = {0}, .pauses = {Duration()}, .stall_after = {}, .stall = {}});
}

}  // namespace

std::string ProviderName(size_t target) {
  return target == kMcpTarget ? "mcp:tools" : Cat("p", target);
}
std::string ModelName(size_t target) {
  return target == kMcpTarget ? "look" : Cat("m", target);
}

Scenario::Scenario(uint64_t seed) {
  using enum Incident;
  if (seed % 1000 == 0) {
    PlanFlood(*this);
    return;
  }
  Rng rng(seed);
  if (seed % 100 == 7) {
    long_list = seed % 1000 == 7;
    PlanDisguises(seed / 100, rng, *this);
    return;
  }
  focus = Chance(rng, 76) ? Focus::kNone : Pick(rng, {Focus::kBackpressure, Focus::kFallback, Focus::kCancellation});
  focus = Chance(rng, 8) ? Pick(rng, {Focus::kPipelining, Focus::kHttp10}) : focus;
  focus = focus == Focus::kNone && seed % 4 == 1 ? Pick(rng, {Focus::kCongestion, Focus::kImpatience}) : focus;
  focus = focus == Focus::kNone && seed % 8 == 2 ? Focus::kShapes : focus;
  focus = focus == Focus::kNone && seed % 16 == 3 ? Focus::kSession : focus;
  focus = focus == Focus::kNone && seed % 16 == 11 ? Focus::kActions : focus;
  const bool large = focus == Focus::kBackpressure;
  const bool cancels = focus == Focus::kCancellation;
  cache = focus == Focus::kFallback || Chance(rng, 35);
  passive_node = Chance(rng, focus == Focus::kHttp10 ? 65 : 15);
  leader_known = Chance(rng, 80);
  resends = Chance(rng, 50);
  strict_breaker = Chance(rng, 30);
  kernel.socket_bytes = large ? 4096 : Pick<size_t>(rng, {256, 4096, 65536, 65536});
  kernel.read_bytes_max = Pick<size_t>(rng, {1, 8, 40, 40, 300, 300, 2000, 2000, 65536, 65536, 65536, 65536});
  kernel.job_delay_max = Duration::Millis(Chance(rng, 2) ? 90'000 : cancels ? 400 : Pick<int64_t>(rng, {1, 20, 400}));
  for (Target& target : targets) {
    target.vendor = Pick(rng, {Vendor::kOpenAi, Vendor::kChatOnly, Vendor::kAnthropic, Vendor::kGoogle});
    target.guards = ChooseGuards(rng);
    target.guards |=
        cancels ? Pick<uint8_t>(rng, {kRedacts | kRedactsInput, kWebhook | kInputWebhook, kJudge}) : uint8_t{0};
    target.flaky = Chance(rng, 7);
  }
  targets[kMcpTarget].vendor = Vendor::kMcp;
  do {
    AddClient(rng, *this);
  } while (!large && clients.size() < 3 && Chance(rng, focus == Focus::kCongestion ? 100 : 20));
  if (passive_node && Chance(rng, 40)) {
    incident = Pick(rng, {kPassiveShutdown, kPeerLinkLost, kPeerLinkLost, kTakeover, kShutdown});
  } else if (Chance(rng, cancels ? 60 : 18)) {
    incident = Pick(rng, {kNewPolicy, kNewPolicy, kDrain, kRevocation, kRevocation, kShutdown, kShutdown});
  }
  incident_after = cancels ? MillisUpTo(rng, 1200) : AnyMoment(rng);
  incident_inside_body = !cancels && Chance(rng, passive_node ? 60 : 25);
  incident_after = incident_inside_body ? MillisUpTo(rng, 3) : incident_after;
  limits = Chance(rng, 25);
  PlanFocus(rng, *this);
  keeps_requests = Chance(rng, 88);
  incident = passive_node && incident == kNone && Chance(rng, 40) ? kStepDown : incident;
  incident = incident == kNewPolicy && seed % 2 == 0 ? kNoGuardrails : incident;
  if (passive_node && incident != kTakeover && incident != kStepDown && Chance(rng, 55)) {
    sickness = {.lost = Pick<uint8_t>(rng, {Sickness::kAll, Sickness::kAll, Sickness::kAll, 1, 2, 6}),
                .drops = Chance(rng, 40),
                .known = Chance(rng, 30),
                .moves_lease = Chance(rng, 30)};
  }
}

Script Scenario::ChooseScript(Rng& rng, const Prompt& prompt, const Script* previous, bool repeat) const {
  const bool first_attempt = previous == nullptr;
  Script script;
  if (focus == Focus::kFlood) {
    script.padding_bytes = kWithheldBytesMax + kWithheldBytesMax / 16;
    return script;
  }
  const bool large = focus == Focus::kBackpressure;
  const uint64_t failing = large || repeat ? 12 : !first_attempt ? 25 : prompt.targets.size() > 1 ? 55 : 40;
  script.fault = Chance(rng, failing) ? ChooseFault(rng) : Fault::kNone;
  if (!first_attempt && !BreaksBody(previous->fault) && Chance(rng, 45)) {
    script.fault = previous->fault;  // an outage lasts, so that its error reaches the client
  }
  if (first_attempt && focus == Focus::kPipelining && Chance(rng, 50)) {
    script.fault = Fault::kRedirectWithoutLocation;
  } else if (first_attempt && prompt.api == Api::kChat && prompt.stream && !prompt.asks_usage && Chance(rng, 12)) {
    script.fault = Fault::kUnsupported;
  }
  script.quirks = ChooseQuirks(rng);
  script.right_after_opening = Chance(rng, 50);
  script.inside_event = Chance(rng, 25);
  script.forbidden = Chance(rng, 20);
  script.cached_tokens = Chance(rng, 50);
  script.hook = ChooseHook(rng);
  script.filler_bytes = large && !repeat ? 80'000 : Chance(rng, focus == Focus::kCancellation ? 50 : 4) ? 9000 : 0;
  if (focus == Focus::kFallback && first_attempt && !repeat && Chance(rng, 80)) {
    script.fault = Pick(rng, {Fault::kErrorEvent, Fault::kErrorEvent, Fault::kHalfThenReset, Fault::kContextOverflow});
    script.quirks = kEarlyUsage;
    script.right_after_opening = true;
  }
  if (focus == Focus::kHttp10 && Chance(rng, 60)) {
    script.fault = Pick(rng, {Fault::kHalfThenReset, Fault::kHalfThenStall, Fault::kHalfThenClose});
    script.quirks = prompt.stream ? 0 : kContentLength;  // either way the body has no length
  }
  const bool foreign = script.fault == Fault::kForeignJson || script.fault == Fault::kHtml;
  script.head_delay = Chance(rng, foreign || focus == Focus::kImpatience ? 60 : 12)
                          ? Duration::Millis(1200) + MillisUpTo(rng, 1800)
                          : Duration();
  if (!first_attempt && previous->fault == Fault::kUnsupported && Chance(rng, 70)) {
    script.head_delay = Duration::Millis(2600);  // the client of a resent request needs keep-alives
  }
  if (script.filler_bytes == 0 && Chance(rng, 50)) {
    script.gap = Duration::Millis(Pick<int64_t>(rng, {1, 1, 1, 30, 700, 700, 2600}));
  }
  if (focus == Focus::kShapes) {
    ChooseShape(rng, prompt, previous, script);
  }
  if (script.has(kGzip)) {  // a part may decompress to nothing, and the gateway measures the silence of the content
    script.gap = std::min(script.gap, kKeepAlive);
  }
  return script;
}

std::string NamesOf(unsigned bits, std::span<const std::string_view> names) {
  std::string text;
  for (size_t bit = 0; bit < names.size(); ++bit) {
    if ((bits >> bit & 1) != 0) {
      text += Cat(text.empty() ? "" : ", ", names[bit]);
    }
  }
  return text;
}

std::string Describe(const Script& script) {
  return Cat("fault: ", kFaultNames[static_cast<size_t>(script.fault)],
             "; quirks: ", NamesOf(script.quirks, kQuirkNames),
             "; shape: ", kShapeNames[static_cast<size_t>(script.shape)]);
}

std::string Scenario::Describe() const {
  std::string text = Cat("reads up to ", kernel.read_bytes_max, " bytes; sockets of ", kernel.socket_bytes,
                         " bytes; jobs within ", kernel.job_delay_max.millis(), " ms; cache ", cache ? "on" : "off",
                         "; limits ", limits ? "on" : "off", keeps_requests ? "" : "; no request is kept",
                         "; incident: ", kIncidentNames[static_cast<size_t>(incident)], "\n");
  for (size_t i = 0; i < targets.size(); ++i) {
    text += Cat(ProviderName(i), ": ", kVendorNames[static_cast<size_t>(targets[i].vendor)],
                targets[i].flaky ? ", flaky" : "", targets[i].paced ? ", paced" : "", targets[i].pool ? ", pool" : "",
                sickness.HasLost(i) ? ", lost by the second node" : "",
                "; guardrails: ", NamesOf(targets[i].guards, kGuardNames), "\n");
  }
  for (size_t i = 0; i < prompts.size(); ++i) {
    text += Cat("prompt ", i, ": ", kApiNames[static_cast<size_t>(prompts[i].api)], prompts[i].stream ? " stream" : "",
                " to");
    for (const size_t target : prompts[i].targets) {
      text += Cat(" ", ProviderName(target));
    }
    text += Cat("; hedge ", prompts[i].hedge_after.millis(), " ms, first token ",
                prompts[i].first_token_timeout.millis(), " ms");
    text += prompts[i].overflow_target ? " (the last for long prompts)\n" : "\n";
  }
  return text;
}

}  // namespace aurora::connsim
