// NameSet: a fixed set of names that tells quickly what is not in it. Most names of a body are in none.
// Thread: immutable, built by the compiler. Bounds: 128 names.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace aurora::guard {

template <size_t N>
class NameSet {
 public:
  explicit consteval NameSet(const std::string_view (&names)[N]) {
    static_assert(N <= kPlaces / 2);
    for (const std::string_view name : names) {
      size_t at = PlaceOf(name);
      while (!names_[at].empty()) {
        at = (at + 1) % kPlaces;
      }
      names_[at] = name;
    }
  }

  constexpr bool contains(std::string_view name) const {
    for (size_t at = PlaceOf(name); !names_[at].empty(); at = (at + 1) % kPlaces) {
      if (names_[at] == name) {
        return true;
      }
    }
    return false;
  }

 private:
  static constexpr size_t kPlaces = 256;

  static constexpr size_t PlaceOf(std::string_view name) {
    return name.empty() ? 0
                        : (name.size() * 31 + static_cast<uint8_t>(name.front()) * 7 +
                           static_cast<uint8_t>(name[name.size() / 2]) * 13 + static_cast<uint8_t>(name.back())) %
                              kPlaces;
  }

  std::array<std::string_view, kPlaces> names_;
};

}  // namespace aurora::guard
