#include "tools/aurora-ctl/result.h"

#include <string>

#include <nlohmann/json.hpp>

namespace aurora::ctl {

void PrintResult(Session& session, nlohmann::ordered_json body, const v1::Verdict& result) {
  if (session.format != Format::kJson && session.format != Format::kYaml) {
    body["result"] = result.reason();
  }
  PrintEntity(session.out, session.format, body);

  // A node of 0.6.0 returns no result.
  if (!result.code().empty() && result.severity() != "ok") {
    session.out.flush();
    const std::string advice = result.advice().empty() ? "" : " " + result.advice();
    session.err << "aurora-ctl: " << Cell(result.title() + ": " + result.reason() + advice) << "\n";
  }
}

}  // namespace aurora::ctl
