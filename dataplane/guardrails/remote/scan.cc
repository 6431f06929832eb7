#include "dataplane/guardrails/remote/scan.h"

#include <algorithm>
#include <utility>

#include "dataplane/guardrails/remote/chunks.h"

namespace aurora::remote_guard {

Scan::Scan(Task task, std::span<const std::string> texts)
    : task_(std::move(task)), texts_(texts), needs_seams_(task_.service->api->traits().replaces) {
  const size_t chunk_bytes = task_.service->chunk_bytes;
  const size_t overlap = needs_seams_ ? 0 : OverlapFor(chunk_bytes);
  std::vector<Piece> pieces;
  for (size_t i = 0; i < texts.size(); ++i) {
    for (const std::string_view chunk : CutIntoChunks(texts[i], chunk_bytes, overlap)) {
      const auto begin = static_cast<size_t>(chunk.data() - texts[i].data());
      pieces.push_back({i, begin, begin + chunk.size()});
    }
  }
  Begin(std::move(pieces));
}

std::string_view Scan::Current(size_t text) const {
  const auto found = result_.findings.find(text);
  if (found == result_.findings.end()) {
    return texts_[text];
  }
  const std::optional<std::string>& replacement = found->second.replacement;
  return replacement.has_value() ? *replacement : texts_[text];
}

void Scan::Begin(std::vector<Piece> pieces) {
  pieces_ = std::move(pieces);
  std::vector<std::string_view> chunks;
  chunks.reserve(pieces_.size());
  for (const Piece& piece : pieces_) {
    chunks.push_back(Current(piece.text).substr(piece.begin, piece.end - piece.begin));
  }
  batch_ = chunks.empty() ? nullptr : std::make_shared<Batch>(task_, chunks);
  asked_ = false;
}

std::optional<steps::Question> Scan::Ask() {
  while (batch_ != nullptr) {
    if (!batch_->finished() && !std::exchange(asked_, true)) {
      return steps::Question{.timeout = std::max(kBatchTimeMax, task_.timeout), .calls = batch_};
    }
    EndBatch();
  }
  return std::nullopt;
}

void Scan::EndBatch() {
  result_.blocked = batch_->blocked();
  result_.problem = batch_->problem();
  result_.unavailable = batch_->unavailable() || !batch_->finished();
  if (result_.problem.empty() && !batch_->finished()) {
    result_.problem = "its server did not check all texts in time";
  }
  if (!batch_->message().empty()) {
    result_.message = batch_->message();
  }
  const bool continues = std::exchange(needs_seams_, false) && !result_.blocked && result_.problem.empty();
  std::vector<Piece> seams;
  for (size_t first = 0, last = 0; first < pieces_.size(); first = last) {
    while (last < pieces_.size() && pieces_[last].text == pieces_[first].text) {
      ++last;
    }
    const std::vector<size_t> cuts = JoinReplacements(first, last);
    if (!JoinFindings(first, last) && continues) {
      AddSeams(pieces_[first].text, cuts, seams);
    }
  }
  Begin(std::move(seams));
}

// Takes the verdicts and spans of the pieces [first, last) of one text. False: they have none.
bool Scan::JoinFindings(size_t first, size_t last) {
  const size_t text = pieces_[first].text;
  std::vector<Span> spans;
  for (size_t i = first; i < last; ++i) {
    const Finding& finding = batch_->finding(i);
    if (!finding.rule.empty()) {
      result_.findings[text] = finding;
      return true;
    }
    for (const Span& span : finding.spans) {
      spans.push_back({pieces_[i].begin + span.begin, pieces_[i].begin + span.end, span.rule});
    }
  }
  spans = NormalizeSpans(texts_[text], std::move(spans));
  if (spans.empty()) {
    return false;
  }
  result_.findings[text].spans = std::move(spans);
  return true;
}

// Makes the replacements of the pieces [first, last) of one text. Returns where each piece but the first begins now.
std::vector<size_t> Scan::JoinReplacements(size_t first, size_t last) {
  const std::string_view old = Current(pieces_[first].text);
  std::vector<size_t> cuts;
  std::string changed;
  size_t copied = 0;
  for (size_t i = first; i < last; ++i) {
    const std::string_view unchanged = old.substr(copied, pieces_[i].begin - copied);
    if (i > first) {
      cuts.push_back(changed.size() + unchanged.size());
    }
    if (const std::optional<std::string>& replacement = batch_->finding(i).replacement; replacement.has_value()) {
      changed.append(unchanged).append(*replacement);
      copied = pieces_[i].end;
    }
  }
  if (copied > 0) {
    changed += old.substr(copied);
    result_.findings[pieces_[first].text].replacement = std::move(changed);
  }
  return cuts;
}

void Scan::AddSeams(size_t text, std::span<const size_t> cuts, std::vector<Piece>& seams) const {
  const std::string_view current = Current(text);
  const size_t reach = OverlapFor(task_.service->chunk_bytes);
  const size_t slack = reach / 4;
  size_t previous_end = 0;  // cuts can be close together once the text between them has been replaced
  for (const size_t cut : cuts) {
    const size_t begin = std::max(previous_end, CutBefore(current, cut - std::min(cut, reach), slack));
    const size_t end = CutBefore(current, std::min(current.size(), cut + reach + slack), slack);
    if (begin < end) {
      seams.push_back({text, begin, end});
      previous_end = end;
    }
  }
}

}  // namespace aurora::remote_guard
