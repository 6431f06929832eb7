// CacheLookup: the part of the response cache in one request (dataplane/cache/use.h). It finds a response that takes
// the place of the provider's. CacheFill: the copy of what the client gets of one attempt.
// Source: docs/guides/caching.md.
// Thread: one loop. Pure. Always: what is stored is the complete and approved response of one attempt.
#pragma once

#include <memory>

#include "dataplane/cache/use.h"
#include "dataplane/proxy/exchange/ending.h"
#include "dataplane/proxy/exchange/response/client_response.h"
#include "dataplane/translate/translator/translation.h"

namespace aurora::exchange {

// Run may be called on any thread. The request lies in steps::Job::input.
class FingerprintJob final : public steps::Job {
 public:
  FingerprintJob(const cache::Question& question, cache::Readers readers) : fingerprinter_(question, readers) {}

  void Run() override {
    crypto::Sha256 sha256;
    fingerprint_ = fingerprinter_.Finish(sha256);
  }
  uint64_t work_bytes() const override { return fingerprinter_.work_bytes(); }

  const cache::Fingerprint& fingerprint() const { return fingerprint_; }

 private:
  const cache::Fingerprinter fingerprinter_;
  cache::Fingerprint fingerprint_;
};

class CacheFill {
 public:
  CacheFill(cache::Use& use, const http::Head& head) : use_(use), announced_(head.content_length) {
    answer_.type = head.Value(http::HeaderId::kContentType);
  }
  void Add(Approved bytes);
  // The request is settled. `translation` is null if it was relayed.
  void Store(const Context& context, const routes::RouteInfo& route, const model::UsageRecord& record,
             const translation::Translation* translation, bool events);

 private:
  cache::Use& use_;
  const uint64_t announced_;  // the size of the provider's body; 0: not known
  cache::Answer answer_;
  bool too_long_ = false;
};

class CacheLookup {
 public:
  // Requires Context::cache. Rejects a request that accepts only a cached response, if there is none.
  admission::Rejected Find(const Context& context, const cache::Fingerprint& request, ClientResponse& client,
                           model::UsageRecord& record);
  bool hit() const { return use_ != nullptr && use_->found() != nullptr; }
  // Requires hit().
  Ending Respond(ClientResponse& client, Outbox& out) const;
  // The target that the key names will not be asked.
  void SkipFill() {
    if (use_ != nullptr) {
      use_->KeepNothing();
    }
  }
  // For a response of the target that the key names. Null: it will not be stored.
  std::unique_ptr<CacheFill> Fill(const http::Head& head) const {
    return use_ != nullptr && use_->keeps() && head.status == 200 ? std::make_unique<CacheFill>(*use_, head) : nullptr;
  }

 private:
  std::unique_ptr<cache::Use> use_;  // null: the cache has no part in this request
};

}  // namespace aurora::exchange
