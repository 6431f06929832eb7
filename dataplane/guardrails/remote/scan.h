// Scan: has texts of any length checked by a server, and joins the findings of their chunks.
// Chunks overlap, so that a cut hides no match. Replacements of overlapping chunks could not be joined, so a server
// that replaces gets adjacent chunks first, and then the text around each cut.
// Thread: one at a time. Bounds: kScanBytesMax, and kBatchTimeMax for each of the two batches.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/guardrails/remote/batch.h"

namespace aurora::remote_guard {

inline constexpr size_t kScanBytesMax = size_t{16} << 20;
// Load balancers commonly close a connection that is silent for a minute. A longer timeout of one call raises it.
inline constexpr Duration kBatchTimeMax = Duration::Seconds(50);

class Scan {
 public:
  struct Result {
    std::map<size_t, Finding> findings;  // by the index of the text; none is empty
    bool blocked = false;
    std::string message;
    std::string problem;
    bool unavailable = false;
  };

  // `texts` must outlive the scan, but not its questions.
  Scan(Task task, std::span<const std::string> texts);

  // Requires that the previous question has ended. Nothing: the result is complete.
  std::optional<steps::Question> Ask();
  Result TakeResult() { return std::move(result_); }

 private:
  // A part of Current(text).
  struct Piece {
    size_t text = 0;
    size_t begin = 0;
    size_t end = 0;
  };

  std::string_view Current(size_t text) const;
  void Begin(std::vector<Piece> pieces);
  void EndBatch();
  bool JoinFindings(size_t first, size_t last);
  std::vector<size_t> JoinReplacements(size_t first, size_t last);
  void AddSeams(size_t text, std::span<const size_t> cuts, std::vector<Piece>& seams) const;

  const Task task_;
  const std::span<const std::string> texts_;
  bool needs_seams_;
  std::vector<Piece> pieces_;  // of the batch, in order
  std::shared_ptr<Batch> batch_;
  bool asked_ = false;
  Result result_;
};

}  // namespace aurora::remote_guard
