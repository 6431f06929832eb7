// SharedFlag: lets a request tell a background thread something about an immutable object, without a lock.
#pragma once

#include <atomic>

namespace aurora::model {

using SharedFlag = std::atomic<bool>;

}  // namespace aurora::model
