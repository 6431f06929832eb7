// The names of Bedrock's inference profiles: an area, then a foundation model. Thread: stateless.
#pragma once

#include <initializer_list>
#include <string_view>

namespace aurora::provider {

// "us.amazon.nova-pro-v1:0" gives "amazon.nova-pro-v1:0". A name without an area is returned as it is.
constexpr std::string_view WithoutArea(std::string_view model) {
  for (const std::string_view area : {"apac.", "au.", "ca.", "eu.", "global.", "in.", "jp.", "us.", "us-gov."}) {
    if (model.starts_with(area)) {
      return model.substr(area.size());
    }
  }
  return model;
}

}  // namespace aurora::provider
