// static_probe.cpp — uses {fmt} as flurmstepd does; see static_stepd.cmake.
#include <fmt/format.h>

int main(int count, char**) { return fmt::format("{} {:.1f} {}", count, count / 4.0, "x") == "2 0.5 x" ? 0 : 1; }
