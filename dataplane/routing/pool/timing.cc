#include "dataplane/routing/pool/timing.h"

#include <algorithm>
#include <cmath>

namespace aurora::pool {
namespace {

constexpr int kSamplesRemembered = 16;

}  // namespace

void Timing::Add(Duration sample, Instant now) {
  const double us = std::max(static_cast<double>(sample.micros()), 1.0);
  const int samples = std::min(samples_ + 1, kSamplesRemembered);

  const double error = us - mean_us_;
  mean_us_ = mean_us_ + error / std::min(samples, 8);
  deviation_us_ = samples == 1 ? us / 4 : deviation_us_ + (std::abs(error) - deviation_us_) / 4;

  const double log_error = std::log(us) - log_mean_;
  log_mean_ = log_mean_ + log_error / samples;
  log_variance_ = log_variance_ + (log_error * (std::log(us) - log_mean_) - log_variance_) / samples;
  samples_ = samples;
  added_at_ = now;
}

Duration Timing::Limit() const {
  const double mean = mean_us_;
  return Duration::Micros(static_cast<int64_t>(std::max(1.5 * mean, mean + 4 * deviation_us_)));
}

Duration Timing::Typical() const {
  return known() ? Duration::Micros(static_cast<int64_t>(std::exp(log_mean_.load()))) : Duration();
}

double Timing::SquaredError() const {
  // A few samples may be alike by chance, so they are taken to vary as much as responses commonly do.
  const int samples = samples_;
  return std::max(log_variance_.load(), samples < kSamplesRemembered ? 0.8 : 0.0) / samples;
}

bool Timing::Exceeds(const Timing& other, double factor) const {
  constexpr double kStandardErrors = 4;
  if (!comparable() || !other.comparable()) {
    return false;
  }
  const double gap = log_mean_ - other.log_mean_;
  return gap > std::log(factor) && gap > kStandardErrors * std::sqrt(SquaredError() + other.SquaredError());
}

}  // namespace aurora::pool
