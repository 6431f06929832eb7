#include "tests/sim/connection/access/plan.h"

#include <utility>

#include "tests/sim/connection/text.h"

namespace aurora::connsim {
namespace {

constexpr size_t kFirstUploadedFile = 100;

Rules ChooseRules(Rng& rng) {
  Rules rules;
  // A mistake that skips one kind of rule shows best in a policy that has no other kind.
  const auto kind = static_cast<Ban>(rng.Below(5));
  const bool mixes = rng.OneIn(4);
  for (Ban& ban : rules.bans) {
    if (rng.OneIn(4)) {
      ban = mixes ? static_cast<Ban>(1 + rng.Below(4)) : kind;
    }
  }
  if (rng.OneIn(6)) {
    rules.closed_provider = rng.Below(kProviders);
  }
  return rules;
}

ModelRef ChooseModelAt(size_t provider, Rng& rng) {
  return {.place = {provider, rng.Below(kModels)}, .by_alias = rng.OneIn(2)};
}

Rewrite ChooseRewrite(Rng& rng) {
  Rewrite rewrite;
  if (rng.OneIn(2)) {
    rewrite.model = ChooseModelAt(rng.Below(kProviders), rng);
  } else {
    rewrite.added = rng.Below(kModels);
  }
  if (rng.OneIn(3)) {
    rewrite.only_at = rng.Below(kProviders);
  }
  rewrite.wait = Duration::Millis(rng.OneIn(2) ? 0 : 200);
  return rewrite;
}

Errand ChooseErrand(Rng& rng) {
  using enum Task;
  constexpr std::array kTasks = {kCall,  kCall,   kCall,   kCall,   kCall,  kPassthrough,
                                 kVideo, kUpload, kUpload, kUpload, kBatch, kReadFile};
  Errand errand;
  errand.task = kTasks[rng.Below(kTasks.size())];
  const size_t provider = rng.Below(kProviders);
  errand.models = {ChooseModelAt(provider, rng)};
  errand.models[0].by_alias &= errand.task == kCall || errand.task == kVideo || errand.task == kUpload;

  if (errand.task == kBatch || errand.task == kReadFile || (errand.calls_model() && rng.OneIn(6))) {
    errand.file = rng.OneIn(3) ? ForeignFileAt(provider) : FileAt(errand.models[0].place);
  }
  if (errand.task != kBatch && errand.task != kReadFile && rng.OneIn(4)) {
    errand.second = rng.Below(kModels);
  }
  if (errand.calls_model()) {
    errand.stream = !rng.OneIn(3);
    errand.rewrite = rng.OneIn(3) ? std::optional(ChooseRewrite(rng)) : std::nullopt;
  }

  // Most lines repeat the first model, so that a new one may come long after the file has begun to stream.
  for (size_t lines = errand.task != kUpload ? 0 : rng.OneIn(3) ? 2 : 20; lines > 0; --lines) {
    errand.models.push_back(rng.OneIn(lines < 5 ? 3 : 30) ? ChooseModelAt(provider, rng) : errand.models[0]);
  }
  return errand;
}

std::string BatchForm(size_t number, const Errand& errand, bool purpose_first) {
  const std::string purpose = "--b\r\nContent-Disposition: form-data; name=\"purpose\"\r\n\r\nbatch\r\n";
  std::string file =
      Cat("--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"", Tag(kPromptTag, number), "\"\r\n\r\n");
  for (const ModelRef& model : errand.models) {
    const bool has_second = &model == &errand.models.back() && errand.second.has_value();
    file += Cat(R"({"custom_id":"c","method":"POST","url":"/v1/chat/completions","body":{"model":")", model.Text(),
                "\",", has_second ? Cat(R"("models":[")", Tag(kModelTag, *errand.second), "\"],") : "",
                R"("messages":[]}})", "\n");
  }
  file += "\r\n";
  return Cat(purpose_first ? purpose + file : file + purpose, "--b--\r\n");
}

std::string JsonOf(size_t number, const Errand& errand) {
  const std::string tag = Tag(kPromptTag, number);
  if (errand.task == Task::kBatch) {
    return Cat(R"({"input_file_id":")", errand.file, R"(","metadata":{"note":")", tag, "\"}}");
  }

  const ModelRef& model = errand.models[0];
  const std::string start =
      Cat(R"({"model":")", errand.task == Task::kPassthrough ? Tag(kModelTag, model.place.model) : model.Text(), "\",",
          errand.second.has_value() ? SecondModelMember(*errand.second, number) : "");
  if (errand.task == Task::kVideo) {
    return Cat(start, R"("prompt":")", tag, "\"}");
  }
  return Cat(start, errand.stream ? R"("stream":true,)" : "", R"("messages":[{"role":"user","content":[)",
             errand.file.empty() ? "" : Cat(R"({"type":"file","file":{"file_id":")", errand.file, "\"}},"),
             R"({"type":"text","text":")", tag, "\"}]}]}");
}

std::string RequestLineOf(size_t number, const Errand& errand) {
  switch (errand.task) {
    case Task::kCall:
      return "POST /v1/chat/completions";
    case Task::kPassthrough:
      return Cat("POST /p/", ProviderName(errand.models[0].place.provider), "/v1/chat/completions");
    case Task::kVideo:
      return "POST /v1/videos";
    case Task::kUpload:
      return "POST /v1/files";
    case Task::kBatch:
      return "POST /v1/batches";
    case Task::kReadFile:
      break;
  }
  return Cat("GET /v1/files/", errand.file, "?note=", Tag(kPromptTag, number));
}

