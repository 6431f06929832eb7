// docs/reference/metrics.md, printed from what the collectors of both processes hand to Prometheus.
#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <regex>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/server/loop/metrics.h"
#include "dataplane/telemetry/metering/team_spend.h"
#include "tests/docs/metric_sources.h"
#include "tests/support/test.h"

namespace aurora::testing {
namespace {

constexpr std::string_view kHead = R"(# Metrics

Generated from the collectors of both processes. Do not edit: a test compares.

`GET /metrics` returns the Prometheus text format 0.0.4, without a token, over plain HTTP. Scrape both ports of every
node ([alerts](runbooks.md), [dashboards](helm-chart.md#dashboards)).

- A metric whose name ends in `_total` is a *counter*, which starts at 0 with its process. A *histogram* `NAME` is
  marked as such, and is the series `NAME_bucket{le}`, `NAME_sum` and `NAME_count`. All others are *gauges*.
- A series that counts something for a route, model, provider or peer appears when there is something to count.
- A label with a closed set of values has them in brackets.
)";

// Labels whose values come from traffic, settings or other nodes, or are too many for a table.
const std::set<std::string_view> kOpen = {
    "advertise_url", "budget",  "code",     "component", "from_provider", "grpc_code",  "grpc_method",
    "grpc_service",  "key_id",  "loop",     "method",    "model",         "node_id",    "node_name",
    "operation",     "peer",    "provider", "region",    "revision",      "route",      "team",
    "to_provider",   "version", "zone",     "address",   "capacity",      "credential", "parameter",
    "guardrail",     "rule",    "entity",   "status",    "change"};

struct Row {
  prometheus::MetricType type = prometheus::MetricType::Gauge;
  std::string help;
  std::vector<std::string> labels;                         // in their order
  std::map<std::string, std::vector<std::string>> values;  // of each label, in their order
};

// By name; families of several sources join, as they do at a scrape.
std::map<std::string, Row> Rows(const MetricGroup& group) {
  std::map<std::string, Row> rows;
  for (const prometheus::MetricFamily& family : group.families) {
    Row& row = rows[family.name];
    row.type = family.type;
    row.help = family.help;
    for (const prometheus::ClientMetric& metric : family.metric) {
      for (const auto& label : metric.label) {
        std::vector<std::string>& values = row.values[label.name];
        if (values.empty()) {
          row.labels.push_back(label.name);
        }
        if (std::find(values.begin(), values.end(), label.value) == values.end()) {
          values.push_back(label.value);
        }
      }
    }
  }
  return rows;
}

std::string Join(const std::vector<std::string>& parts) {
  std::string out;
  for (const std::string& part : parts) {
    out += (out.empty() ? "`" : ", `") + part + "`";
  }
  return out;
}

std::string Labels(const Row& row) {
  std::string out;
  for (const std::string& label : row.labels) {
    out += (out.empty() ? "`" : ", `") + label + "`";
    if (!kOpen.contains(label)) {
      out += " (" + Join(row.values.at(label)) + ")";
    }
  }
  return out;
}

std::string Page() {
  std::string out(kHead);
  std::vector<std::string> routes;
  for (size_t i = 0; i < loop::kEndpoints; ++i) {
    routes.emplace_back(loop::RouteName(static_cast<model::Endpoint>(i)));
  }
  out += "- `route` and `operation` are one of " + Join(routes) + ".\n";
  out += "- Beyond " + std::to_string(loop::kProvidersMax) + " providers, " + std::to_string(loop::kModelsMax) +
         " models and " + std::to_string(loop::kFallbacksMax) +
         " pairs of providers in `aurora_fallbacks_total` the label's value is `other`.\n";
  out += "- The metrics with the label `team` have the first " +
         std::to_string(metering::TeamSpend::kTeamsMax) + " teams and " +
         std::to_string(metering::TeamSpend::kSeriesMax) + " combinations of\n  team and model; the rest is `other`.\n";
  for (const MetricGroup& group : MetricGroups()) {
    out += "\n## " + group.title + "\n\n" + group.text + "\n\n";
    out += "| metric | labels | meaning |\n|---|---|---|\n";
    for (const auto& [name, row] : Rows(group)) {
      INFO(name);
      CHECK(name.ends_with("_total") == (row.type == prometheus::MetricType::Counter));

      const std::string labels = Labels(row);
      const char* const mark = row.type == prometheus::MetricType::Histogram ? "Histogram: " : "";
      out += "| `" + name + "` | " + labels + (labels.empty() ? "" : " ") + "| " + mark + row.help + " |\n";
    }
  }
  return out;
}

std::string Text(const std::filesystem::path& path) {
  std::ifstream file(path);
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

// The first line in which two texts differ, so that a failure does not print both of them.
std::string FirstDifference(const std::string& committed, const std::string& printed) {
  const auto at = std::mismatch(committed.begin(), committed.end(), printed.begin(), printed.end());
  const auto line = [](const std::string& text, std::string::const_iterator from) {
    const size_t end = text.find('\n', static_cast<size_t>(from - text.begin()));
    const size_t begin = from == text.begin() ? 0 : text.rfind('\n', static_cast<size_t>(from - text.begin()) - 1) + 1;
    return text.substr(begin, end == std::string::npos ? end : end - begin);
  };
  return "committed: " + line(committed, at.first) + "\nprinted:   " + line(printed, at.second);
}

TEST_CASE("docs/reference/metrics.md is what the collectors say of their metrics") {
  const std::string page = Page();
  if (std::getenv("AURORA_REWRITE") != nullptr) {  // NOLINT(concurrency-mt-unsafe): this program has one thread
    std::ofstream(AURORA_METRICS_MD) << page;
  }
  INFO("rewrite it: tools/build dev metrics_page_test && AURORA_REWRITE=1 build/dev/tests/metrics_page_test");
  const std::string committed = Text(AURORA_METRICS_MD);
  INFO(FirstDifference(committed, page));
  CHECK((committed == page));
}

// A family that only shows itself after some event must be fed in metric_sources.cc, or the page would miss it.
TEST_CASE("every name that a collector's source gives a metric is on the page") {
  const std::string page = Page();
  const std::regex name("\"((?:aurora|grpc_server|process)_[a-z_]+)\"");
  size_t found = 0;
  for (const char* folder : {"controlplane", "dataplane", "shared/metrics"}) {
    for (const auto& entry : std::filesystem::recursive_directory_iterator(folder)) {
      const std::string text = entry.path().extension() == ".cc" ? Text(entry.path()) : "";
      if (text.find("Families") == std::string::npos) {
        continue;
      }
      for (std::sregex_iterator at(text.begin(), text.end(), name), end; at != end; ++at) {
        INFO(entry.path().string() << ": " << (*at)[1].str());
        CHECK(page.find("| `" + (*at)[1].str() + "` |") != std::string::npos);
        ++found;
      }
    }
  }
  CHECK(found > 100);
}

}  // namespace
}  // namespace aurora::testing
