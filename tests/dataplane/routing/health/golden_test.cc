// What a loop knows about its providers, pinned: golden/ holds histories of failures and rests, and each answer. After
// a change that is meant, one command writes them anew:
//
//   AURORA_REWRITE=1 build/dev/tests/health_test "[golden]"
//
// Steps; times are "5s" or "250ms":
//   provider NAME [failures=N] [open=TIME] [weights=W,W...]     its credentials are NAME.0, NAME.1, ...
//   wait TIME
//   ask TARGET        may a request go there? a yes is a request: it may be the probe
//   look TARGET       the breaker, and nothing is reserved
//   good TARGET    unknown TARGET                how a request ended; a target is NAME or NAME/MODEL
//   bad NAME                                     no connection to the provider
//   bad NAME/MODEL                               the model gave an error
//   pause NAME/MODEL TIME                        the provider asked for it
//   rest NAME.I TIME    wake NAME.I              a credential's cooldown
//   choose NAME [I,I...]                         a credential; the ones named were tried
//   soonest NAME                                 which credential is ready first
//   draw NAME N                                  how often each of its credentials is chosen
//   request N    retry N                         so many of them, against the retry budget
//   after TEXT                                   how long a Retry-After says, at 1994-11-06T08:49:30Z, else 9 s
#include "tests/support/golden.h"

#include <map>
#include <sstream>

#include "dataplane/routing/health/health.h"
#include "tests/support/test.h"

namespace aurora::health {
namespace {

using aurora::testing::TakeWord;

constexpr int64_t kGoldenUnixS = 784'111'770;
constexpr const char* kBreakerNames[] = {"closed", "open", "half open"};

Duration TimeOf(std::string_view text) {
  const int64_t n = std::stoll(std::string(text));
  return text.ends_with("ms") ? Duration::Millis(n) : Duration::Seconds(n);
}

std::string TextOf(Duration d) {
  return d.millis() % 1000 == 0 ? std::to_string(d.millis() / 1000) + "s" : std::to_string(d.millis()) + "ms";
}

std::vector<uint32_t> NumbersOf(std::string_view text) {
  std::vector<uint32_t> out;
  std::istringstream in{std::string(text)};
  for (std::string one; std::getline(in, one, ',');) {
    out.push_back(static_cast<uint32_t>(std::stoul(one)));
  }
  return out;
}

class HealthHistory {
 public:
  void Play(const std::string& line) {
    INFO(line);
    trace_ += line + "\n";
    std::string_view args = line;
    const std::string verb = TakeWord(args);
    if (verb == "provider") {
      AddProvider(args);
    } else if (verb == "wait") {
      now_ = now_ + TimeOf(args);
    } else if (verb == "after") {
      Say(TextOf(ParseRetryAfter(args, kGoldenUnixS, Duration::Seconds(9))));
    } else if (verb == "request") {
      for (int i = std::stoi(std::string(args)); i > 0; --i) {
        health_.RequestStarted(now_);
      }
    } else if (verb == "retry") {
      const int wanted = std::stoi(std::string(args));
      int allowed = 0;
      for (int i = 0; i < wanted; ++i) {
        allowed += health_.TryRetry(now_) ? 1 : 0;
      }
      Say(std::to_string(allowed) + " allowed");
    } else {
      const std::string name = TakeWord(args);
      REQUIRE((OfProvider(verb, name, args) || OfCredential(verb, name, args)));
    }
  }
  std::string Finish() { return std::move(trace_); }

