#include "dataplane/guardrails/engine/recall.h"

#include <algorithm>
#include <string>
#include <utility>

#include "dataplane/guardrails/engine/conversation.h"
#include "dataplane/guardrails/engine/recurrences.h"
#include "dataplane/guardrails/restored/table.h"

namespace aurora::guard {
namespace {

// It exceeds the time for which the control plane waits for other nodes.
constexpr Duration kAnnounceTimeout = Duration::Millis(750);

// An e-mail address is detected wherever it stands. A secret may be joined to a word, as in `-pVALUE`.
bool NeedsFingerprint(const Original& original, std::string_view value) {
  if (MayBeOrdinaryText(value)) {
    return false;
  }
  if (original.entity == Originals::kSecret) {
    return true;
  }

  std::vector<detect::Found> found;
  original.by->detector->Find(value, 0, true, found);
  return found.empty() || found.front().end - found.front().begin < value.size();
}

// Searches the texts of one request. An agent resends most of them, so those without a value are searched once.
class RecallPass {
 public:
  RecallPass(const Recall& recall, const Plan& plan, dialect::Json body, Report& report, Recall::Found& found)
      : recall_(recall), plan_(plan), report_(report), found_(found), conversation_(body) {
    uint64_t all = recall.caller.id();
    for (const restored::Fingerprint& one : *recall.known) {
      all += one.digest;
    }
    scope_ = std::to_string(all);
  }

  // Returns false if the search has given up.
  bool Search(const Text& text, std::string& memory) {
    CleanTexts* const clean = text.content.size() < CleanTexts::kTextBytesMin ? nullptr : plan_.input.clean.get();
    CleanTexts::Fingerprint of_text;
    if (clean != nullptr) {
      const uint32_t form = (text.base64 ? 2U : 0U) | (text.escaped ? 1U : 0U);
      of_text = clean->FingerprintOf({.checks = 0, .form = form, .tenant = scope_}, text.content);
      if (clean->Contains(of_text)) {
        return true;
      }
    }

    WholeText whole(PlainOf(text, memory), text.traits);
    std::vector<restored::Search::Hit> hits;
    const bool complete = search_.Find(whole.Decoded(false), hits);
    for (const restored::Search::Hit& hit : hits) {
      Take(hit, text);
    }

    if (complete && hits.empty() && clean != nullptr) {
      clean->Add(of_text);
    }
    return complete;
  }

  const restored::Fingerprints& renewed() const { return renewed_; }

 private:
  void Take(const restored::Search::Hit& hit, const Text& text) {
    const restored::Fingerprint& fingerprint = *hit.fingerprint;
    const auto by = std::ranges::find_if(plan_.guardrails, [&](const GuardrailPtr& one) {
      return one->Remembers() && one->detector->Covers(fingerprint.entity, hit.value);
    });
    if (by == plan_.guardrails.end()) {
      return;
    }

    found_.in_file = found_.in_file || text.base64;
    if (!report_.originals.Has(hit.value)) {
      report_.redacted = true;
      report_.findings.MoveTo(conversation_.PlaceOf(text.content));
      report_.findings.Add(**by, "restored_value", model::Effect::kRedacted);
    }
    if (std::ranges::count(found_.values, hit.value, &Original::spelling) > 0) {
      return;
    }

    found_.values.push_back({.spelling = std::string(hit.value), .entity = fingerprint.entity, .by = by->get()});
    if (recall_.unix_s - fingerprint.used_unix_s >= restored::kRenewAfterS) {
      renewed_.emplace_back(fingerprint).used_unix_s = recall_.unix_s;
    }
  }

  const Recall& recall_;
  const Plan& plan_;
  Report& report_;
  Recall::Found& found_;
  Conversation conversation_;
  restored::Search search_{recall_.caller, *recall_.known};
  std::string scope_;  // It changes with the caller's fingerprints, so a new one is searched in old texts too.
  restored::Fingerprints renewed_;
};

}  // namespace

bool Recall::Find(const Plan& plan, Form form, std::string_view request, Workspace& work, Report& report,
                  Found& found) const {
  const dialect::Json body = work.json.Parse(request) ? AsDocument(work.json.root()) : dialect::Json();
  work.texts.Clear();
  FindContentTexts(false, form, request, body, work.texts);

  RecallPass pass(*this, plan, body, report, found);
  const bool complete = std::ranges::all_of(work.texts.list, [&](const Text& text) {
    return text.sealed || text.structural || work.StopsAt(text.content.size()) || pass.Search(text, work.plain);
  });

  if (!pass.renewed().empty()) {
    loop.memory->Add(pass.renewed());
  }
  return complete || std::ranges::all_of(plan.guardrails, [&](const GuardrailPtr& one) {
           return !one->Remembers() || report.Fail(*one, cause::kRepetitive);
         });
}

std::optional<steps::Question> Memorizer::Remember(const std::vector<Original>& values) {
  const auto is_known = [this](const restored::Fingerprint& one) {
    return recall_.known != nullptr && std::ranges::any_of(*recall_.known, [&](const restored::Fingerprint& other) {
             return other.digest == one.digest && one.used_unix_s - other.used_unix_s < restored::kRenewAfterS;
           });
  };

  // One rewritten fixture must not displace all of a caller's earlier secrets.
  const size_t room = restored::kPerCallerMax - (recall_.known == nullptr ? 0 : recall_.known->size());
  const size_t most = std::max(room, restored::kPerCallerMax / 4);

  restored::Fingerprints added;
  for (const Original& original : values) {
    size_t& count = original.entity == Originals::kSecret ? secrets_ : others_;
    for (const std::string& value : RecurringForms(original)) {
      if (count == most || !NeedsFingerprint(original, value)) {
        continue;
      }
      if (auto one = recall_.caller.FingerprintOf(value, original.entity, recall_.unix_s); !is_known(one)) {
        added.push_back(std::move(one));
        ++count;
      }
    }
  }
  if (added.empty()) {
    return std::nullopt;
  }

  const LoopMemory& loop = recall_.loop;
  loop.memory->Add(added);
  if (!loop.memory->has_peers()) {
    return std::nullopt;
  }
  if (!waits_) {
    loop.memory->Announce(std::move(added), [](bool /*in_time*/) {});
    return std::nullopt;
  }

  const auto start = [&loop, added = std::move(added)](const std::function<void(int)>& done) {
    loop.memory->Announce(added, [&loop, done](bool in_time) { loop.post(std::bind_front(done, in_time ? 200 : 0)); });
  };
  return steps::Question{.timeout = kAnnounceTimeout, .start = start};
}

}  // namespace aurora::guard
