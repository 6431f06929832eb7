#include "dataplane/telemetry/otlp/counts.h"

namespace aurora::otlp {

void Counts::CollectInto(metrics::Families& families) const {
  families.Counter("aurora_telemetry_spans_sent_total", "Spans accepted by the collector.", {},
                   static_cast<double>(sent.load()));
  for (const auto& [reason, count] : {std::pair("queue", &unqueued), {"collector", &untaken}}) {
    families.Counter("aurora_telemetry_spans_dropped_total",
                     "Spans dropped because the queue was full or the export failed.", {{"reason", reason}},
                     static_cast<double>(count->load()));
  }
  for (const auto& [signal, count] : {std::pair("traces", &trace_errors), {"metrics", &metric_errors}}) {
    families.Counter("aurora_telemetry_export_errors_total", "Failed requests to the collector, retries included.",
                     {{"signal", signal}}, static_cast<double>(count->load()));
  }
}

}  // namespace aurora::otlp
