#include "dataplane/mcp/gateway/directory/report.h"

#include <utility>
#include <vector>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/http/payload/errors.h"
#include "shared/base/utf8.h"

namespace aurora::mcp {
namespace {

constexpr size_t kMergedNameBytesMax = 64;  // providers reject longer names
constexpr size_t kDescriptionBytesMax = 2000;
constexpr Duration kReportWithin = Duration::Seconds(4);  // the control plane waits for five

void AddText(dialect::JsonWriter& writer, std::string_view name, std::string_view text) {
  llm::AppendJsonString(writer.Name(name).out(), ValidUtf8(text));
}

std::string_view StateOf(const Server& server, const Tool& tool) {
  if (!server.pinned) {
    return "unpinned";
  }
  return IsApproved(server, tool.name, tool.sha256) ? "approved" : server.pins.contains(tool.name) ? "changed" : "new";
}

std::string WarningOf(const Server& server, const Tool& tool) {
  const std::string merged = server.MergedName(tool.name);
  if (tool.sha256.empty()) {
    return "the server lists two different tools named " + tool.name;
  }
  if (merged.empty()) {
    return tool.name + " is not on /mcp, because another tool was renamed to this name";
  }
  return merged.size() > kMergedNameBytesMax
             ? merged + " has more than 64 characters, which providers reject; rename it"
             : "";
}

std::string StateJson(const Server& server, const Listing* listing, std::string_view problem, Duration took) {
  std::string out;
  dialect::JsonWriter writer(out);
  writer.Object().Text("name", server.name).Number("took_ms", took.millis());
  if (problem == kNeedsPerson) {
    writer.Array("warnings")
        .Text("it is called as the person, so only a signed-in client can list its tools")
        .EndArray();
  } else {
    AddText(writer, "error", problem);
  }
  if (listing != nullptr) {
    writer.Text("protocol_version", listing->version).Array("tools");
    for (const Tool& tool : listing->tools) {
      writer.Object().Text("sha256", tool.sha256).Text("state", StateOf(server, tool));
      AddText(writer, "name", tool.name);
      AddText(writer, "merged_name", server.MergedName(tool.name));
      AddText(writer, "description", std::string_view(tool.description).substr(0, kDescriptionBytesMax));
      writer.EndObject();
    }
    writer.EndArray().Array("warnings");
    for (const Tool& tool : listing->tools) {
      if (const std::string warning = WarningOf(server, tool); !warning.empty()) {
        llm::AppendJsonString(out += out.back() == '[' ? "" : ",", warning);
      }
    }
    writer.EndArray();
  }
  writer.EndObject();
  return out;
}

// Responds when the last server has.
struct Collection {
  std::vector<std::string> states;
  size_t running = 1;
  std::function<void(std::string)> done;

  void EndOne() {
    if (--running > 0) {
      return;
    }
    std::string out;
    dialect::JsonWriter writer(out);
    writer.Object().Array("servers");
    for (const std::string& state : states) {
      writer.Raw(state);
    }
    writer.EndArray().EndObject();
    done(std::move(out));
  }
};

}  // namespace

void Report(Directory::Runner& runner, const Instant& now, const std::shared_ptr<const Servers>& servers,
            std::string_view name, std::function<void(std::string json)> done) {
  const auto all = std::make_shared<Collection>();
  all->done = std::move(done);
  for (size_t i = 0; servers != nullptr && i < servers->list.size(); ++i) {
    const ServerPtr server(servers, &servers->list[i]);
    if (!name.empty() && server->name != name) {
      continue;
    }
    all->states.push_back(StateJson(*server, nullptr, server->problem, {}));
    if (server->problem.empty()) {
      ++all->running;
      auto lister = std::make_shared<Lister>(server, nullptr);
      runner.Run(lister, kReportWithin, [all, server, lister, &now, began = now, place = all->states.size() - 1] {
        all->states[place] = StateJson(*server, lister->TakeListing().get(), lister->problem(), now - began);
        all->EndOne();
      });
    }
  }
  all->EndOne();
}

}  // namespace aurora::mcp
