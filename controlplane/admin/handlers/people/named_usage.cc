#include "controlplane/admin/handlers/people/named_usage.h"

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "controlplane/admin/usage_copies/keeper.h"
#include "shared/base/status.h"
#include "shared/json/parse.h"

namespace aurora::admin {
namespace {

// Finds a field in the metadata of keys and teams, and parses each of those once.
class MetadataFinder {
 public:
  MetadataFinder(const people::Directory& directory, std::string_view field) : directory_(directory), field_(field) {}

  // Returns the value of the key, or else that of the nearest team at or above the path that has one, or "".
  std::string Find(std::string_view key_and_path) {
    const size_t separator = key_and_path.find(sums::kKeyAndPathSeparator);
    const auto key = directory_.keys().find(key_and_path.substr(0, separator));
    std::string value = key == directory_.keys().end() ? "" : ValueIn(key->second.metadata);

    for (std::string_view path = key_and_path.substr(separator + 1); value.empty() && !path.empty();
         path = path.substr(0, path.contains('/') ? path.rfind('/') : 0)) {
      if (const auto team = directory_.teams().find(path); team != directory_.teams().end()) {
        value = ValueIn(team->second.metadata().text());
      }
    }
    return value;
  }

 private:
  const std::string& ValueIn(std::string_view metadata) {
    const auto [known, is_new] = values_.try_emplace(metadata);
    if (is_new) {
      const nlohmann::json object = ParseJson(metadata);
      if (const auto found = object.find(field_); found != object.end() && !found->is_null()) {
        known->second = found->is_string() ? found->get<std::string>() : found->dump();
      }
    }
    return known->second;
  }

  const people::Directory& directory_;
  const std::string field_;
  std::map<std::string_view, std::string> values_;
};

UsageKeeper::SharedReport ReportByName(const traffic::Report& by_path, const sums::Grouping& grouping,
                                       const people::Directory& directory) {
  const size_t person = grouping.Find(sums::kPerson);
  const size_t team = grouping.Find(sums::kNearestTeam);
  std::map<size_t, MetadataFinder> finders;
  for (size_t i = 0; i < grouping.size(); ++i) {
    if (!grouping.MetadataField(i).empty()) {
      finders.try_emplace(i, directory, grouping.MetadataField(i));
    }
  }

  traffic::Report named{by_path.since, by_path.until, by_path.total, {}, by_path.nodes};
  for (const auto& [paths, sums] : by_path.groups) {
    std::vector<std::string> values = paths;
    if (person < values.size()) {
      values[person] = directory.PersonAt(paths[person]);
    }
    if (team < values.size()) {
      values[team] = directory.TeamOf(paths[team]);
    }
    for (auto& [position, finder] : finders) {
      values[position] = finder.Find(paths[position]);
    }
    named.groups[std::move(values)].Add(sums);
  }
  return std::make_shared<const traffic::Report>(std::move(named));
}

void NameCallers(const people::Directory& directory, v1::UsageEntry& entry) {
  entry.set_team(std::string(directory.TeamOf(entry.user_path())));
  entry.set_person(directory.PersonAt(entry.user_path()));
}

void NameCallers(const people::Directory& directory, v1::ListUsageResponse& page) {
  for (v1::UsageEntry& entry : *page.mutable_entries()) {
    NameCallers(directory, entry);
  }
}

void NameCallers(const people::Directory& directory, v1::ExplainResponse& explained) {
  NameCallers(directory, *explained.mutable_served());
}

template <class Response>
Reply<Response> WithNamedCallers(const Deps& deps, Reply<Response> reply) {
  return [&deps, reply = std::move(reply)](absl::StatusOr<Response> response) {
    WithDirectory(deps,
                  [reply, out = std::move(response)](const absl::StatusOr<people::SharedDirectory>& read) mutable {
                    if (out.ok() && read.ok()) {
                      NameCallers(**read, *out);
                    }
                    reply(std::move(out));
                  });
  };
}

}  // namespace

absl::Status CompletePerson(const people::Directory& directory, v1::UsageFilter& filter) {
  AURORA_ASSIGN_OR_RETURN(const std::string person, PersonCalled("person", filter.person()));
  filter.clear_namesakes();
  for (const std::string& path : directory.NamesakesOf(person)) {
    if (path != filter.person()) {  // Whoever gives a path says that it is the person's.
      filter.add_namesakes(path);
    }
  }
  filter.set_person(person);
  return absl::OkStatus();
}

void SummarizeByName(const Deps& deps, const v1::GetUsageSummaryRequest& request, const sums::Grouping& grouping,
                     const Reply<UsageKeeper::SharedReport>& reply) {
  const UsageKeeper::ReportOptions options{.reuse = !request.page_token().empty()};
  if (!grouping.needs_directory()) {
    deps.usage->Summarize(request, options, reply);
    return;
  }
  WithDirectory(deps, [=, usage = deps.usage](const absl::StatusOr<people::SharedDirectory>& directory) {
    if (!directory.ok()) {
      reply(directory.status());
      return;
    }
    usage->Summarize(request, options, [=](const absl::StatusOr<UsageKeeper::SharedReport>& report) {
      report.ok() ? reply(ReportByName(**report, grouping, **directory)) : reply(report.status());
    });
  });
}

Reply<v1::ListUsageResponse> NamingCallers(const Deps& deps, Reply<v1::ListUsageResponse> reply) {
  return WithNamedCallers(deps, std::move(reply));
}

Reply<v1::ExplainResponse> NamingCaller(const Deps& deps, Reply<v1::ExplainResponse> reply) {
  return WithNamedCallers(deps, std::move(reply));
}

}  // namespace aurora::admin
