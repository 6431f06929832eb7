#include "controlplane/admin/handlers/people/names.h"

#include <algorithm>
#include <array>
#include <vector>

#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/usage/summary.h"
#include "controlplane/admin/usage_copies/keeper.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/rbac/rights.h"
#include "controlplane/policy/rbac/team_paths.h"
#include "shared/config/value.h"
#include "shared/signin/person.h"

namespace aurora::admin {
namespace {

constexpr int64_t kKnownForDays = 31;

std::vector<std::string> OwnersUnder(const people::Directory& directory, const std::string& paths) {
  std::vector<std::string> names;
  for (const auto& [id, key] : directory.keys()) {
    const std::string& name = key.owner.name.empty() ? key.contact : key.owner.name;
    if (!name.empty() && access::Covers(paths, key.user_path)) {
      names.push_back(name);
    }
  }
  return names;
}

std::string UnknownPersonWarning(const std::string& person, const std::string& paths,
                                 const std::vector<std::string>& known) {
  if (std::ranges::count(known, person) > 0) {
    return "";
  }
  const auto address = std::ranges::find_if(known, [&](const auto& name) { return name.starts_with(person + "@"); });
  const std::string meant = address == known.end() ? config::Nearest(person, known) : *address;
  const std::string where = paths == "/" ? "" : " under " + access::TeamPathsText(paths);
  return kinds::Quote(person) + " is unknown" + where + ": nobody of this name owns a key or has sent a request in " +
         std::to_string(kKnownForDays) + " days; " + (meant.empty() ? "check the name" : "did you mean " + meant + "?");
}

// Whether the name is as lists show it, with an escape or the hash of a long name.
bool IsEncodedName(std::string_view name) {
  constexpr std::array kEscapes = {"%0", "%1", "%25", "%2a", "%2e", "%2f", "%7e", "%7f", "%c", "%d", "%e", "%f"};
  const auto is_escape = [name](const char* start) {
    const size_t at = name.find(start);
    return at != std::string_view::npos && name.find_first_of("0123456789abcdef", at + 2) == at + 2;
  };
  const bool has_hash = name.size() > 3 * signin::kHashMarkSize && name[name.size() - signin::kHashMarkSize] == '~';
  return name.size() <= signin::kPersonBytesMax && name.find('/') == std::string_view::npos &&
         (has_hash || std::ranges::any_of(kEscapes, is_escape));
}

}  // namespace

absl::StatusOr<std::string> PersonCalled(std::string_view field, std::string_view name) {
  AURORA_RETURN_IF_ERROR(kinds::CheckText(field, name, kinds::kDescriptionBytesMax));

  // The last segment of a path is already encoded, but a budget may spell it in another case.
  std::string segment =
      name.starts_with('/') || IsEncodedName(name) ? signin::SegmentOfPath(name) : signin::PersonSegment(name);
  if (segment.empty() || segment.size() > signin::kPersonBytesMax || name.ends_with('*')) {
    return kinds::Bad(field,
                      kinds::Quote(name) + " is not a person, want a name such as ann@example.com, or her user path");
  }
  return segment;
}

std::string PathsOf(const Caller& caller) {
  return caller.role == access::kTeam ? caller.user_path : "/";
}

void WithDirectory(const Deps& deps, const Reply<people::SharedDirectory>& then) {
  ReplyFromStore(*deps.store, then, [names = deps.directory](store::Reader& reader, people::SharedDirectory* out) {
    const absl::StatusOr<people::SharedDirectory> directory = names->Read(reader.db());
    *out = directory.value_or(nullptr);
    return directory.status();
  });
}

void WarnIfUnknown(const Deps& deps, const std::string& paths, const std::string& person,
                   const std::function<void(const std::string&)>& then) {
  v1::GetUsageSummaryRequest recent;
  recent.set_group_by("user_path");
  recent.mutable_filter()->set_user_path(paths);
  recent.mutable_since()->set_seconds(sums::StartOf(sums::TimeUnit::kDay, deps.unix_ms() / 1000) -
                                      kKnownForDays * sums::kDayS);

  WithDirectory(deps, [usage = deps.usage, recent, person, then](const absl::StatusOr<people::SharedDirectory>& read) {
    auto known = read.ok() ? OwnersUnder(**read, recent.filter().user_path()) : std::vector{person};
    if (std::ranges::count(known, person) > 0) {
      then("");
      return;
    }
    usage->Summarize(recent, {.latencies = false},
                     [=](const absl::StatusOr<UsageKeeper::SharedReport>& report) mutable {
                       if (!report.ok()) {
                         then("the name could not be checked: " + std::string(report.status().message()));
                         return;
                       }
                       for (const auto& [values, sums] : (*report)->groups) {
                         known.push_back(signin::SegmentOfPath(values.front()));
                       }
                       then(UnknownPersonWarning(person, recent.filter().user_path(), known));
                     });
  });
}

}  // namespace aurora::admin
