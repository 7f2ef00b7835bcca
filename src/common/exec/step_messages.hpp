// exec/step_messages.hpp — all that the node daemon and a step's supervisor tell each other over a unix socket.
//
// The supervisor gets StepLaunch as the first frame on its standard input, a socket; later connections come in on the
// socket file of the step. On every connection the supervisor first sends StepState, answers each request with
// StepReply in order, and says StepEnded when the step is over. It then waits for StepRelease, which means that the
// controller knows; so an end is never lost, whoever restarts meanwhile. StepState comes again whenever tasks started
// or ended; what of it srun was told the daemon says with StepTold. The state file has the same news, in case
// supervisor and daemon are killed together.
#pragma once
#include "exec/step_helpers.hpp"
#include "exec/step_launch.hpp"
#include "exec/step_protocol.hpp"
#include "exec/step_requests.hpp"
#include "exec/step_state.hpp"