std::string RequestOf(size_t number, const Errand& errand, Rng& rng) {
  const std::string head = Cat(RequestLineOf(number, errand), " HTTP/1.1\r\nHost: gateway\r\nAuthorization: Bearer ",
                               kApiKey, "\r\nX-Request-ID: r", number, "\r\n");
  if (errand.task == Task::kReadFile) {
    return head + "\r\n";
  }

  const bool is_form = errand.task == Task::kUpload;
  const std::string body = is_form ? BatchForm(number, errand, !rng.OneIn(3)) : JsonOf(number, errand);
  const std::string_view type = is_form ? "multipart/form-data; boundary=b" : "application/json";
  if (!rng.OneIn(3)) {
    return Cat(head, "Content-Type: ", type, "\r\nContent-Length: ", body.size(), "\r\n\r\n", body);
  }
  return Cat(head, "Content-Type: ", type, "\r\nTransfer-Encoding: chunked\r\n\r\n", Chunk(body), "0\r\n\r\n");
}

void AddErrand(Errand errand, Duration pause, Rng& rng, AccessPlan& plan) {
  const size_t number = plan.errands.size();
  plan.scenario.prompts.emplace_back().written = RequestOf(number, errand, rng);
  plan.scenario.clients.back().prompts.push_back(number);
  plan.scenario.clients.back().pauses.push_back(pause);
  plan.errands.push_back(std::move(errand));
}

void AddErrandsOfClient(Rng& rng, AccessPlan& plan) {
  ClientPlan& client = plan.scenario.clients.emplace_back();
  if (rng.OneIn(10)) {
    client.abort_after = Duration::Millis(static_cast<int64_t>(rng.Below(rng.OneIn(2) ? 10 : 1000)));
  }
  AddErrand(ChooseErrand(rng), Duration::Millis(rng.OneIn(4) ? 500 : 0), rng, plan);

  if (const size_t last = plan.errands.size() - 1; plan.errands[last].task == Task::kUpload) {
    Errand batch = plan.errands[last];
    batch.task = Task::kBatch;
    batch.file = FileOfUpload(last);
    batch.upload = last;
    AddErrand(std::move(batch), Duration::Millis(300), rng, plan);
  }
}

std::string DescribeRules(const Rules& rules) {
  constexpr auto kBans = std::to_array({"", "denied_models", "allowed_models", "team", "override"});
  std::string text = rules.has_key ? "" : " the key is revoked;";
  for (size_t i = 0; i < kPlaces; ++i) {
    if (rules.bans[i] != Ban::kNone) {
      text += Cat(" ", Place::At(i).Qualified(), " (", kBans[static_cast<size_t>(rules.bans[i])], ")");
    }
  }
  return Cat(text, rules.closed_provider.has_value() ? " all of " + ProviderName(*rules.closed_provider) : "", "\n");
}

}  // namespace

std::string Place::Qualified() const {
  return Cat(ProviderName(provider), "/", Tag(kModelTag, model));
}

std::string Place::Alias() const {
  return Cat("route", index());
}

std::string FileAt(Place place) {
  return "file-" + Tag(kFileTag, place.index());
}

std::string ForeignFileAt(size_t provider) {
  return "file-" + Tag(kForeignTag, provider);
}

std::string FileOfUpload(size_t errand) {
  return "file-" + Tag(kFileTag, kFirstUploadedFile + errand);
}

std::string SecondModelMember(size_t model, size_t form) {
  constexpr auto kMembers = std::to_array({R"("models":["NAME"],)", R"("fallbacks":[{"model":"NAME"}],)",
                                           R"("moderation":{"model":"NAME"},)", R"("plugins":[{"modelId":"NAME"}],)"});
  return Replaced(kMembers[form % kMembers.size()], "NAME", Tag(kModelTag, model));
}

AccessPlan::AccessPlan(uint64_t seed) {
  Rng rng(seed * 2 + 1);
  scenario.kernel.socket_bytes = rng.OneIn(3) ? 256 : 65536;
  scenario.kernel.read_bytes_max = std::array<size_t, 3>{100, 700, 65536}[rng.Below(3)];
  scenario.kernel.job_delay_max = Duration::Millis(1);
  scenario.resends = rng.OneIn(3);
  scenario.body_bytes_max = kHeldBodyBytes;
  for (size_t clients = 3 + rng.Below(4); clients > 0; --clients) {
    AddErrandsOfClient(rng, *this);
  }

  before = ChooseRules(rng);
  after = rng.OneIn(5) ? before : ChooseRules(rng);
  after.has_key = !rng.OneIn(12);
  change_at_call = rng.Below(5);
  change_delay = Duration::Micros(static_cast<int64_t>(rng.Below(rng.OneIn(3) ? 2000 : 700'000)));
  requests_max = rng.OneIn(8) ? 2 : 1000;
  hedges = rng.OneIn(5);
  workflow_for_each_provider = !hedges && rng.OneIn(2);
}

std::string AccessPlan::Describe() const {
  std::string text =
      Cat("forbidden at first:", DescribeRules(before), "forbidden later:", DescribeRules(after), "at most ",
          requests_max, " requests", hedges ? "; hedges" : "", scenario.resends ? "; resend_unanswered" : "",
          workflow_for_each_provider ? "; a workflow for each provider" : "", "\n");
  for (size_t i = 0; i < errands.size(); ++i) {
    text += Cat("prompt ", i, ": ", Printable(scenario.prompts[i].written, 700), "\n");
  }
  return text;
}

}  // namespace aurora::connsim
