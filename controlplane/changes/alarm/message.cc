#include "controlplane/changes/alarm/message.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "controlplane/changes/undo/summary.h"
#include "shared/base/utf8.h"
#include "shared/schema/kinds.h"

namespace aurora::changes {
namespace {

std::string OneLine(std::string text) {
  text.resize(Utf8PrefixSize(text));
  std::ranges::replace_if(text, [](unsigned char c) { return c < ' ' || c == 0x7f; }, ' ');
  return text;
}

std::string AgeText(int64_t ms) {
  const int64_t seconds = std::max<int64_t>(ms / 1000, 0);
  if (seconds < 120) {
    return absl::StrCat(seconds, " s");
  }
  return seconds < 7200 ? absl::StrCat(seconds / 60, " min") : absl::StrCat(seconds / 3600, " h");
}

}  // namespace

std::string AlarmMessage(const Alarm& alarm, int64_t now_ms) {
  const int64_t percent = std::lround(alarm.ratio * 100);
  std::string text =
      absl::StrCat(OneLine(alarm.entity), ": requests fail (", percent == 0 ? "under 1" : absl::StrCat(percent),
                   " % of all) with ", alarm.cause.status());
  if (!alarm.cause.code().empty()) {
    absl::StrAppend(&text, " ", OneLine(alarm.cause.code()));
  }
  absl::StrAppend(&text, alarm.error.empty() ? "." : ": \"" + OneLine(alarm.error) + "\"");
  if (alarm.cut_off > 0) {
    const std::string& path = alarm.cause.user_path();
    absl::StrAppend(&text, " Affected: key ", OneLine(alarm.cause.auth_key_id()), path.empty() ? "" : " in ",
                    OneLine(path), alarm.cut_off > 1 ? absl::StrCat(" and ", alarm.cut_off - 1, " more.") : ".");
  }
  if (alarm.change == nullptr) {
    return text + " No recent change concerns it.";
  }
  const v1::ChangeRecord& change = *alarm.change;
  const v1::ChangedRow& row = change.rows(alarm.row);
  absl::StrAppend(&text, alarm.caused ? " Cause: " : " Its last change may be unrelated: ",
                  OneLine(change.actor() + " " + SummaryOf(change, row)), " ", AgeText(now_ms - change.at_ms()),
                  " ago. ");
  return text + AdviceFor(alarm);
}

bool WithdrawsAccess(const Alarm& alarm) {
  if (alarm.change == nullptr) {
    return false;
  }
  const auto& rows = alarm.change->rows();
  const auto disabled_keys = std::count_if(rows.begin(), rows.end(), [](const auto& row) { return row.has_disable(); });
  const bool deletes_provider = std::any_of(rows.begin(), rows.end(), [](const v1::ChangedRow& row) {
    return row.kind() == schema::kProvider && row.action() == "deleted";
  });

  // A prune with the wrong file removes everything, which is no response to a leak.
  const bool removes_everything = disabled_keys > 1 && deletes_provider;
  return !removes_everything && (disabled_keys > 0 || IsLockedOut(alarm.cause));
}

std::string AdviceFor(const Alarm& alarm) {
  const std::string& id = alarm.change->id();
  if (!alarm.caused) {
    return "Details: aurora-ctl changes " + id;
  }
  if (WithdrawsAccess(alarm)) {
    return (IsLockedOut(alarm.cause) ? "If that was intended, nothing needs to be done."
                                     : "That change also disables a key, so correct only what fails.") +
           (" Details: aurora-ctl changes " + id);
  }
  const bool disables_keys = std::ranges::any_of(alarm.change->rows(), &v1::ChangedRow::has_disable);
  return IsUndoable(alarm) ? "Undo: aurora-ctl undo " + id + (disables_keys ? " --enable-keys" : "")
                           : "That cannot be undone: " + alarm.change->rows(alarm.row).permanent() + ".";
}

std::string RecoveryMessage(const Alarm& alarm) {
  return OneLine(alarm.entity) + ": requests no longer fail in large numbers";
}

std::string SpentBudgetMessage(const SpentBudget& budget) {
  return absl::StrCat(OneLine(budget.entity), ": it is used up, and has rejected ", budget.rejections,
                      " requests in the last minute; raise it, or add a credit with `aurora-ctl credits`");
}

bool IsUndoable(const Alarm& alarm) {
  return alarm.caused && alarm.change->rows(alarm.row).permanent().empty() && !WithdrawsAccess(alarm);
}

}  // namespace aurora::changes
