// WriteBacklog: the plain bytes of a large write that have not been encrypted or offered to the kernel yet.
// Thread: one loop. Memory: lent bytes are not copied, and their owner lives until the last of them is taken.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <functional>
#include <string_view>

#include "dataplane/base/memory/pieces.h"
#include "dataplane/base/memory/shared_buffer.h"

namespace aurora::loop {

class WriteBacklog {
 public:
  // Copies the bytes unless they lie in `lent`, which may be null.
  void Add(std::string_view bytes, const memory::SharedBytes* lent) {
    const std::less_equal<> at_most;
    const bool is_lent =
        lent != nullptr && at_most(lent->view.begin(), bytes.begin()) && at_most(bytes.end(), lent->view.end());
    parts_.push_back(is_lent ? memory::SharedBytes{bytes, lent->owner} : memory::ShareOrCopy(bytes, nullptr));
    held_bytes_ += bytes.size();
  }

  // Returns the next bytes, which stay valid until Drop.
  memory::Pieces Front(size_t bytes_max) const {
    constexpr size_t kPartsMax = 16;
    memory::Pieces front;
    for (size_t i = 0; i < std::min(parts_.size(), kPartsMax); ++i) {
      front.Add(parts_[i].view.substr(i == 0 ? dropped_ : 0, bytes_max - front.bytes()));
    }
    return front;
  }

  void Drop(size_t bytes) {
    for (dropped_ += bytes; !parts_.empty() && dropped_ >= parts_.front().view.size(); parts_.pop_front()) {
      dropped_ -= parts_.front().view.size();
      held_bytes_ -= parts_.front().view.size();
    }
  }

  size_t bytes() const { return held_bytes_ - dropped_; }
  size_t held_bytes() const { return held_bytes_; }

 private:
  std::deque<memory::SharedBytes> parts_;
  size_t held_bytes_ = 0;
  size_t dropped_ = 0;  // So much of the first part has been written.
};

}  // namespace aurora::loop
