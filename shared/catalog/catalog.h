// Catalog: the model catalog that comes with the programs, and where the facts of a model are looked for.
// Source: shared/catalog/models.jsonl, which tools/catalog writes (docs/reference/pricing.md). A stored Catalog of the
// same name adds to a list. Thread: any; the text is part of the binary. Memory: a list is parsed when it is asked
// for, and belongs to the caller. Errors: NotFound for a service that the catalog does not have.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "aurora/v1/policy.pb.h"

namespace aurora::catalog {

// The services in the catalog, sorted.
const std::vector<std::string_view>& Services();

absl::StatusOr<v1::CatalogSpec> BuiltIn(std::string_view service);
// One model of such a list, without reading the others.
std::optional<v1::CatalogModel> BuiltInModel(std::string_view service, std::string_view id);

// Adds the built-in models of the service that `stored` lacks, and the fields that its models omit.
void AddBuiltIn(std::string_view service, v1::CatalogSpec& stored);
// The same for one model.
void AddOmittedFields(const v1::CatalogModel& built_in, v1::CatalogModel& stored);

// The price that applies at this time. Null: there is none.
const v1::PricingSpec* PriceAt(const v1::CatalogModel& model, int64_t unix_s);

// The day on which a list was converted from the public price list, in Unix seconds; 0: its `source` does not say.
int64_t DateOfSource(std::string_view source);
std::string_view SourceOfBuiltIn();
inline constexpr int64_t kFreshDays = 60;  // after which the status asks for an import

struct Place {
  std::string service;
  std::string model;
};

// Where a model is looked for: under the provider's name, under its type, and then as a model of its maker, because
// many services sell the models of others under the same names. Then the same for its base model, if the name is an
// ARN or that of a tuned, regional or dated model.
std::vector<Place> PlacesOf(std::string_view provider, std::string_view type, std::string_view model);

}  // namespace aurora::catalog
