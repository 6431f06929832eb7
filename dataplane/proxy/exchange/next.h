// Next: what a stage returns. It names the point that the request has reached, and Pipeline::Follow
// (dataplane/proxy/exchange/exchange.cc) chooses the stage that continues from there.
// Thread: a value. Lifetime: what it refers to is valid until the present event has been handled.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>

#include "dataplane/http/headers/endpoints.h"
#include "dataplane/proxy/exchange/ending.h"
#include "shared/base/time.h"
#include "shared/http/message.h"

namespace aurora::exchange {

class [[nodiscard]] Next {
 public:
  enum Point : uint8_t {
    kWait,  // Nothing happens until the next event.

    kHeadChecked,    // The request has passed the checks that need no body. It has a ClientHead.
    kBodyExpected,   // It is known how the body is received. It has a ClientHead.
    kBodyChanged,    // The body has another size, and has not been scanned yet.
    kBodyReceived,   // The body is complete and decompressed.
    kBodyPlain,      // The body is in the form that the rules read.
    kScannable,      // The loop can scan the body, or a job has done so.
    kRouted,         // The request has its targets.
    kBodyReplaced,   // A body that was admitted has been replaced.
    kRescannable,    // The same as kScannable, for that body.
    kAdmitted,       // The key may send the present body to each target.
    kCacheable,      // The filters have let the request pass, and the cache may have its response.
    kAttemptDue,     // An attempt may begin.
    kCacheHit,       // The limits allow the request, and the cache has its response.
    kOtherWorkflow,  // The chosen target has another workflow than the one that has run.
    kQuotaFull,      // The chosen target has no room.
    kTranslatable,   // The attempt may need a translation.
    kSendable,       // The attempt has its final body.
    kSplit,          // The attempt takes several calls.
    kRedial,         // The attempt continues on another connection.
    kHeadWritten,    // The provider has the headers of a body that is streamed.
    kResumedAtHead,  // A parked attempt has won the race with its headers. It has a Response.
    kResumedAtBody,  // A parked attempt has won the race with its first content.
    kCallsJoined,    // The calls of a split attempt have ended. It has a Response.
    kRetry,          // Another attempt follows. It has a Delay.
    kLeaving,        // Another node serves the request.
    kEnded,          // The attempt or the request cannot go on. It has an Ending.
  };

  struct ClientHead {
    const http::Head* head;
    const heads::Match* match;
  };
  struct Response {
    const http::Head* head;
    std::string_view body;
  };
  using Delay = std::optional<Duration>;  // Empty: at once.

  // NOLINTBEGIN(google-explicit-constructor): a stage returns any of these.
  Next(Point point) : point_(point) {}
  Next(const Ending& ending) : point_(kEnded), detail_(ending) {}
  Next(EndReason reason) : Next(Ending(reason)) {}
  Next(const admission::Rejection& rejection) : Next(Ending(rejection)) {}
  // NOLINTEND(google-explicit-constructor)
  Next(Point point, ClientHead request) : point_(point), detail_(request) {}
  Next(Point point, Response response) : point_(point), detail_(response) {}
  Next(Point point, Delay delay) : point_(point), detail_(delay) {}

  // Returns the rejection if there is one, and otherwise `point`.
  static Next Unless(const admission::Rejected& rejected, Point point) {
    return rejected.has_value() ? Next(*rejected) : Next(point);
  }

  Point point() const { return point_; }
  bool waits() const { return point_ == kWait; }
  const ClientHead& request() const { return std::get<ClientHead>(detail_); }
  const Response& response() const { return std::get<Response>(detail_); }
  Delay delay() const { return std::get<Delay>(detail_); }
  const Ending& ending() const { return std::get<Ending>(detail_); }

 private:
  Point point_;
  std::variant<std::monostate, ClientHead, Response, Delay, Ending> detail_;
};

}  // namespace aurora::exchange
