// tests/harness/programs/planted_fault.cpp — commits the fault that the named sanitizer detects; see
// test_sanitizer_reports.py.
#include <climits>
#include <string_view>
#include <thread>
#include <vector>

int main(int argc, char** argv) {
  const std::string_view sanitizer = argc == 2 ? argv[1] : "";
  if (sanitizer == "address") {
    const std::vector<int> one(1);
    const volatile int* const elements = one.data();
    return elements[argc];
  }
  volatile int value = INT_MAX;
  if (sanitizer == "undefined") return value + argc;
  const std::jthread other([&value] { value = 0; });
  while (value != 0) std::this_thread::yield();
}
