#include "dataplane/filter/step_list.h"

namespace aurora::steps {

void StepList::Drop(size_t n) {
  while (count_ > n) {
    steps_[--count_]->LetGo();
  }
  sees_ = 0;
  for (size_t i = 0; i < count_; ++i) {
    sees_ |= steps_[i]->sees();
  }
}

void Edits::Replace(llm::ByteRange at, std::string_view text) {
  AURORA_CHECK(count_ < kMax);
  size_t i = count_++;
  for (; i > 0 && edits_[i - 1].at.begin > at.begin; --i) {
    edits_[i] = edits_[i - 1];
  }
  edits_[i] = {at, text};
}

}  // namespace aurora::steps
