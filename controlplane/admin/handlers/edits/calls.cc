// SaveEdits: what a person has made of some entities, in one transaction. Source: docs/reference/admin-api.md#edits.
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controlplane/admin/budgets/reconciler.h"
#include "controlplane/admin/handlers/edits/writer.h"
#include "controlplane/admin/handlers/policy/checked_write.h"
#include "controlplane/policy/kinds/field.h"

namespace aurora::admin {
namespace {

constexpr int kEditsMax = 20;

struct Saving {
  Caller caller;
  v1::SaveEditsRequest request;
  int64_t now_ms = 0;
  std::vector<ParsedEdit> edits;
  WrittenEdits written;
};

// Returns "edits[0].after.targets[1].model: …" or "edits[0]: …".
absl::Status AtEdit(size_t index, const absl::Status& status) {
  if (status.ok()) {
    return status;
  }
  const char* const within = kinds::FieldOf(status).empty() ? ": " : ".after.";
  return {status.code(), absl::StrCat("edits[", index, "]", within, status.message())};
}

absl::Status ParseEdits(const Deps& deps, Saving& saving) {
  const v1::SaveEditsRequest& request = saving.request;
  AURORA_RETURN_IF_ERROR(CheckOptions(request.options()));
  if (!saving.caller.if_match.empty() || !saving.caller.if_none_match.empty()) {
    return InvalidArgument("If-Match: does not apply here, because each edit has its condition in before");
  }
  if (request.edits().empty() || request.edits_size() > kEditsMax) {
    return kinds::Bad("edits", absl::StrCat("are ", request.edits_size(), "; allowed are 1 to ", kEditsMax));
  }

  for (const v1::EntityEdit& edit : request.edits()) {
    absl::StatusOr<ParsedEdit> parsed = ParseEdit(deps, saving.caller, edit, saving.now_ms);
    AURORA_RETURN_IF_ERROR(AtEdit(saving.edits.size(), parsed.status()));
    saving.edits.push_back(*std::move(parsed));
  }
  return absl::OkStatus();
}

void AwaitEdits(const Deps& deps, const std::shared_ptr<Saving>& saving, Reply<v1::SaveEditsResponse> reply) {
  WrittenEdits& written = saving->written;
  if (!written.awaited.has_value()) {
    reply(std::move(written.response));
    return;
  }

  // Another zone gives all budgets other counters.
  if (deps.rehearsal == nullptr && written.changes_calendar) {
    reply = deps.budgets->AfterCalendar<v1::SaveEditsResponse>(std::move(reply));
  } else if (deps.rehearsal == nullptr && !written.budgets.empty()) {
    reply = deps.budgets->AfterEdits(written.budgets, std::move(reply));
  }
  ReplyMaybeRevoked(deps.enforcement, *written.awaited, saving->request.options(), written.revokes,
                    std::move(written.response), reply);
}

void WriteEdits(const Deps& deps, const std::shared_ptr<Saving>& saving, const Reply<v1::SaveEditsResponse>& reply) {
  const auto write = [&deps, saving](const store::Transaction& tx) -> absl::Status {
    EditWriter writer(deps, saving->caller, saving->request, saving->now_ms, tx, saving->written);
    for (size_t i = 0; i < saving->edits.size(); ++i) {
      AURORA_RETURN_IF_ERROR(AtEdit(i, writer.Write(saving->edits[i])));
    }
    return absl::OkStatus();
  };
  const auto add_warnings = [&deps, saving, reply](const ReferenceFinder::Lists& lists) {
    for (const std::vector<std::string>& warnings : lists) {
      saving->written.response.mutable_warnings()->Add(warnings.begin(), warnings.end());
    }
    AwaitEdits(deps, saving, reply);
  };

  TransactWrites(deps, write, [&deps, saving, reply, add_warnings](const absl::Status& status) {
    if (!status.ok()) {
      reply(status);
    } else if (deps.references == nullptr) {
      add_warnings({});
    } else {
      deps.references->Look(std::move(saving->written.rows), add_warnings);
    }
  });
}

}  // namespace

void PolicyCalls::Handle(const Caller& c, const v1::SaveEditsRequest& r, const Reply<v1::SaveEditsResponse>& reply) {
  const auto saving = std::make_shared<Saving>();
  saving->caller = c;
  saving->request = r;
  saving->now_ms = deps_.unix_ms();
  if (const absl::Status status = ParseEdits(deps_, *saving); !status.ok()) {
    reply(status);
    return;
  }

  std::vector<ProposedRow> rows;
  std::vector<size_t> edit_of_row;
  for (size_t i = 0; i < saving->edits.size(); ++i) {
    if (const std::optional<Plan>& plan = saving->edits[i].plan; plan.has_value()) {
      rows.push_back({plan->kind, plan->id, plan->proposed});
      edit_of_row.push_back(i);
    }
  }
  CheckProposedRows(deps_, c, std::move(rows),
                    [&deps = deps_, saving, edit_of_row, reply](const std::optional<Widening>& widening) {
                      if (widening.has_value()) {
                        reply(AtEdit(edit_of_row[widening->row], widening->error));
                      } else {
                        WriteEdits(deps, saving, reply);
                      }
                    });
}

}  // namespace aurora::admin
