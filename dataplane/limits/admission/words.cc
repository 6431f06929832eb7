#include "dataplane/limits/admission/words.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "dataplane/limits/ledger/calendar.h"
#include "shared/base/civil.h"

namespace aurora::charges {
namespace {

using model::CountedLimit;
using model::LimitUnit;
using model::LimitWindow;

// What is spent now comes back a minute after its second has ended.
constexpr int64_t kMinuteSeconds = 60;

void Append(std::string& out, std::string_view text) {
  out += text;
}
void Append(std::string& out, int64_t number) {
  std::array<char, 20> digits;
  out.append(digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr);
}

template <class... T>
void Put(std::string& out, const T&... parts) {
  (Append(out, parts), ...);
}

template <class... T>
std::string Text(const T&... parts) {
  std::string out;
  Put(out, parts...);
  return out;
}

std::string Count(int64_t number, std::string_view thing) {
  return Text(number, thing, number == 1 ? "" : "s");
}

std::string BudgetText(const CountedLimit& limit) {
  std::string text = limit.model_budget().empty() ? "a budget" : Text("the budget '", limit.model_budget(), "'");
  Put(text, " of ", UsdText(limit.max - limit.credit()), " USD ", PerWindow(limit.window));
  for (size_t i = 0; limit.terms != nullptr && i < limit.terms->models.size(); ++i) {
    Put(text, i == 0 ? " for " : ", ", limit.terms->models[i]);
  }
  return limit.credit() == 0 ? text : Text(text, " plus a credit of ", UsdText(limit.credit()), " USD");
}

RefusalText TextOfSession(const Refusal& refusal) {
  const CountedLimit& limit = *refusal.limit;
  const bool running = refusal.retry_after > Duration();
  RefusalText text;
  text.code = running ? "rate_limit_exceeded" : "session_cap_exceeded";
  text.lines = running ? "Retry-After: 1\r\n" : "x-should-retry: false\r\n";
  text.message = Text(limit.Scope(), " has a cap of ",
                      limit.unit == LimitUnit::kRequests ? Count(limit.max, " request") : UsdText(limit.max) + " USD",
                      running ? " per session, and running requests have reserved the remainder. Try again in 1 s."
                              : " per session, and this session has reached it. Start a new session to continue.");
  return text;
}

std::string WhatIsUsedUp(const CountedLimit& limit) {
  const bool shared_default = limit.path != nullptr && !limit.instance && limit.path->ends_with(model::kEachChild);
  const std::string scope = limit.Scope() + (shared_default ? ", which requests without a person share," : "");
  switch (limit.unit) {
    case LimitUnit::kRequests:
      return Text(scope, " is limited to ", Count(limit.max, " request"), " per ", NameOf(limit.window), ".");
    case LimitUnit::kTokens:
      return Text(scope, " is limited to ", Count(limit.max, " token"), " per ", NameOf(limit.window), ".");
    case LimitUnit::kRunning:
      return Text(scope, " is limited to ", Count(limit.max, " request"), " at the same time.");
    case LimitUnit::kMicroUsd:
      return Text(scope, " has ", BudgetText(limit), ", and the remainder does not cover this request.");
  }
  return "";
}

std::string Wait(Duration wait) {
  const int64_t seconds = std::max<int64_t>(1, (wait.millis() + 999) / 1000);
  constexpr int64_t kHour = 3600;
  constexpr int64_t kDay = 24 * kHour;
  return seconds < 120         ? Text(seconds, " s")
         : seconds < 2 * kHour ? Text((seconds + 59) / 60, " minutes")
         : seconds < 2 * kDay  ? Text((seconds + kHour - 1) / kHour, " hours")
                               : Text((seconds + kDay - 1) / kDay, " days");
}

}  // namespace

std::string_view NameOf(LimitWindow window) {
  return window == LimitWindow::kRunning ? "moment" : model::NameOfWindow(window);
}

std::string PerWindow(LimitWindow window) {
  return window == LimitWindow::kTotal ? "in total" : Text("per ", NameOf(window));
}

int64_t ResetOf(const CountedLimit& limit, int64_t unix_s) {
  const quota::Schedule schedule(static_cast<quota::Window>(limit.window), limit.zone);
  if (quota::IsCalendar(schedule.window) && limit.window != LimitWindow::kTotal) {
    return quota::PeriodStart(schedule, quota::PeriodAt(schedule, unix_s) + 1);
  }
  return limit.window == LimitWindow::kMinute ? unix_s + 60 : 0;
}

std::string UsdText(int64_t micro_usd) {
  constexpr int64_t kMillion = 1'000'000;
  std::string text = std::to_string(micro_usd / kMillion);
  if (const int64_t part = micro_usd % kMillion; part != 0) {
    std::string digits = std::to_string(kMillion + part).substr(1);
    digits.erase(std::max<size_t>(digits.find_last_not_of('0') + 1, 2));
    text += "." + digits;
  }
  return text;
}

void AppendLimitLines(const Charges& charges, const Hold& hold, bool anthropic, int64_t unix_s, std::string& lines) {
  const size_t known = hold.hub == nullptr ? hold.limits.size() : std::min(hold.limits.size(), hold.left.size());
  for (const LimitUnit unit : {LimitUnit::kRequests, LimitUnit::kTokens}) {
    const CountedLimit* tightest = nullptr;
    int64_t left = 0;
    for (size_t i = 0; i < known; ++i) {
      const CountedLimit* const limit = hold.limits[i];
      if (limit->unit != unit || limit->window != LimitWindow::kMinute) {
        continue;
      }
      const int64_t its_left = hold.hub == nullptr ? charges.Left(*limit) : hold.left[i];
      if (tightest == nullptr || its_left < left) {
        tightest = limit;
        left = its_left;
      }
    }
    if (tightest == nullptr) {
      continue;
    }
    const std::string_view what = unit == LimitUnit::kRequests ? "requests" : "tokens";
    if (anthropic) {
      Put(lines, "anthropic-ratelimit-", what, "-limit: ", tightest->max, "\r\nanthropic-ratelimit-", what,
          "-remaining: ", left, "\r\nanthropic-ratelimit-", what, "-reset: ");
      AppendRfc3339(lines, unix_s + kMinuteSeconds);
      lines += "\r\n";
    } else {
      Put(lines, "x-ratelimit-limit-", what, ": ", tightest->max, "\r\nx-ratelimit-remaining-", what, ": ", left,
          "\r\nx-ratelimit-reset-", what, ": ", kMinuteSeconds, "s\r\n");
    }
  }
}

RefusalText TextOf(const Refusal& refusal) {
  if (refusal.session) {
    return TextOfSession(refusal);
  }
  const CountedLimit& limit = *refusal.limit;
  if (refusal.held_by_jobs) {
    return {"rate_limit_exceeded",
            Text(limit.Scope(), " has ", BudgetText(limit),
                 ", and batches or fine-tuning jobs have reserved the remainder. Try again when one has ended."),
            "Retry-After: 5\r\nretry-after-ms: 5000\r\n"};
  }
  const int64_t wait_ms = std::max<int64_t>(1, refusal.retry_after.millis());
  RefusalText text;
  text.lines =
      Text("Retry-After: ", std::max<int64_t>(1, (wait_ms + 999) / 1000), "\r\nretry-after-ms: ", wait_ms, "\r\n");
  if (refusal.unconfirmed) {
    text.code = "rate_limit_exceeded";
    text.message = Text("The gateway's counters have not yet confirmed the remaining quota. ", WhatIsUsedUp(limit),
                        " Try again in ", wait_ms, " ms.");
    return text;
  }
  if (refusal.held) {
    text.code = "rate_limit_exceeded";
    text.message =
        Text(limit.Scope(), " has ", BudgetText(limit), ", and running requests have reserved the remainder.",
             " Try again in ", Wait(refusal.retry_after), ".");
    return text;
  }
  if (refusal.set_aside) {
    text.code = "rate_limit_exceeded";  // not insufficient_quota, after which clients stop retrying
    text.message = Text(WhatIsUsedUp(limit), " The remaining quota is reserved for unreachable nodes.",
                        " Try again in ", Wait(refusal.retry_after), ".");
    return text;
  }
  if (limit.window == LimitWindow::kTotal || (limit.unit == LimitUnit::kMicroUsd && limit.max == 0)) {
    return {"insufficient_quota",
            Text(WhatIsUsedUp(limit), " Waiting does not help; ask an administrator to raise it."),
            "x-should-retry: false\r\n"};
  }
  const bool waits = limit.window == LimitWindow::kRunning || limit.window == LimitWindow::kMinute;
  text.code = limit.unit == LimitUnit::kMicroUsd ? "insufficient_quota" : "rate_limit_exceeded";
  text.message = Text(WhatIsUsedUp(limit), " Try again in ", Wait(refusal.retry_after), ".");
  if (!waits) {
    text.lines += "x-should-retry: false\r\n";
  }
  return text;
}

}  // namespace aurora::charges
