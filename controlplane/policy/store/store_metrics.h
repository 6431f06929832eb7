// StoreMetrics: counts the work of the store thread. Thread: written by the store thread alone, read by any scraping
// thread. Units: seconds.
// Always: a batch of writes counts as one `write`, its fsync included; a read counts as one `read`.
#pragma once

#include "shared/metrics/metrics.h"

namespace aurora::store {

struct StoreMetrics {
  StoreMetrics() : write(metrics::kLagSeconds), read(metrics::kLagSeconds), checkpoint(metrics::kLagSeconds) {}

  metrics::Histogram write;
  metrics::Histogram read;
  metrics::Histogram checkpoint;  // also counted in the write that triggered the checkpoint
  // Numbers of the whole file, as last committed.
  metrics::Gauge rows;
  metrics::Gauge tombstones;
  metrics::Gauge parked;
  metrics::Gauge conflicts;
  metrics::Counter write_errors;  // batches that were rolled back
  metrics::Counter read_errors;
  metrics::Counter open_errors;
  metrics::Counter busy;  // another process held the file's lock for too long
};

}  // namespace aurora::store
