// codec/floats.hpp — how Slurm's wire scales numbers with fractions.
#pragma once

namespace flurm::codec {

/// A double or a float travels as this many times its value.
inline constexpr double kFloatUnit = 1'000'000;

}  // namespace flurm::codec
