#include "dataplane/proxy/exchange/request/body_jobs.h"

#include <algorithm>

namespace aurora::exchange {

void DecompressJob::Run() {
  result_ = http::Decompress(compression_, input_, [this](std::string_view part) {
    size_ += part.size();
    if (size_ > bytes_max_ || cancelled()) {
      return false;
    }
    if (output.holds_memory()) {
      output.AppendInPlace(part);
    }
    return true;
  });
}

void ScanJob::Run() {
  {
    llm::JsonParser parser;
    llm::ScanRequest(parser, body_, scan_);
    model_ = scan_.model;  // these may lie in the parser
    user_ = scan_.user;
    abridged_ = scan_.abridged;
  }
  scan_.model = model_;
  scan_.user = user_;
  scan_.abridged = abridged_;
  if (scan_.error == llm::ScanError::kNone) {
    other_models = std::make_unique<admission::OtherModels>(
        admission::FindOtherModels({.text = body_, .has_model = scan_.has_model, .abridged = abridged_}));
  }
}

TranslateJob::TranslateJob(const translation::Task& task, std::string_view other_body, dialect::Workspace& workspace)
    : task_(task), workspace_(workspace) {
  if (!other_body.empty()) {
    other_body_.reserve(other_body.size() + memory::kPaddingBytes);
    other_body_.append(other_body).append(memory::kPaddingBytes, '\0');
    task_.body = std::string_view(other_body_).substr(0, other_body.size());
  }
}

void TranslateJob::Run() {
  const auto own = std::make_unique<dialect::Workspace>();
  own->pause = [this] { (void)cancelled(); };  // the driver yields the core in this call
  own->Pause();
  translation_ = std::make_unique<translation::Translation>(*own, task_);
  translation_->MoveTo(workspace_);
}

// The tree of values, the neutral message, and the output while its string grows.
uint64_t TranslateJob::work_bytes() const {
  constexpr uint64_t kValuesBytesMax = uint64_t{96} << 20;
  const uint64_t size = task_.body.size();
  return 4 * size + std::min(64 * size, kValuesBytesMax);
}

}  // namespace aurora::exchange
