#include "dataplane/limits/driver/hint_codec.h"

#include "aurora/v1/limits.pb.h"

namespace aurora::limits {

std::string EncodeHint(const health::Hint& hint) {
  v1::LimitsFrame out;
  out.set_kind(v1::LimitsFrame::PROVIDER);
  out.set_provider(hint.provider);
  out.set_model(hint.model);
  out.set_failing(hint.failing);
  return out.SerializeAsString();
}

std::optional<health::Hint> DecodeHint(std::string_view bytes) {
  v1::LimitsFrame in;
  if (!in.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) || in.kind() != v1::LimitsFrame::PROVIDER ||
      in.provider().empty()) {
    return std::nullopt;
  }
  return health::Hint{in.provider(), in.model(), in.failing()};
}

std::string WrapReport(std::string report) {
  v1::LimitsFrame out;
  out.set_kind(v1::LimitsFrame::PROVIDER);
  out.set_capacity(std::move(report));
  return out.SerializeAsString();
}

std::optional<std::string> UnwrapReport(std::string_view bytes) {
  v1::LimitsFrame in;
  const bool is_report = in.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) && !in.capacity().empty();
  return is_report ? std::optional(in.capacity()) : std::nullopt;
}

}  // namespace aurora::limits
