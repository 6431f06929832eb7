// ErasureRun: one call that counts what an erasure removes, stores the erasure, and waits for the nodes.
// Source: docs/internals/erasure.md#the-call. Internal to controlplane/admin/handlers.
// Thread: any; one step runs at a time. Errors: only those of the write fail the call. Once the erasure is stored,
// every node carries it out, whatever becomes of this call.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "aurora/v1/erasure.pb.h"
#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/admin/usage_copies/erasure_keeper.h"

namespace aurora::admin {

struct ErasureOrder {
  Caller caller;
  v1::Erasure erasure;       // without its id and `until_us`
  v1::ErasureReport report;  // with its subject, `dry_run` and the warnings so far
  v1::WriteOptions options;
  StringSet serving_nodes = {};  // that are known to have served one of the requests
};

class ErasureRun : public std::enable_shared_from_this<ErasureRun> {
 public:
  // The response to the erasure of a text has the same fields.
  using Result = v1::ErasePersonResponse;

  ErasureRun(const Deps& deps, ErasureKeeper& keeper, ErasureOrder order, Reply<Result> reply);

  void Start();

 private:
  using NodeResponses = std::vector<std::pair<std::string, absl::StatusOr<v1::ErasureProgress>>>;
  enum class Ask : uint8_t { kCount, kErase };

  void CallAllNodes(Ask ask, void (ErasureRun::*then)(const NodeResponses&));
  void OnNodesCounted(const NodeResponses& responses);
  void OnCounted();
  void Store();
  void OnProgress(const NodeResponses& responses);
  void NoteNodes(const NodeResponses& responses);

  const Deps& deps_;
  ErasureKeeper& keeper_;
  ErasureOrder order_;
  const Reply<Result> reply_;

  v1::ErasureCounts counts_;
  Result result_;
  store::Entry stored_;
  int64_t wait_until_ms_ = 0;
};

}  // namespace aurora::admin
