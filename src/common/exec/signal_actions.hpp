// exec/signal_actions.hpp — gives a child the default action for every signal.
#pragma once
#include <bitset>
#include <csignal>

namespace flurm::exec {

using Signals = std::bitset<NSIG>;  ///< by their numbers

/// Of this process, now.
Signals caught_or_ignored_signals();

/// Resets the signals in `changed`, and unblocks all. Makes only system calls.
void set_default_signals(const Signals& changed = Signals().set());

}  // namespace flurm::exec
