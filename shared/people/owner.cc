#include "shared/people/owner.h"

#include "aurora/v1/policy.pb.h"
#include "shared/signin/person.h"

namespace aurora::people {

bool NamesPeople(const v1::AuthKeySpec& key) {
  return key.person_from_body() || !key.person_header().empty();
}

Owner OwnerOf(const v1::AuthKeySpec& key) {
  const std::string& path = key.user_path();
  if (NamesPeople(key) || (key.owner().empty() && !IsAddress(path))) {
    return {};
  }

  const std::string last = signin::SegmentOfPath(path);
  const std::string name = signin::PersonSegment(key.owner());
  if (name.empty()) {
    return IsAddress(last) ? Owner{last, path} : Owner();
  }
  return {name, name == last ? path : signin::PersonPath(path, name)};
}

}  // namespace aurora::people
