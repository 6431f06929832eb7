#include "dataplane/server/downstream/provider_watch.h"

#include <utility>

namespace aurora::server {
namespace {

// The events, each with the words that follow its subject.
struct Kind {
  std::string_view type;
  std::string_view words;
  bool bad;
};
constexpr Kind kUnreachable{"provider_unreachable", " cannot be reached", true};
constexpr Kind kReachable{"provider_reachable", " can be reached again", false};
constexpr Kind kFailing{"model_failing", " keeps failing", true};
constexpr Kind kWorking{"model_working", " works again", false};
constexpr Kind kUnknownModel{"model_unknown", " is unknown to the provider", true};
constexpr Kind kRefused{"credential_refused", " is rejected", true};
constexpr Kind kAccepted{"credential_accepted", " is accepted again", false};
constexpr Kind kLimited{"credential_limited", " is rate limited and in cooldown", true};
constexpr Kind kUnlimited{"credential_unlimited", " is no longer rate limited", false};

std::string SubjectOf(const model::Provider& provider, std::string_view model) {
  return model.empty() ? "provider " + provider.name : "model " + std::string(model) + " of provider " + provider.name;
}

ProviderNews NewsOf(const Kind& kind, const std::string& subject, std::string_view why) {
  ProviderNews news;
  news.bad = kind.bad;
  news.type = kind.type;
  news.text = subject + std::string(kind.words) + std::string(why);
  return news;
}

ProviderNews Lasts(const Kind& kind, const log::EpisodeNews& episode) {
  const int64_t seconds = episode.lasted.micros() / 1'000'000;
  const std::string failed = ", still: " + std::to_string(episode.count) + " requests failed in ";
  ProviderNews news = NewsOf(kind, episode.subject, failed);
  news.text += seconds < 120 ? std::to_string(seconds) + " s" : std::to_string(seconds / 60) + " min";
  news.lasts = true;
  return news;
}

}  // namespace

void ProviderWatch::Recall(std::string_view type, std::string_view text) {
  for (const Kind& kind : {kUnreachable, kReachable, kFailing, kWorking}) {
    const size_t end = kind.type == type ? text.find(kind.words) : std::string_view::npos;
    if (end != std::string_view::npos) {
      const std::lock_guard lock(mu_);
      kind.bad ? (void)gone_.emplace(text.substr(0, end)) : (void)gone_.erase(std::string(text.substr(0, end)));
    }
  }
}

bool ProviderWatch::Failing(const model::Provider& provider, std::string_view model) const {
  const std::lock_guard lock(mu_);
  return !gone_.empty() && gone_.contains(SubjectOf(provider, model));
}

void ProviderWatch::BreakerChanged(const model::Provider& provider, std::string_view model, bool open) {
  const std::string subject = SubjectOf(provider, model);
  const std::lock_guard lock(mu_);
  const bool news = open ? gone_.insert(subject).second : gone_.erase(subject) > 0;
  if (!news) {
    return;
  }
  (void)(model.empty() ? unreachable_ : failing_).End(subject);
  const Kind& kind = model.empty() ? (open ? kUnreachable : kReachable) : (open ? kFailing : kWorking);
  std::string text = subject + std::string(kind.words);
  const std::string failures = std::to_string(provider.resilience.breaker_failures);
  if (open && model.empty()) {
    const std::string address = (provider.tls ? "https://" : "http://") + provider.authority;
    text += ": " + failures + " connections in a row to " + address + " failed";
  } else if (open) {
    text += ": " + failures + " requests in a row failed or timed out";
  }
  tell_({kind.bad, kind.type, std::move(text), {provider.name, std::string(model), open}, false});
}

void ProviderWatch::Failed(const model::Provider& provider, std::string_view model, uint64_t failures, Instant now) {
  const std::lock_guard lock(mu_);
  // Its beginning was told when the breaker opened.
  (void)(model.empty() ? unreachable_ : failing_).Add(SubjectOf(provider, model), "", now, failures);
}

void ProviderWatch::CredentialAnswered(const model::Provider& provider, std::string_view credential,
                                       const health::CredentialReport& report, Instant now) {
  const std::string own = credential.empty() ? "the credential" : "credential " + std::string(credential);
  const std::string subject = own + " of provider " + provider.name;
  const std::lock_guard lock(mu_);
  if (report.refused > 0 && refused_.Add(subject, "", now, report.refused).has_value()) {
    const char* const why = report.status == 402 || report.status == 429 ? ", because its account has no credit" : "";
    tell_(NewsOf(kRefused, subject, ": the provider returns " + std::to_string(report.status) + why));
  }
  if (report.limited > 0 && limited_.Add(subject, "", now, report.limited).has_value()) {
    tell_(NewsOf(kLimited, subject, ": the provider returns 429"));
  }
  if (report.works && refused_.End(subject).has_value()) {
    tell_(NewsOf(kAccepted, subject, ""));
  }
  if (report.works && limited_.End(subject).has_value()) {
    tell_(NewsOf(kUnlimited, subject, ""));
  }
}

void ProviderWatch::ModelUnknown(const model::Provider& provider, std::string_view model, Instant now) {
  const std::string subject = SubjectOf(provider, model);
  const std::lock_guard lock(mu_);
  if (unknown_.Add(subject, "", now, 1).has_value()) {
    tell_(NewsOf(kUnknownModel, subject, ": it may be retired; replace it in the aliases that name it"));
  }
}

void ProviderWatch::Look(Instant now) {
  const std::lock_guard lock(mu_);
  for (const log::EpisodeNews& news : unknown_.Look(now)) {
    if (news.kind != log::EpisodeNews::Kind::kEnded) {
      tell_(Lasts(kUnknownModel, news));
    }
  }
  for (const auto& [episodes, bad] : {std::pair(&unreachable_, &kUnreachable),
                                      {&failing_, &kFailing},
                                      {&refused_, &kRefused},
                                      {&limited_, &kLimited}}) {
    for (const log::EpisodeNews& news : episodes->Look(now)) {
      tell_(news.kind == log::EpisodeNews::Kind::kEnded ? NewsOf(kUnlimited, news.subject, "") : Lasts(*bad, news));
    }
  }
}

}  // namespace aurora::server
