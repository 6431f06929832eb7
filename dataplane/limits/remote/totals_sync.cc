#include "dataplane/limits/remote/totals_sync.h"

#include <algorithm>

namespace aurora::remote {
namespace {

// A hub has up to 256 leaves. For each pass it looks at all limits, and sends all rows of those that changed.
constexpr size_t kLimitsPerSecond = 20'000;
constexpr size_t kActivePerSecond = 2000;
constexpr size_t kRowsPerSecond = 200;

}  // namespace

void TotalsSync::Advance(const quota::Moment& now) {
  now_ = now;
  share_.Advance(now);
}

void TotalsSync::Restart() {
  sending_ = true;
  due_ = {};
}

void TotalsSync::Report() {
  if (share_.Report()) {
    sent_ = {.since = sent_.since};  // a pass in progress may be past these limits
    Restart();
  }
}

// A page may be in flight, whose response would end the pass.
void TotalsSync::SendChanges() {
  send_again_ = true;
  Restart();
}

TotalsPage TotalsSync::NextPage() {
  TotalsPage page{.life = life_, .cursor = received_, .cut_off_for = share_.CutOffFor()};
  // Before the first response it is not known what the hub lacks.
  after_page_ = sending_ && life_ != 0 ? keeper_.ReadTotals(sent_, kRowsMax, page.rows) : sent_;
  const bool has_totals = as_of_ != Instant::Never() || share_.has_totals() || keeper_.counts().active > 0;
  page.complete = after_page_.round == 0 && has_totals;
  if (received_.round == 0) {
    pass_began_ = now_.at;
    rows_ = 0;
  }
  return page;
}

void TotalsSync::Receive(const std::optional<TotalsPage>& page, bool cut_off) {
  if (!page.has_value()) {
    share_.Disable();
    life_ = 0;
    sending_ = false;
    due_ = now_.at + kTotalsEveryMax;
    return;
  }
  const bool same_hub = std::exchange(life_, page->life) == page->life;
  if (!same_hub) {
    share_.Report();  // a new hub starts to admit after the first pass
  }
  sent_ = same_hub ? after_page_ : quota::TotalsCursor();
  sending_ = !same_hub || sent_.round != 0 || std::exchange(send_again_, false);
  received_ = page->cursor;
  keeper_.Restore(now_, page->rows);
  rows_ += page->rows.size();
  changed_ = changed_ || !page->rows.empty();
  if (page->complete) {
    as_of_ = pass_began_;
    share_.OnTotals(as_of_);
  }
  if (page->complete && !sending_ && !cut_off) {
    share_.Confirm();
  }
  due_ = page->complete && !sending_ ? now_.at + Interval() : now_.at;
}

Duration TotalsSync::Interval() const {
  const quota::Counts counts = keeper_.counts();
  const size_t seconds =
      std::max({counts.limits / kLimitsPerSecond, counts.active / kActivePerSecond, rows_ / kRowsPerSecond});
  return std::clamp(Duration::Seconds(static_cast<int64_t>(seconds)), kTotalsEvery, kTotalsEveryMax);
}

}  // namespace aurora::remote
