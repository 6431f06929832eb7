// The invariants of a history about access, which follow those of tests/sim/connection/invariants.cc:
// 17. Every model that a provider is asked for, in any member of the body or line of a batch, is allowed to the key at
//     that provider, by the rules under which the request began. A call ends when later rules take its model away. A
//     request is not rejected or ended while the rules allow all that it names.
// 18. A request holds a reservation while a provider works on it, and that is settled or released exactly once.
// 19. A request that may have run is repeated only as docs/reference/retries.md says.
// 20. No provider gets the id of another team's object.
#include "tests/sim/connection/access/checks.h"

#include <algorithm>
#include <span>

namespace aurora::connsim {
namespace {

// What has been written or closed takes less than this to reach the other side.
constexpr Duration kUnderWay = Duration::Millis(100);

class ErrandCheck {
 public:
  ErrandCheck(const AccessHistory& seen, size_t number)
      : seen_(seen),
        plan_(seen.plan),
        errand_(seen.plan.errands[number]),
        request_(seen.history.requests[number]),
        changed_at_(seen.history.incident_at) {
    for (const ProviderCall& call : seen.calls) {
      if (Has(call.text, Tag(kPromptTag, number))) {
        calls_.push_back(&call);
      }
    }
  }

  std::string ForbiddenModels() const;
  std::string OutlastedRules() const;
  std::string NeedlessRejection() const;
  std::string Reservation() const;
  std::string Repetition() const;
  std::string ForeignObjects() const;
  void CountRules(Coverage& coverage) const;
  void CountFiles(Coverage& coverage) const;
  void CountFailures(Coverage& coverage) const;

  bool reached_provider() const { return !calls_.empty(); }
  // A request that the rules or the limit reject before it is admitted must count for nothing. A file that streams is
  // admitted by its first line.
  bool MayBeCounted() const {
    if (errand_.task == Task::kUpload && seen_.history.PromptOf(request_).written.size() > kHeldBodyBytes) {
      return true;
    }
    return reached_provider() || (!RejectedByRules() && request_.reply.status != 429) || RanDuringChange();
  }

 private:
  bool succeeded() const {
    return request_.reply.status == 200 && request_.reply.ended && !request_.reply.reading.error;
  }
  bool streamed() const { return errand_.task == Task::kUpload && reached_provider() && calls_[0]->chunked; }
  bool hedged() const { return plan_.hedges && errand_.task == Task::kCall; }
  bool RanDuringChange() const { return request_.sent <= changed_at_ && changed_at_ <= request_.over; }
  bool RejectedByRules() const;
  std::vector<size_t> ModelsAskedFor(const ProviderCall& call) const;
  std::vector<Place> PlacesInReach() const;
  bool LostItsModel(const ProviderCall& call) const;
  bool MayBeRepeated(const ProviderCall& call) const;

