// RequestState: what an Exchange knows about the client's request.
// Thread: one loop. Memory: one pooled buffer, returned when the answer begins.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "dataplane/http/headers/endpoints.h"
#include "dataplane/http/payload/json_scan.h"
#include "dataplane/base/memory/buffer_pool.h"
#include "dataplane/base/types/snapshot.h"
#include "dataplane/routing/router/route.h"
#include "dataplane/translate/translator/translation.h"
#include "shared/base/time.h"
#include "shared/http/message.h"

namespace aurora::exchange {

inline constexpr size_t kModelNameMax = 256;

// How the body is compressed.
enum class Packing : uint8_t { kNone, kGzip, kZstd };

// The files that a request names by address.
struct RequestFiles {
  dialect::Files list;
  [[gnu::noinline]] ~RequestFiles() {}  // else it would make the end of every request longer
};

struct RequestState {
  std::shared_ptr<const model::Snapshot> snapshot;  // the snapshot that was current when the request began
  const model::KeySecret* secret = nullptr;         // points into `snapshot`
  const heads::EndpointInfo* endpoint = nullptr;
  // [target][forwarded header lines][body][asked model]. The target is a query, or a path with its query, or what
  // followed ".../models/" in a path that names the model.
  memory::BodyBuffer keep;
  Instant started;
  Instant body_limit;  // the whole body must have arrived by then, even if it keeps arriving slowly
  uint32_t target_size = 0;
  uint32_t path_model_size = 0;  // the target begins with the model's name of this size
  uint32_t lines_size = 0;
  uint32_t body_size = 0;
  uint32_t asked_size = 0;
  llm::ByteRange model_at;  // position in the body
  llm::ByteRange usage_at;
  uint32_t named_provider = routing::kNoModel;  // index in the catalog, by x-aurora-provider
  uint32_t swallowed = 0;  // body bytes dropped after an early answer
  llm::UsageEdit usage_edit = llm::UsageEdit::kNone;
  model::Dialect dialect = model::Dialect::kOpenAi;
  http::Method method = http::Method::kPost;
  bool old_client = false;  // HTTP/1.0: does not know chunked framing
  bool close = false;       // the connection is closed after this answer
  bool ended = false;       // RequestEnd was called
  bool awaits_continue = false;
  Packing packing = Packing::kNone;
  bool empty_object = false;
  bool stream = false;
  bool release_next = false;  // the driver is writing `keep`, which is too large to be kept for a retry
  bool model_fits = true;     // the body contains asked(); false: the path named it
  bool multipart = false;     // the body is a form; its fields are no JSON
  std::unique_ptr<RequestFiles> files;  // null: the request was not translated
  bool names_version = false;  // the anthropic-version header was sent, so the caller speaks that dialect

  void ReleaseKeep() {
    keep.Release();
    files.reset();
    target_size = lines_size = body_size = asked_size = 0;
  }
  std::string_view target() const { return keep.view().substr(0, target_size); }
  // The model that the path names; "": the body names it.
  std::string_view path_model() const { return target().substr(0, path_model_size); }
  std::string_view lines() const { return keep.view().substr(target_size, lines_size); }
  size_t body_begin() const { return size_t{target_size} + lines_size; }
  std::string_view body() const { return keep.view().substr(body_begin(), body_size); }
  std::string_view asked() const { return keep.view().substr(body_begin() + body_size, asked_size); }
};

}  // namespace aurora::exchange
