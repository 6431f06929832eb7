#include "tools/aurora-ctl/session.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include "absl/strings/str_join.h"
#include "shared/base/status.h"
#include "shared/config/encoding/text_file.h"
#include "shared/config/toml_file.h"
#include "shared/config/value.h"
#include "shared/policyfile/documents.h"
#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/plans/review.h"

namespace aurora::ctl {

grpc::Status Session::Call(const google::protobuf::Message& request, google::protobuf::Message* response) {
  if (IsWrite(request) && !std::exchange(review.done, true)) {
    review.exit_code = ReviewWrite(*this, request);
  }
  return review.exit_code.has_value() ? grpc::Status::CANCELLED : client->Call(request, response);
}

int Session::Fail(const grpc::Status& status) const {
  if (review.exit_code.has_value()) {
    return *review.exit_code;
  }
  return Fail(ExitCodeOf(status), Explain(status, client->address()));
}

int Session::Fail(ExitCode code, std::string_view message) const {
  err << "aurora-ctl: ";
  for (const char c : message) {
    err << (static_cast<unsigned char>(c) < 0x20 ? ' ' : c);
  }
  err << "\n";
  return code;
}

int Session::PrintWrite(const google::protobuf::Message* entity, const v1::Propagation& propagation,
                        const WriteFlags& write, bool all_by_default) const {
  return PrintWrite(entity == nullptr ? nlohmann::ordered_json::object() : protojson::ToJson(*entity), propagation,
                    write, all_by_default);
}

int Session::PrintWrite(nlohmann::ordered_json body, const v1::Propagation& propagation, const WriteFlags& write,
                        bool all_by_default) const {
  body["propagation"] = protojson::ToJson(propagation);
  PrintEntity(out, format, body);
  return CheckEnforced(propagation, write, all_by_default);
}

int Session::CheckEnforced(const v1::Propagation& propagation, const WriteFlags& write, bool all_by_default) const {
  int code = kOk;
  if (propagation.has_overwritten()) {
    Fail(kOk, "warning: " + propagation.overwritten());
  }
  if (propagation.has_not_in_bucket()) {
    code = Fail(
        write.strict ? kPartial : kOk,
        std::string(write.strict ? "" : "warning: ") +
            "the change is not in the bucket yet, and would be lost with all nodes: " + propagation.not_in_bucket());
  }
  all_by_default = all_by_default || propagation.revocation();
  if (!write.WantsAll(all_by_default)) {
    return code;
  }
  if (!propagation.pending().empty() || !propagation.unreachable().empty()) {
    std::vector<std::string> lacking(propagation.pending().begin(), propagation.pending().end());
    lacking.insert(lacking.end(), propagation.unreachable().begin(), propagation.unreachable().end());
    code = Fail(kPartial, std::to_string(propagation.enforced()) + " of " + std::to_string(propagation.members()) +
                              " members enforce it; the change is stored and reaches the others (" +
                              absl::StrJoin(lacking, ", ") +
                              ") when they are back; see `aurora-ctl nodes list` and `aurora-ctl sync peers`");
  }
  if (!propagation.gone().empty()) {
    code = Fail(kPartial, "stored, but these nodes are gone, and may still serve without this change: " +
                              absl::StrJoin(propagation.gone(), ", ") +
                              "; reconnect each node, or stop it and run `aurora-ctl nodes remove ID`");
  }
  if (all_by_default && propagation.has_left()) {
    Fail(kOk, "note: these nodes have left, and would serve without this change if they started alone: " +
                  absl::StrJoin(propagation.left().node_ids(), ", ") +
                  "; run `aurora-ctl nodes remove` for each node that will not return");
  }
  if (all_by_default && propagation.has_removed()) {
    Fail(kOk,
         "note: these nodes were removed because they were silent, and serve without this change if they were "
         "only cut off: " +
             absl::StrJoin(propagation.removed().node_ids(), ", "));
  }
  return code;
}

absl::StatusOr<std::string> Session::ReadInput(const std::string& path) const {
  if (path == "-") {
    return std::string(std::istreambuf_iterator<char>(in), {});
  }
  absl::StatusOr<std::string> text = config::ReadFile(path, policyfile::kMaxDocumentBytes);
  return text.ok() ? text : WithContext(path, text.status());
}

absl::StatusOr<std::string> Session::ReadText(const std::string& path) const {
  AURORA_ASSIGN_OR_RETURN(const std::string bytes, ReadInput(path));
  absl::StatusOr<std::string> text = config::ToUtf8(bytes);
  return text.ok() ? text : WithContext(path, text.status());
}

void Apply(const WriteFlags& flags, v1::WriteOptions* options) {
  options->set_wait(flags.WantsAll()        ? v1::WAIT_FOR_ALL
                    : flags.wait == "local" ? v1::WAIT_FOR_LOCAL
                                            : v1::WAIT_FOR_UNSPECIFIED);
  options->set_timeout_ms(flags.timeout_ms);
  options->set_revert_on_errors_seconds(
      config::ParseDuration(flags.revert_on_errors).value_or(Duration()).millis() / 1000);
  options->set_no_history(flags.no_history);
}

grpc::Status Session::List(const google::protobuf::Message& request, google::protobuf::Message* response) {
  const std::unique_ptr<google::protobuf::Message> ask(request.New());
  const google::protobuf::Reflection& asked = *ask->GetReflection();
  const google::protobuf::Reflection& got = *response->GetReflection();
  const auto of_request = [&ask](const char* name) { return ask->GetDescriptor()->FindFieldByName(name); };
  const google::protobuf::Descriptor& type = *response->GetDescriptor();
  const google::protobuf::FieldDescriptor* const token = type.FindFieldByName("next_page_token");
  const google::protobuf::FieldDescriptor* items = type.field(0);
  while (!items->is_repeated()) {
    items = type.field(items->index() + 1);
  }
  ask->CopyFrom(request);
  asked.SetString(ask.get(), of_request("search"), list.search);
  asked.SetString(ask.get(), of_request("sort"), list.sort);
  // A list that is whole by default stays as it was.
  const bool paged = !token->has_presence() || !list.search.empty() || !list.sort.empty() || list.limit > 0;
  for (int left = list.limit > 0 ? list.limit : INT32_MAX; left > 0;) {
    // The node shortens a page that is too long.
    asked.SetInt32(ask.get(), of_request("page_size"), paged ? left : 0);
    const std::unique_ptr<google::protobuf::Message> page(response->New());
    if (grpc::Status status = Call(*ask, page.get()); !status.ok()) {
      return status;
    }
    const std::string next = got.GetString(*page, token);
    left = next.empty() ? 0 : left - got.FieldSize(*page, items);
    asked.SetString(ask.get(), of_request("page_token"), next);
    // All other fields are those of the last page.
    const std::unique_ptr<google::protobuf::Message> all(response->New());
    got.SwapFields(all.get(), response, {items});
    all->MergeFrom(*page);
    got.Swap(response, all.get());
  }
  return grpc::Status::OK;
}

}  // namespace aurora::ctl
