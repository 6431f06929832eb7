// What is kept of a request for stored objects whose models have selected its provider. Thread: one loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "dataplane/objects/registry/registry.h"
#include "dataplane/proxy/admission/model_places.h"
#include "dataplane/proxy/admission/other_models.h"

namespace aurora::exchange {

// An upload that may be a batch file, and is too large to hold. Only the stage BatchUpload uses it.
struct BatchFile {
  enum class Stage : uint8_t { kProbing, kRouting, kSending, kSent };

  Stage stage = Stage::kProbing;
  std::string pending;      // It has been received, but not sent.
  size_t whole_lines = 0;   // So many bytes at the front of `pending` are whole lines.
  size_t probe_at = 0;      // At this size, `pending` is searched for its first request.
  uint64_t announced = 0;   // by Content-Length
  bool is_blocked = false;  // The provider's connection takes no more for now.

  admission::FormPurpose purpose;  // of the lines that have been sent
};

struct AccountRequest {
  // Returns what the row of the new file or video says about its models.
  std::vector<objects::ObjectModel> ModelsOfObject() const {
    constexpr size_t kRowBytesMax = 4096;
    std::vector<objects::ObjectModel> recorded;
    recorded.reserve(models.size());
    size_t bytes = 0;
    for (const admission::AccountModel& model : models) {
      recorded.push_back({model.listed, model.by_alias ? model.asked : ""});
      bytes += recorded.back().name.size() + recorded.back().alias.size();
    }
    return is_exhaustive && bytes <= kRowBytesMax ? recorded : std::vector<objects::ObjectModel>();
  }

  std::vector<admission::AccountModel> models;
  bool is_exhaustive = false;  // The object that it creates can run no model but `models`.
  bool from_file = false;      // It creates a batch, and `models` are those of its file.
  model::JobInput input;       // of the requests in its body
  std::optional<BatchFile> file;
};

}  // namespace aurora::exchange
