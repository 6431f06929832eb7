// export: the policy of the cluster as documents.
#include <set>
#include <utility>

#include "shared/base/status.h"
#include "shared/policyfile/form.h"
#include "tools/aurora-ctl/apply.h"
#include "tools/aurora-ctl/undescribed.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;

using KindsAndNames = std::set<std::pair<std::string, std::string>>;

// Returns the exit code.
int FindSelfService(const Session& session, KindsAndNames& names) {
  constexpr int kOmittedMax = 10'000;
  int code = kOk;
  const std::optional<v1::Undescribed> found = FetchUndescribed(session, kOmittedMax, "--without-self-service", &code);
  if (!found.has_value()) {
    return code;
  }
  if (found->entities_size() < found->count()) {
    return session.Fail(kError, "--without-self-service handles 10000 entities; export the kinds other than AuthKey");
  }

  for (const v1::UndescribedEntity& entity : found->entities()) {
    if (entity.self_service()) {
      names.emplace(entity.kind(), entity.name());
    }
  }
  return kOk;
}

}  // namespace

int Export(Session& session, const std::vector<std::string>& kinds, bool without_self_service) {
  const auto wanted = policyfile::KindsInFiles(kinds);
  if (!wanted.ok()) {
    return session.Fail(kUsage, Std(wanted.status().message()));
  }
  KindsAndNames omitted;
  if (const int code = without_self_service ? FindSelfService(session, omitted) : kOk; code != kOk) {
    return code;
  }

  Json documents = Json::array();
  absl::Status mistake;
  for (const std::string_view kind : *wanted) {
    const std::string name(kind);
    const grpc::Status status = EachEntity(session, name, [&](const Json& entity) {
      const auto document = policyfile::DocumentOf(name, entity);
      if (!document.ok()) {
        mistake = document.status();
      } else if (document->has_value() && !omitted.contains({name, (*document)->name})) {
        documents.push_back(policyfile::ToJson(**document));
      }
    });
    if (!status.ok()) {
      return session.Fail(status);
    }
    if (!mistake.ok()) {
      return session.Fail(kError, name + ": " + std::string(Std(mistake.message())));
    }
  }
  PrintDocuments(session.out, session.format, documents);
  return kOk;
}

}  // namespace aurora::ctl
