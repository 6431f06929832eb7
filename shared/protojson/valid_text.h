// MakeTextValid: puts "?" for each byte of a message's strings that is not UTF-8. Thread: stateless.
// Answers hold what clients and providers sent, and texts that were cut inside a character. The receiver of a protocol
// buffer refuses the whole message for one such byte.
#pragma once

#include <google/protobuf/message.h>

namespace aurora::protojson {

void MakeTextValid(google::protobuf::Message& message);

}  // namespace aurora::protojson
