// base/overloaded.hpp — combines lambdas into one visitor for std::visit.
#pragma once

namespace flurm {

template <class... Cases>
struct Overloaded : Cases... {
  using Cases::operator()...;
};

}  // namespace flurm
