// The work on a request's body that takes too long for a loop if the body is large: measuring it, decompressing it,
// scanning it and translating it.
// Thread: made and read on the loop; Run on any thread. Lifetime: the request lies in steps::Job::input.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "dataplane/base/memory/buffer_pool.h"
#include "dataplane/filter/step.h"
#include "dataplane/http/payload/json_scan.h"
#include "dataplane/proxy/admission/other_models.h"
#include "dataplane/translate/translator/translation.h"
#include "shared/http/decompress.h"

namespace aurora::exchange {

class DecompressJob final : public steps::Job {
 public:
  // Unless `output` is given, it only measures. `output` must have room for `bytes_max` more bytes.
  DecompressJob(http::Compression compression, std::string_view compressed, uint64_t bytes_max)
      : compression_(compression), input_(compressed), bytes_max_(bytes_max) {}

  void Run() override;
  uint64_t work_bytes() const override { return bytes_max_; }  // the window of zstd; for gzip it marks a long job

  // kStopped: the output exceeds `bytes_max`.
  http::Decompressed result() const { return result_; }
  uint64_t size() const { return size_; }

  memory::BodyBuffer output;

 private:
  const http::Compression compression_;
  const std::string_view input_;
  const uint64_t bytes_max_;
  uint64_t size_ = 0;
  http::Decompressed result_ = http::Decompressed::kStopped;
};

class ScanJob final : public steps::Job {
 public:
  explicit ScanJob(std::string_view body) : body_(body) {}

  void Run() override;
  // The parser's index and its copy of the strings.
  uint64_t work_bytes() const override { return 6 * uint64_t{body_.size()}; }

  // Valid as long as the job.
  const llm::RequestScan& scan() const { return scan_; }

  std::unique_ptr<const admission::OtherModels> other_models;

 private:
  const std::string_view body_;
  std::string model_;
  std::string user_;
  std::string abridged_;
  llm::RequestScan scan_;
};

class TranslateJob final : public steps::Job {
 public:
  // `workspace` is the loop's, in which the response will be translated.
  // `other_body` replaces that of the task unless it is empty.
  TranslateJob(const translation::Task& task, std::string_view other_body, dialect::Workspace& workspace);

  void Run() override;
  uint64_t work_bytes() const override;

  std::unique_ptr<translation::Translation> Take() { return std::move(translation_); }

 private:
  std::string other_body_;  // with padding
  translation::Task task_;
  dialect::Workspace& workspace_;
  std::unique_ptr<translation::Translation> translation_;
};

}  // namespace aurora::exchange
