// Gives the static arrays of each generated file a name of their own, so that the files compile as one unit.
// CMake defines AURORA_FILE before each of them. Thread: none.
#pragma once

#include <google/protobuf/generated_message_reflection.h>  // it has a member `schemas`, which keeps its name

#define AURORA_PASTE(name, file) name##file
#define AURORA_OF_FILE(name, file) AURORA_PASTE(name, file)
#define schemas AURORA_OF_FILE(schemas_, AURORA_FILE)
#define file_default_instances AURORA_OF_FILE(file_default_instances_, AURORA_FILE)
