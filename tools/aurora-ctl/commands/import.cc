// import: documents from the configuration of another gateway, and a line for everything that could not be taken over.
#include "shared/litellm/import.h"

#include "shared/base/status.h"
#include "shared/policyfile/form.h"
#include "tools/aurora-ctl/apply.h"

namespace aurora::ctl {

int ImportLiteLlm(Session& session, const std::string& path, bool apply, const ApplyFlags& flags,
                  const WriteFlags& write) {
  const absl::StatusOr<std::string> text = session.ReadText(path);
  if (!text.ok()) {
    return session.Fail(kError, Std(text.status().message()));
  }
  const auto values = policyfile::ParseValues(*text);
  if (!values.ok()) {
    return session.Fail(kUsage, path + ": " + std::string(Std(values.status().message())));
  }
  if (values->size() != 1 || !values->front().is_object()) {
    return session.Fail(kUsage, path + ": want one object with model_list, or with keys");
  }
  litellm::Imported imported = litellm::FromLiteLlm(values->front(), session.environment);
  const policyfile::Lines lines(*text);
  for (const litellm::Note& note : imported.notes) {
    const int line = lines.Of(0, note.field);
    session.err << "aurora-ctl: " << path << (line > 0 ? " line " + std::to_string(line) : "") << ": " << note.field
                << ": " << note.text << "\n";
  }
  if (imported.documents.empty()) {
    return session.Fail(kUsage, path + ": has no model_list and no keys that can be imported");
  }
  if (apply || flags.dry_run) {
    session.environment.insert(imported.secrets.begin(), imported.secrets.end());
    return ApplyDocuments(session, {{}, std::move(imported.documents)}, flags, write);
  }
  nlohmann::ordered_json documents = nlohmann::ordered_json::array();
  for (const policyfile::Document& document : imported.documents) {
    documents.push_back(policyfile::ToJson(document));
  }
  PrintDocuments(session.out, session.format, documents);
  return kOk;
}

}  // namespace aurora::ctl