 private:
  void AddProvider(std::string_view args) {
    const std::string name = TakeWord(args);
    model::Provider& p = providers_[name];
    p.name = name;
    p.slot = static_cast<model::Slot>(providers_.size() - 1);
    while (!args.empty()) {
      const std::string word = TakeWord(args);
      const std::string key = word.substr(0, word.find('='));
      const std::string value = word.substr(word.find('=') + 1);
      if (key == "failures") {
        p.resilience.breaker_failures = std::stoi(value);
      } else if (key == "open") {
        p.resilience.breaker_open = TimeOf(value);
      } else {
        REQUIRE(key == "weights");
        for (const uint32_t weight : NumbersOf(value)) {
          model::Credential credential;
          credential.slot = credentials_++;
          credential.weight = weight;
          p.credentials.push_back(credential);
        }
      }
    }
  }

  bool OfProvider(const std::string& verb, const std::string& name, std::string_view args) {
    if (name.find('.') != std::string::npos) {
      return false;
    }
    const size_t slash = name.find('/');
    const model::Provider& p = providers_.at(name.substr(0, slash));
    const bool of_model = slash != std::string::npos;
    const Target target{p, of_model ? models_.try_emplace(name, models_.size()).first->second : model::kNoSlot};
    if (verb == "ask") {
      Say(health_.TryTarget(target, now_) ? "yes" : "no");
    } else if (verb == "look") {
      Say(kBreakerNames[static_cast<size_t>(health_.Breaker(target, now_))]);
    } else if (verb == "good") {
      health_.Succeeded(target);
    } else if (verb == "bad" && of_model) {
      health_.AnswerFailed(target, now_);
    } else if (verb == "bad") {
      health_.ConnectFailed(p, now_);
    } else if (verb == "pause") {
      health_.Rest(target, now_ + TimeOf(args));
    } else if (verb == "unknown") {
      health_.Unknown(target);
    } else if (verb == "choose") {
      uint32_t tried = 0;
      for (const uint32_t i : NumbersOf(args)) {
        tried |= 1u << i;
      }
      SayCredential(name, health_.ChooseCredential(p, tried, now_));
    } else if (verb == "soonest") {
      Instant ready = now_;
      const int index = health_.SoonestCredential(p, now_, ready);
      SayCredential(name, index, index < 0 ? "" : " in " + TextOf(ready - now_));
    } else if (verb == "draw") {
      std::vector<int> drawn(p.credentials.size());
      for (int i = std::stoi(std::string(args)); i > 0; --i) {
        ++drawn.at(static_cast<size_t>(health_.ChooseCredential(p, 0, now_)));
      }
      for (size_t i = 0; i < drawn.size(); ++i) {
        Say(name + "." + std::to_string(i) + " " + std::to_string(drawn[i]) + " times");
      }
    } else {
      return false;
    }
    return true;
  }

  bool OfCredential(const std::string& verb, const std::string& name, std::string_view args) {
    const size_t dot = name.find('.');
    REQUIRE(dot != std::string::npos);
    const model::Slot slot = providers_.at(name.substr(0, dot)).credentials.at(std::stoul(name.substr(dot + 1))).slot;
    if (verb == "rest") {
      health_.CoolCredential(slot, now_ + TimeOf(args));
    } else if (verb == "wake") {
      health_.WakeCredential(slot);
    } else {
      return false;
    }
    return true;
  }

  void SayCredential(const std::string& name, int index, const std::string& more = "") {
    Say(index < 0 ? "none" : name + "." + std::to_string(index) + more);
  }
  void Say(const std::string& what) { trace_ += "  " + what + "\n"; }

  Health health_{Rng(1)};
  Instant now_ = Instant::FromMicros(1'000'000'000);
  std::map<std::string, model::Provider> providers_;
  std::map<std::string, model::Slot> models_;
  model::Slot credentials_ = 0;
  std::string trace_;
};

}  // namespace

TEST_CASE("every scripted history of a provider is answered as its golden file says", "[golden]") {
  aurora::testing::CheckGolden(AURORA_GOLDEN_DIR, "history", [](const std::vector<std::string>& script) {
    HealthHistory history;
    for (const std::string& line : script) {
      history.Play(line);
    }
    return history.Finish();
  });
}

}  // namespace aurora::health
