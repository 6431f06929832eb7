#include "dataplane/translate/ir/block_queue.h"

namespace aurora::dialect {

void BlockQueue::Hold(const Event& event) {
  Waiting& block = waiting_[event.index];
  switch (event.kind) {
    case Event::Kind::kOpen:
      block.open = event;
      block.id = event.id;
      block.name = event.name;
      block.space = event.space;
      return;
    case Event::Kind::kDelta:
      block.text += event.text;
      return;
    case Event::Kind::kClose:
      block.close = event;
      block.closed = true;
      block.signature = event.signature;
  }
}

void BlockQueue::Push(const Event& event, Write write) {
  if (event.index != current_) {
    Hold(event);
    return;
  }
  write(event);
  for (bool closed = event.kind == Event::Kind::kClose; closed;) {
    auto next = waiting_.extract(++current_);
    if (next.empty()) {
      return;
    }
    Waiting& block = next.mapped();
    block.open.id = block.id;
    block.open.name = block.name;
    block.open.space = block.space;
    write(block.open);
    if (!block.text.empty()) {
      Event delta = block.open;
      delta.kind = Event::Kind::kDelta;
      delta.text = block.text;
      write(delta);
    }
    closed = block.closed;
    if (closed) {
      block.close.signature = block.signature;
      write(block.close);
    }
  }
}

}  // namespace aurora::dialect
