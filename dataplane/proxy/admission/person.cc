// For whom a request is made. Source: docs/reference/limits.md#people.
#include "dataplane/base/types/person.h"

#include <functional>
#include <utility>

#include "dataplane/base/memory/arena.h"
#include "dataplane/proxy/admission/admission.h"

namespace aurora::admission {

Rejected Admission::IdentifyPerson(const Caller& caller, std::string_view in_header, model::UsageRecord& record) {
  if (caller.by_claim) {
    person_ = Person::kUnclaimed;
    SetPerson(caller.user, record);
    is_personal_ = person_ == Person::kNamed;
    return CheckPerson(*snapshot_, sign_in_, key().user_path);
  }
  // The tokens that map to a key are other people's, whoever owns it.
  if (key().owner_hash != 0 && caller.token == nullptr) {
    sign_in_ = signin::Session::WithoutSignIn(key().owner_hash);
    SetPerson(key().owner, record);
    is_personal_ = person_ == Person::kNamed || key().owner.empty();
    return CheckPerson(*snapshot_, sign_in_, key().user_path);
  }
  if (Rejected rejected = NamePerson(in_header, record)) {
    return rejected;
  }
  if (person_ == Person::kNone && key().person_from_body) {
    person_ = Person::kPending;
  }
  return std::nullopt;
}

Rejected Admission::IdentifyPerson(const Caller& caller, std::span<const http::Header> headers,
                                   model::UsageRecord& record) {
  const std::string& name = key().person_header;
  const http::Header* named = nullptr;
  for (const http::Header& header : headers) {
    // Of two, one may be the end user's own, which an application has passed on.
    if (http::EqualsIgnoreCase(header.name, name) && std::exchange(named, &header) != nullptr) {
      return ClientError(400, "invalid_person",
                         environment_.arena->Join({"The header ", name, " must occur at most once."}));
    }
  }
  return IdentifyPerson(caller, named == nullptr ? "" : named->value, record);
}

void Admission::ResumePerson(std::string_view path, model::UsageRecord& record) {
  if (!path.empty()) {
    SetPerson(path.substr(path.rfind('/') + 1), record);
  }

  // The path does not show who has named the person. An application can do so only with a key that allows it.
  const bool names_people = key().person_from_body || !key().person_header.empty();
  const bool has_signed_in = sign_in_.id != 0;
  const bool key_has_persons_path = key().owner_hash != 0 && key().owner.empty();
  is_personal_ = person_ == Person::kNamed ? !names_people || has_signed_in : key_has_persons_path;
}

Rejected Admission::NamePerson(std::string_view name, model::UsageRecord& record) {
  person_ = Person::kNone;
  if (name.size() > model::kPersonNameBytesMax) {
    return ClientError(400, "invalid_person", "The name of the person is longer than 16384 bytes.");
  }
  const std::string segment = model::PersonSegment(name);
  if (segment.empty()) {
    return std::nullopt;
  }
  sign_in_ = signin::Session::WithoutSignIn(signin::StableHash(segment));
  SetPerson(segment, record);
  // A block may have arrived while the body was being read.
  return CheckPerson(environment_.snapshot == nullptr ? *snapshot_ : *environment_.snapshot, sign_in_, key().user_path);
}

Rejected Admission::NameEndUsers(std::span<const std::string> names, model::UsageRecord& record) {
  Rejected rejected = NamePerson(names.empty() ? std::string_view() : names.front(), record);
  for (size_t i = 1; i < names.size() && !rejected; ++i) {
    const auto other = signin::Session::WithoutSignIn(signin::StableHash(model::PersonSegment(names[i])));
    rejected =
        CheckPerson(environment_.snapshot == nullptr ? *snapshot_ : *environment_.snapshot, other, key().user_path);
  }
  return rejected;
}

void Admission::SetPerson(std::string_view segment, model::UsageRecord& record) {
  if (const std::string path = model::PersonPath(key().user_path, segment); !path.empty()) {
    record.user_path = path;
    record.names_person = true;
    person_ = Person::kNamed;
    const size_t hash = std::hash<std::string_view>()(segment) + ShareOf(key_hash());
    person_share_ = static_cast<uint16_t>(1 + hash % UINT16_MAX);
  }
}

}  // namespace aurora::admission
