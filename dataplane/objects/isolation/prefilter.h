// A test that spares most conversations the search for stored objects. Like References it looks at every string,
// wherever it stands, but it decodes and looks up hardly any. Thread: pure. Bounds: linear in the body.
// Always: if it returns false, References::ReadBody would find no forbidden id, no sealed id, no container and no tool
// that runs code. A test and a fuzzer compare the two.
#pragma once

#include <span>
#include <string_view>

#include "dataplane/http/payload/json_scan.h"
#include "dataplane/objects/registry/registry.h"

namespace aurora::objects {

// `json` is no form. `middles` are sorted parts of it in which no string ends; they only save time.
// `denies_unowned`: one of the request's providers rejects ids without an owner.
bool MayNameObjects(const Registry& registry, std::string_view json, std::span<const llm::ByteRange> middles,
                    bool denies_unowned);

}  // namespace aurora::objects
