// io/detach.hpp — what a program does that becomes a daemon.
#pragma once
#include "base/result.hpp"

namespace flurm::io {

/// Goes on in a child that has no terminal and leads a session. The parent stays until the child calls settle(), a minute
/// at most, and ends with status 0; where the child ends before that, with its status. So whoever gave the start command
/// sees what went wrong. Before there is a loop or a thread; the second time nothing happens. Errors: io (cannot fork).
Result<void> detach();

/// From now on a start has done what can be done: the parent ends, and standard input and outputs lead nowhere. Nothing
/// happens in a program that did not detach, and the second time.
void settle();
/// Somebody who gave the start command still reads standard error, and will not after settle().
bool is_unsettled();

}  // namespace flurm::io
