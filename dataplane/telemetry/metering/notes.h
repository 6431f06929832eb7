// Notes: what the data plane stores in traffic.db for the control plane to read, besides usage. Thread: values.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "dataplane/base/types/kept_text.h"
#include "shared/schema/traffic_db.h"

namespace aurora::metering {

// A list of models that cannot be read.
struct ListError {
  std::string provider;
  std::string error;  // address and reason, without credentials
};

// A model for which the provider's own list has a date of retirement.
struct ListedRetirement {
  std::string model;
  int64_t retires_s = 0;  // Unix time
  std::string successor;
};

struct ProviderList {
  std::vector<std::string> models;
  std::vector<ListedRetirement> retirements;
};

using ProviderModel = std::pair<std::string, std::string>;

// The entry of Notes::unpriced for a provider that is free until an administrator sets self_hosted.
inline ProviderModel UndecidedProvider(const std::string& name) {
  return {name, std::string(schema::kUndecidedProvider)};
}

struct DataPlaneEvent {
  int64_t at_us = 0;     // Unix time
  std::string severity;  // info, warning or critical
  std::string type;
  std::string text;
};

// What waits to be written.
struct Notes {
  std::map<std::string, ProviderList> lists;           // by provider
  std::optional<std::vector<ListError>> errors;        // of all providers
  std::optional<std::vector<ProviderModel>> unpriced;  // all that keys with a budget use
  std::deque<DataPlaneEvent> events;
  std::deque<model::KeptText> texts;
  bool empty() const {
    return lists.empty() && !errors.has_value() && !unpriced.has_value() && events.empty() && texts.empty();
  }

  // Takes back older notes that could not be written. Where a newer list exists, that one stays.
  void PutBack(Notes older) {
    lists.merge(older.lists);
    if (!errors.has_value()) {
      errors = std::move(older.errors);
    }
    if (!unpriced.has_value()) {
      unpriced = std::move(older.unpriced);
    }
    events.insert(events.begin(), older.events.begin(), older.events.end());
    texts.insert(texts.begin(), older.texts.begin(), older.texts.end());
  }
};

}  // namespace aurora::metering