  const AccessHistory& seen_;
  const AccessPlan& plan_;
  const Errand& errand_;
  const Request& request_;
  const Instant changed_at_;
  std::vector<const ProviderCall*> calls_;
};

bool ErrandCheck::RejectedByRules() const {
  constexpr auto kCodes =
      std::to_array({"model_not_allowed", "provider_not_allowed", "model_not_readable", "object_not_found"});
  return std::ranges::any_of(kCodes, [this](const char* code) { return Has(request_.reply.body, code); });
}

// A file is only stored, so the second model of a line is not asked for until its batch starts.
std::vector<size_t> ErrandCheck::ModelsAskedFor(const ProviderCall& call) const {
  if (errand_.task == Task::kUpload) {
    return FindTags(Cat(R"("model":")", kModelTag), call.text);
  }
  return FindTags(kModelTag, call.text + call.file_text);
}

std::string ErrandCheck::ForbiddenModels() const {
  for (const ProviderCall* const call : calls_) {
    if (Has(call->text, R"("model":"route)") || Has(call->text, R"("model":"p)")) {
      return Cat(ProviderName(call->provider), " got a name that only the gateway knows");
    }

    const std::vector<size_t> models = ModelsAskedFor(*call);
    const auto allows_all = [&](const Rules& rules) {
      const auto allows = [&](size_t model) { return rules.Allows({call->provider, model}); };
      return rules.has_key && rules.closed_provider != call->provider && std::ranges::all_of(models, allows);
    };
    // A request keeps the rules that were in effect when its headers arrived, which lies between these two times.
    const bool by_earlier_rules = request_.sent <= changed_at_ && allows_all(plan_.before);
    const bool by_later_rules = changed_at_ <= call->began && allows_all(plan_.after);
    if (!by_earlier_rules && !by_later_rules) {
      return Cat(ProviderName(call->provider), " was asked for what the key may not use: ", Printable(call->text));
    }
  }
  return "";
}

// Returns true if the rules have changed while this call ran, and forbid its provider or the model that it calls.
bool ErrandCheck::LostItsModel(const ProviderCall& call) const {
  if (call.began >= changed_at_ || call.over <= changed_at_) {
    return false;
  }
  if (!plan_.after.has_key || plan_.after.closed_provider == call.provider) {
    return true;
  }
  // The call's own `model` precedes any other member of that name.
  const std::vector<size_t> models = FindTags(Cat(R"("model":")", kModelTag), call.text);
  return errand_.calls_model() && !models.empty() && !plan_.after.Allows({call.provider, models[0]});
}

std::string ErrandCheck::OutlastedRules() const {
  for (const ProviderCall* const call : calls_) {
    if (LostItsModel(*call) && call->over > changed_at_ + kUnderWay) {
      return Cat("a call of ", ProviderName(call->provider), " went on after the rules had forbidden it");
    }
  }
  return "";
}

// Each model that the errand names, at each provider to which it may go.
std::vector<Place> ErrandCheck::PlacesInReach() const {
  std::vector<ModelRef> named = errand_.models;
  std::vector<size_t> models;
  if (errand_.second.has_value()) {
    models.push_back(*errand_.second);
  }
  if (errand_.rewrite.has_value() && errand_.rewrite->model.has_value()) {
    named.push_back(*errand_.rewrite->model);
    if (errand_.task == Task::kPassthrough) {
      named.back() = {.place = {named[0].place.provider, named.back().place.model}};
    }
  } else if (errand_.rewrite.has_value()) {
    models.push_back(*errand_.rewrite->added);
  }

  std::vector<Place> places;
  for (const ModelRef& name : named) {
    for (const Place place : {name.place, name.by_alias ? name.place.Fallback() : name.place}) {
      places.push_back(place);
      for (const size_t model : models) {
        places.push_back({place.provider, model});
      }
    }
  }
  return places;
}

std::string ErrandCheck::NeedlessRejection() const {
  // The gateway does not record the models of a file with a second model in a line, or of one whose upload has failed.
  const bool has_unknown_file =
      errand_.upload.has_value() &&
      (errand_.second.has_value() || seen_.history.requests[*errand_.upload].reply.status != 200);
  if (!RejectedByRules() || has_unknown_file || Has(errand_.file, kForeignTag)) {
    return "";
  }

  const auto is_allowed = [this](Place place) {
    const bool meets_earlier_rules = request_.sent <= changed_at_;
    const bool meets_later_rules = changed_at_ <= request_.over;
    return (!meets_earlier_rules || plan_.before.Allows(place)) && (!meets_later_rules || plan_.after.Allows(place));
  };
  return std::ranges::all_of(PlacesInReach(), is_allowed)
             ? "the rules allow all that the request names, and it got " + Printable(request_.reply.body)
             : "";
}

std::string ErrandCheck::Reservation() const {
  if (!reached_provider()) {
    return "";
  }
  const auto own_rows = std::ranges::count_if(request_.rows, [](const Row* row) { return !row->record.superseded; });
  if (own_rows != 1) {
    return Cat("the request was settled ", int64_t{own_rows}, " times");
  }

  const Row& row = *request_.rows.back();
  if (errand_.calls_model() && succeeded() && row.record.tokens.input != kTokensOfPrompt) {
    return Cat("the request is charged for ", row.record.tokens.input, " input tokens");
  }
  const auto is_unreserved = [&row](const ProviderCall* call) { return call->running < 1 && call->began < row.at; };
  return std::ranges::any_of(calls_, is_unreserved) ? "a provider was called without a reservation" : "";
}

bool ErrandCheck::MayBeRepeated(const ProviderCall& call) const {
  if (errand_.task == Task::kUpload && call.chunked) {
    return false;  // The gateway has not kept a file that streams.
  }
  // The first two attempts of a hedge race, and either goes on alone if the other fails.
  if (hedged() && (&call == calls_[0] || &call == calls_[1])) {
    return true;
  }
  switch (call.conduct) {
    case Conduct::kServerError:
    case Conduct::kRateLimit:
    case Conduct::kEarlyReset:
      return true;
    case Conduct::kLateReset:
    case Conduct::kSilence:
    case Conduct::kInvalidHttp:
      return plan_.scenario.resends;
    case Conduct::kServes:
    case Conduct::kGatewayTimeout:
    case Conduct::kBreaksContent:
      break;
  }
  return false;
}

std::string ErrandCheck::Repetition() const {
  for (size_t i = 0; i + 1 < calls_.size(); ++i) {
    if (!MayBeRepeated(*calls_[i])) {
      return Cat("the request was sent again after: ", kConductNames[static_cast<size_t>(calls_[i]->conduct)]);
    }
    const bool is_hedge = hedged() && i == 0 && calls_[1]->began + kUnderWay >= calls_[0]->began + kHedgeAfter;
    if (calls_[i + 1]->began + kUnderWay < calls_[i]->over && !is_hedge) {
      return "the request was sent again while a provider worked on it";
    }
  }
  return "";
}

std::string ErrandCheck::ForeignObjects() const {
  const auto names_one = [](const ProviderCall* call) { return Has(call->text, kForeignTag); };
  return std::ranges::any_of(calls_, names_one) ? "a provider got the id of another team's file" : "";
}

void ErrandCheck::CountRules(Coverage& coverage) const {
  for (size_t task = 0; task < kTaskNames.size(); ++task) {
    const bool is_task = errand_.task == static_cast<Task>(task);
    coverage.Note("errands served: ", kTaskNames[task], is_task && succeeded());
    coverage.Note("errands rejected by the rules: ", kTaskNames[task], is_task && RejectedByRules());
  }
  const bool rewritten = seen_.rewritten[request_.number];
  const bool renamed = rewritten && errand_.rewrite->model.has_value();
  const bool lost_model = std::ranges::any_of(calls_, [this](const ProviderCall* call) { return LostItsModel(*call); });
  coverage.Note("second models served", "", errand_.calls_model() && errand_.second.has_value() && succeeded());
  coverage.Note("models that a filter replaced: ", "served", renamed && succeeded());
  coverage.Note("models that a filter replaced: ", "rejected", renamed && RejectedByRules());
  coverage.Note("models that a filter added: ", "served", rewritten && !renamed && succeeded());
  coverage.Note("models that a filter added: ", "rejected", rewritten && !renamed && RejectedByRules());
  coverage.Note("streams that new rules ended", "", lost_model && request_.reply.reading.text == "Hello");
  coverage.Note("other calls that new rules ended", "", lost_model && !errand_.stream);
  coverage.Note("successes across a change of the rules", "", RanDuringChange() && succeeded());
  coverage.Note("errands over the key's limit", "", request_.reply.status == 429 && !reached_provider());
}

void ErrandCheck::CountFiles(Coverage& coverage) const {
  const bool uploaded = errand_.upload.has_value() && seen_.history.requests[*errand_.upload].reply.status == 200;
  coverage.Note("batch files that streamed: ", "stored", streamed() && succeeded());
  coverage.Note("batch files that streamed: ", "a later line rejected",
                streamed() && !calls_[0]->whole && RejectedByRules());
  coverage.Note("batch files that streamed: ", "failed at the provider", streamed() && request_.reply.status >= 500);
  coverage.Note("batch files that streamed: ", "across a change of the rules", streamed() && RanDuringChange());
  coverage.Note("batches of an uploaded file: ", "started", uploaded && succeeded());
  coverage.Note("batches of an uploaded file: ", "rejected", uploaded && RejectedByRules());
  coverage.Note("calls with a stored file", "", errand_.calls_model() && !errand_.file.empty() && succeeded());
  coverage.Note("files of another team rejected", "", Has(request_.reply.body, "object_not_found"));
}

void ErrandCheck::CountFailures(Coverage& coverage) const {
  for (auto i = static_cast<size_t>(Conduct::kLateReset); i < kConductNames.size(); ++i) {
    const bool ends_so = reached_provider() && calls_.back()->conduct == static_cast<Conduct>(i);
    coverage.Note("errands not repeated after: ", kConductNames[i], ends_so);
  }
  const bool repeated = calls_.size() > 1;
  const bool raced = repeated && calls_[1]->began + kUnderWay < calls_[0]->over;
  coverage.Note("errands repeated by resend_unanswered", "",
                repeated && !hedged() && calls_[0]->conduct >= Conduct::kLateReset);
  coverage.Note("errands hedged", "", raced);
  coverage.Note("errands that switched their workflow", "",
                repeated && plan_.workflow_for_each_provider && calls_[0]->provider != calls_[1]->provider);
}

// `least` and `most`: how many requests the key's limit must and may have counted.
std::string CheckTotals(const AccessHistory& seen, int64_t least, int64_t most) {
  int64_t recorded = 0;
  for (const Row& row : seen.history.rows) {
    recorded += row.record.tokens.input + row.record.tokens.output;
  }
  const Limits::Totals& counted = seen.counted;
  if (counted.running != 0) {
    return Cat("the limit on concurrent requests still counts ", counted.running);
  }
  if (counted.tokens != recorded) {
    return Cat("the key's limit counts ", counted.tokens, " tokens, and the usage log ", recorded);
  }
  if (counted.requests < least || counted.requests > std::min(most, seen.plan.requests_max)) {
    return Cat("the key's limit counts ", counted.requests, " requests instead of ", least, " to ", most);
  }
  return "";
}

}  // namespace

std::vector<Violation> CheckAccessHistory(const AccessHistory& seen, Coverage& coverage) {
  std::vector<Violation> violations;
  int64_t least = 0;
  int64_t most = 0;
  for (size_t number = 0; number < seen.plan.errands.size(); ++number) {
    const ErrandCheck check(seen, number);
    for (const Violation& found : {Violation{17, check.ForbiddenModels()}, Violation{17, check.OutlastedRules()},
                                   Violation{17, check.NeedlessRejection()}, Violation{18, check.Reservation()},
                                   Violation{19, check.Repetition()}, Violation{20, check.ForeignObjects()}}) {
      if (!found.what.empty()) {
        const std::string_view task = kTaskNames[static_cast<size_t>(seen.plan.errands[number].task)];
        violations.push_back({found.invariant, Cat(found.what, " (errand r", number, ", ", task, ")")});
      }
    }
    least += check.reached_provider() ? 1 : 0;
    most += check.MayBeCounted() ? 1 : 0;
    check.CountRules(coverage);
    check.CountFiles(coverage);
    check.CountFailures(coverage);
  }

  if (std::string wrong = CheckTotals(seen, least, most); !wrong.empty()) {
    violations.push_back({18, std::move(wrong)});
  }
  for (const std::string& leftover : seen.history.leftovers) {
    violations.push_back({10, leftover});
  }
  return violations;
}

}  // namespace aurora::connsim
