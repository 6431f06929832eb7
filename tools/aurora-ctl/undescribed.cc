#include "tools/aurora-ctl/undescribed.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "tools/aurora-ctl/output.h"

namespace aurora::ctl {
namespace {

// Names at most `limit` entities. Those of teams are only counted, because there may be thousands.
std::vector<std::string> UndescribedNames(const v1::Undescribed& undescribed, size_t limit) {
  std::vector<std::string> names;
  for (const v1::UndescribedEntity& entity : undescribed.entities()) {
    if (!entity.self_service() && names.size() < limit) {
      const std::string label = entity.label().empty() ? "" : " (" + entity.label() + ")";
      names.push_back(Cell(entity.kind() + " " + entity.name() + label));
    }
  }

  const int more = undescribed.count() - undescribed.self_service_count() - static_cast<int>(names.size());
  if (more > 0) {
    names.push_back(absl::StrCat(more, " more"));
  }
  if (undescribed.self_service_count() > 0) {
    names.push_back(absl::StrCat(undescribed.self_service_count(), " that teams manage themselves"));
  }
  return names;
}

}  // namespace

std::optional<v1::Undescribed> FetchUndescribed(const Session& session, int limit, const std::string& feature,
                                                int* code) {
  v1::ApplyRequest request;
  request.set_dry_run(true);
  request.set_list_undescribed(limit);
  v1::ApplyResponse response;
  const grpc::Status status = session.client->Call(request, &response);
  if (status.ok()) {
    return response.undescribed();
  }

  // A node of 0.6.0 misses the documents.
  const bool is_older = status.error_code() == grpc::StatusCode::INVALID_ARGUMENT;
  *code = is_older ? session.Fail(kConflict, "the node's version does not support " + feature +
                                                 "; upgrade it, or use another node")
                   : session.Fail(status);
  return std::nullopt;
}

std::string UndescribedLine(const v1::Undescribed& undescribed) {
  constexpr size_t kNamedInLine = 5;
  return undescribed.count() == 0 ? "none" : absl::StrJoin(UndescribedNames(undescribed, kNamedInLine), ", ");
}

void PrintUndescribed(const Session& session, const v1::Undescribed& undescribed) {
  constexpr size_t kNamedInList = 20;
  if (undescribed.count() == 0) {
    return;
  }
  session.err << "aurora-ctl: no file describes these, and they stay:\n";
  for (const std::string& name : UndescribedNames(undescribed, kNamedInList)) {
    session.err << "  " << name << "\n";
  }
}

}  // namespace aurora::ctl
