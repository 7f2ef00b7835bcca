// flurmdev — calls the drivers of GPUs, CPUs and the BMC for flurmnd, which thus survives their hangs and crashes.
#include "devices/tasks.hpp"

int main() { return flurm::devices::serve_request(); }
