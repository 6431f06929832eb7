// FreePorts: finds ports for the listeners that `aurora run` adds on its own, so that another program on a default port
// does not stop the start. Thread: one. Errors: none; if probing fails, the process that listens reports the cause.
// Always: a port stays reserved until the object is destroyed, so no two results are equal.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace aurora::launcher {

class FreePorts {
 public:
  FreePorts() = default;
  FreePorts(const FreePorts&) = delete;
  FreePorts& operator=(const FreePorts&) = delete;
  ~FreePorts();

  // Returns `preferred` unless it is in use on `ip`.
  uint16_t Choose(const std::string& ip, uint16_t preferred);

 private:
  std::vector<int> sockets_;
};

}  // namespace aurora::launcher
