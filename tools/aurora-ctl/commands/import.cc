// import: documents from the configuration of another gateway, and a summary of what could not be imported.
#include "shared/litellm/import.h"

#include <climits>
#include <cstdlib>
#include <ctime>
#include <optional>

#include "shared/base/status.h"
#include "shared/litellm/summary.h"
#include "shared/policyfile/form.h"
#include "tools/aurora-ctl/apply.h"
#include "tools/aurora-ctl/litellm_proxy.h"
#include "tools/aurora-ctl/router_serves.h"

namespace aurora::ctl {
namespace {

// Reads the files of an import. A file keeps the path by which it was first read, however others spell it.
class ImportFiles {
 public:
  explicit ImportFiles(const Session& session) : session_(session) {}

  absl::StatusOr<litellm::File> Read(const std::string& path) {
    AURORA_ASSIGN_OR_RETURN(std::string text, session_.ReadText(path));
    char real[PATH_MAX];
    const auto known = paths_.emplace(::realpath(path.c_str(), real) == nullptr ? path : real, path).first;
    return litellm::File{known->second, std::move(text)};
  }

  absl::StatusOr<litellm::File> ReadIncluded(const std::string& name, const std::string& parent) {
    const size_t slash = parent.rfind('/');
    const std::string folder = slash == std::string::npos ? "./" : parent.substr(0, slash + 1);
    return Read(name.starts_with('/') ? name : folder + name);
  }

 private:
  const Session& session_;
  std::map<std::string, std::string> paths_;
};

// A conversion to a file needs no gateway.
grpc::Status ReadEarlier(Session& session, bool needs_gateway, litellm::Earlier& earlier) {
  std::vector<policyfile::Document> stored;
  for (const std::string kind : {"AuthKey", "Team", "Provider", "Budget"}) {
    grpc::Status status = EachEntity(session, kind, [&](const nlohmann::ordered_json& entity) {
      if (auto document = policyfile::DocumentOf(kind, entity).value_or(std::nullopt); document.has_value()) {
        stored.push_back(*std::move(document));
      } else if (kind == "AuthKey") {  // A revoked key has no document, and must not return under another id.
        stored.push_back({kind, entity.value("id", ""), entity});
        stored.back().spec["revoked"] = true;
      }
    });
    if (!status.ok() && needs_gateway) {
      return status;
    }
    if (!status.ok()) {
      session.err << "No gateway could be read, so these documents suit only one without an earlier import\n";
      return grpc::Status::OK;
    }
  }

  earlier = litellm::Earlier(stored, [&session](const std::string& hash) {
    v1::FindAuthKeyRequest request;
    request.set_sha256(hash);
    v1::FindAuthKeyResponse response;
    if (!session.Call(request, &response).ok()) {
      return std::string();
    }
    // The gateway also finds a secret that a rotation has replaced, which the import must not bring back.
    const bool is_replaced = response.has_valid_until() && response.valid_until().seconds() <= std::time(nullptr);
    return is_replaced ? std::string() : response.auth_key().id();
  });
  return grpc::Status::OK;
}

}  // namespace

int ImportLiteLlm(Session& session, const ImportFlags& import, const ApplyFlags& flags, const WriteFlags& write) {
  if (import.paths.empty() && import.url.empty()) {
    return session.Fail(kUsage, "name LiteLLM's config.yaml, a running proxy with --from URL, or both");
  }
  ImportFiles reader(session);
  std::vector<litellm::File> files;
  for (const std::string& path : import.paths) {
    absl::StatusOr<litellm::File> file = reader.Read(path);
    if (!file.ok()) {
      return session.Fail(kError, Std(file.status().message()));
    }
    files.push_back(*std::move(file));
  }
  std::optional<litellm::ProxyState> proxy;
  if (!import.url.empty()) {
    absl::StatusOr<litellm::ProxyState> read = ReadLiteLlmProxy(session, import);
    if (!read.ok()) {
      return session.Fail(absl::IsInvalidArgument(read.status()) ? kUsage : kError, Std(read.status().message()));
    }
    proxy = *std::move(read);
    if (const grpc::Status status = ReadEarlier(session, import.apply, proxy->earlier); !status.ok()) {
      return session.Fail(status);
    }
  }

  const absl::StatusOr<litellm::Imported> imported = litellm::Import(
      files, session.environment,
      [&reader](const std::string& name, const std::string& parent) { return reader.ReadIncluded(name, parent); },
      proxy.has_value() ? &*proxy : nullptr, RouterServes);
  if (!imported.ok()) {
    return session.Fail(kUsage, Std(imported.status().message()));
  }
  int code = kOk;
  if (imported->documents.empty()) {
    code = session.Fail(kUsage, (import.paths.empty() ? import.url : import.paths.front()) +
                                    ": has no model_list and no keys that can be imported");
  } else if (import.apply || flags.dry_run || session.review.plan_only) {
    session.environment.insert(imported->secrets.begin(), imported->secrets.end());
    code = ApplyDocuments(session, {{}, imported->documents}, flags, write);
  } else {
    nlohmann::ordered_json documents = nlohmann::ordered_json::array();
    for (const policyfile::Document& document : imported->documents) {
      documents.push_back(policyfile::ToJson(document));
    }
    PrintDocuments(session.out, session.format, documents);
  }
  session.out.flush();  // the summary comes last on a terminal
  session.err << litellm::Summary(*imported, !import.all_notes);
  return code;
}

}  // namespace aurora::ctl
