// TranslateJob: translates a large request on another thread.
// Thread: made and read on the loop; Run on any thread. Lifetime: the request lies in steps::Job::input.
// Always: the job owns the request's files until Take. A cancelled job may still run while the loop serves another
// attempt, which then fetches them again.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "dataplane/filter/step.h"
#include "dataplane/translate/translator/translation.h"

namespace aurora::exchange {

class TranslateJob final : public steps::Job {
 public:
  // `workspace` is the loop's, in which the response will be translated.
  // `other_body` replaces that of the task unless it is empty.
  TranslateJob(const translation::Task& task, std::string_view other_body, dialect::Workspace& workspace)
      : task_(task), files_of_request_(task.files), workspace_(workspace) {
    if (task.files != nullptr) {
      files_ = std::exchange(*task.files, {});
      task_.files = &files_;
    }
    if (!other_body.empty()) {
      other_body_.reserve(other_body.size() + memory::kPaddingBytes);
      other_body_.append(other_body).append(memory::kPaddingBytes, '\0');
      task_.body = std::string_view(other_body_).substr(0, other_body.size());
    }
  }

  void Run() override {
    constexpr size_t kBytesPerArenaByte = 32;  // long texts are not copied into the arena
    dialect::Workspace own{.tree = {},
                           .arena = memory::Arena(task_.body.size() / kBytesPerArenaByte),
                           .request = {},
                           .events = {},
                           .pause = [this] { (void)cancelled(); }};  // the driver yields the core in this call
    own.Pause();
    translation_ = std::make_unique<translation::Translation>(own, task_);
    translation_->MoveTo(workspace_);
    if (finish != nullptr && !cancelled()) {
      finish(*translation_);
    }
  }
  // The tree of values, the neutral message, and the output while its string grows.
  uint64_t work_bytes() const override {
    return 4 * task_.body.size() + std::min<uint64_t>(64 * task_.body.size(), uint64_t{96} << 20);
  }

  std::unique_ptr<translation::Translation> Take() {
    if (files_of_request_ != nullptr) {
      *files_of_request_ = std::move(files_);
    }
    return std::move(translation_);
  }

  void (*finish)(translation::Translation& result) = nullptr;  // It does further work on the job's thread.

 private:
  std::string other_body_;  // with padding
  translation::Task task_;
  dialect::Files files_;
  dialect::Files* const files_of_request_;
  dialect::Workspace& workspace_;
  std::unique_ptr<translation::Translation> translation_;
};

}  // namespace aurora::exchange
