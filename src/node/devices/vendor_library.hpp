// devices/vendor_library.hpp — a vendor's library, loaded at run time so that one build serves every node.
#pragma once
#include <dlfcn.h>

#include <initializer_list>
#include <string>

#include "base/result.hpp"

namespace flurm::devices {

/// It stays loaded. Its functions return 0 for success.
class VendorLibrary {
 public:
  static constexpr int kNoFunction = -1;

  /// The first of these that can be loaded. Errors: io.
  Result<void> load(std::initializer_list<const char*> names) {
    std::string error;
    for (const char* name : names) {
      handle_ = dlopen(name, RTLD_NOW | RTLD_LOCAL);
      if (handle_ != nullptr) return {};
      if (error.empty()) error = dlerror();
    }
    return fail(Errc::io, "{}", error);
  }

  template <class Function>
  Function* find(const char* name) const {
    return handle_ != nullptr ? reinterpret_cast<Function*>(dlsym(handle_, name)) : nullptr;
  }

  /// The arguments must have exactly the types of the function's parameters.
  template <class... Arguments>
  int call(const char* name, Arguments... arguments) const {
    auto* function = find<int(Arguments...)>(name);
    return function != nullptr ? function(arguments...) : kNoFunction;
  }

  template <class... Arguments>
  bool succeeds(const char* name, Arguments... arguments) const {
    return call(name, arguments...) == 0;
  }

 private:
  void* handle_ = nullptr;
};

}  // namespace flurm::devices
