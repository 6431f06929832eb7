// What a new price does not say: the flags of `pricing set` name only a part of it.
#include <ctime>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "shared/base/status.h"
#include "shared/catalog/catalog.h"
#include "shared/policyfile/form.h"
#include "shared/protojson/protojson.h"
#include "shared/schema/kinds.h"
#include "tools/aurora-ctl/apply.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/times.h"

namespace aurora::ctl {
namespace {

// "MODEL@TIME" without its time, and the time. Versions of models have no dashes behind their '@'.
std::pair<std::string, std::string> SplitTime(const std::string& name) {
  const size_t at = name.rfind('@');
  const bool dated = at != std::string::npos && name.find('-', at) == at + 5;  // "@2026-…"
  return dated ? std::pair{name.substr(0, at), name.substr(at + 1)} : std::pair{name, std::string()};
}

// The price of the wanted kind in the model catalog. Nothing: it knows none.
absl::StatusOr<std::optional<double>> InCatalog(const v1::GetCatalogModelResponse& catalog,
                                                double (v1::PricingSpec::*part)() const, std::string_view flag) {
  std::optional<double> found;
  for (const v1::CatalogMatch& match : catalog.matches()) {
    const v1::PricingSpec* const listed = catalog::PriceAt(match.model(), std::time(nullptr));
    if (listed == nullptr) {
      continue;
    }
    const double price = (listed->*part)();
    if (found.has_value() && *found != price) {
      return InvalidArgument(std::string(flag) + ": is needed, because the model has several prices in the catalog");
    }
    found = price;
  }
  return found;
}

}  // namespace

absl::Status RestOfPrice(Session& session, const std::string& name, bool input, bool output,
                         nlohmann::ordered_json& spec) {
  const std::pair<std::string, std::string> parts = SplitTime(name);
  const std::string& selector = parts.first;
  const std::string& time = parts.second;
  google::protobuf::Timestamp from;
  AURORA_RETURN_IF_ERROR(SetTime("NAME", time.empty() ? "0s" : time, "effective_from", &from));
  const std::string until = protojson::FormatTime(from.seconds(), 0);
  std::string latest;
  absl::Status mistake;
  const grpc::Status listed =
      EachEntity(session, std::string(schema::kPricing), [&](const nlohmann::ordered_json& price) {
        const std::string since = price.value("effective_from", "");
        if (price.value("selector", "") != selector || since > until || since < latest) {
          return;
        }
        latest = since;
        auto stored = policyfile::DocumentOf(std::string(schema::kPricing), price);
        mistake = stored.status();
        spec = stored.ok() && stored->has_value() ? (*stored)->spec : nlohmann::ordered_json::object();
      });
  if (spec.contains("multiplier") && !spec.contains("input_per_mtok") && !spec.contains("output_per_mtok")) {
    spec = nlohmann::ordered_json::object();  // The rates of the new price take the place of that multiplier.
    latest.clear();
  }
  if (!listed.ok() || !latest.empty()) {
    return mistake;  // without the list the write fails as well, and says why
  }
  v1::GetCatalogModelRequest request;
  request.set_name(selector);
  v1::GetCatalogModelResponse catalog;
  if (!session.Call(request, &catalog).ok()) {
    return absl::OkStatus();
  }
  if (input) {
    AURORA_ASSIGN_OR_RETURN(const auto price, InCatalog(catalog, &v1::PricingSpec::input_per_mtok, "--input"));
    if (price.has_value()) {
      spec["input_per_mtok"] = *price;
    }
  }
  if (output) {
    AURORA_ASSIGN_OR_RETURN(const auto price, InCatalog(catalog, &v1::PricingSpec::output_per_mtok, "--output"));
    if (price.has_value()) {
      spec["output_per_mtok"] = *price;
    }
  }
  return absl::OkStatus();
}

}  // namespace aurora::ctl
