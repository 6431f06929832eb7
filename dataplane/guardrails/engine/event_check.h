// EventCheck: checks one large event of a stream on another thread. It owns all that it uses but the plan.
// Thread: made and read on the loop; Run on any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "dataplane/filter/step.h"
#include "dataplane/guardrails/engine/stream_check.h"

namespace aurora::guard {

struct EventCheck final : steps::Job {
  void Run() override {
    Workspace work;
    std::string scratch(raw.size(), '\0');
    Workspace& before = stream->Use(work);
    passed = stream->Take(steps::ParseEvent(raw, scratch.data()), out, report);
    stream->Use(before);
  }
  uint64_t work_bytes() const override { return WorkBytesFor(raw.size()); }

  std::unique_ptr<StreamCheck> stream;
  std::string raw;
  Report report;
  std::string out;  // what the client gets instead
  bool passed = false;
};

}  // namespace aurora::guard
