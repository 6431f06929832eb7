#include "dataplane/server/downstream/running_report.h"

#include <string_view>

#include "dataplane/http/payload/errors.h"
#include "dataplane/server/loop/metrics.h"

namespace aurora::server {

RunningReport::~RunningReport() {
  std::string json = R"({"total":)" + std::to_string(total_) + R"(,"exchanges":[)";
  for (const std::string& entry : entries_) {
    json += json.back() == '[' ? "" : ",";
    json += entry;
  }
  done_(json + "]}\n");
}

void RunningReport::Add(size_t total, std::vector<std::string> entries) {
  const std::lock_guard lock(mu_);
  total_ += total;
  for (std::string& entry : entries) {
    if (entries_.size() < kEntriesMax) {
      entries_.push_back(std::move(entry));
    }
  }
}

std::string RunningReport::EntryOf(const exchange::Exchange& exchange) {
  const model::UsageRecord& record = exchange.record();
  const exchange::Exchange::Running running = exchange.running();
  std::string json;
  const auto text = [&json](std::string_view name, std::string_view value) {
    json += json.empty() ? "{\"" : ",\"";
    json += name;
    json += "\":";
    llm::AppendJsonString(json, value);
  };
  text("request_id", record.request_id.view());
  text("key_id", record.auth_key_id.view());
  text("endpoint", loop::RouteName(record.endpoint));
  text("model", record.model.view());
  text("provider", record.provider.view());
  text("phase", running.phase);
  text("framing", answer::NameOf(running.framing));
  json += R"(,"attempts":)" + std::to_string(running.attempts);
  return json + R"(,"age_ms":)" + std::to_string(running.age.millis()) + "}";
}

}  // namespace aurora::server
