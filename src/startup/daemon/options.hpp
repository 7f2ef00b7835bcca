// daemon/options.hpp — a daemon's command line, written once: one table says what is taken, what it does, and what
// --help prints.
//
// Sites keep the start commands that they gave Slurm's daemons, so each option of slurmctld, slurmd and slurmdbd (22.05
// to 26.05) has a row. One that means nothing here says so in one line when it is given, and the daemon goes on.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace flurm::daemon {

struct Option {
  enum class Value : unsigned char {
    none,
    needed,    ///< the next word, or what stands behind the letter
    attached,  ///< what stands behind the letter, if anything does
    file,      ///< the next word, if that is no option, or a path behind the letter; else the option is one without
  };

  char letter = 0;   ///< 0: it has only a name
  std::string name;  ///< --name; empty: it has only a letter
  Value takes = Value::none;
  std::string value;  ///< what --help calls the value
  std::string help;   ///< a line, or several
  /// Called with the value, or nothing. Empty: the option means nothing here, and `help` says why.
  std::function<void(const std::string& value)> act;
};

struct CommandLine {
  std::string program;          ///< as it calls itself
  std::string version;          ///< all that -V prints: scripts compare it with Slurm's versions
  std::string build;            ///< --version appends it
  std::string usage;            ///< what comes before the options, and
  std::string more;             ///< behind them
  std::vector<Option> options;  ///< -h, --help, -V and --version come by themselves
};

/// What --help prints.
std::string help(const CommandLine& line);

/// Acts on each option in turn. Returns the status with which the program has to end now, if it has to: 0 after --help
/// and
/// --version, 1 after something that it does not know.
std::optional<int> parse(const CommandLine& line, int argc, char** argv);

/// What all daemons are told in the same way.
struct Manner {
  bool foreground = false;      ///< -D, --systemd: does not detach
  bool to_stderr = false;       ///< -D: the log goes to standard error as well
  bool changes_folder = false;  ///< -s: works in the folder of its log
  int verbose = 0;              ///< -v, each one level more
  int nice = 0;                 ///< -n
  std::string log_file;         ///< -L; absolute; empty: as configured

  /// What gives a successor in this process the same manner; it has our folder and our nice value already.
  std::vector<std::string> arguments() const;
};

/// The rows of the table that set `manner`: -D, -L, -n, -s, -v, --systemd.
std::vector<Option> options_of(Manner& manner);

/// $SLURM_CONF, or else $FLURM_CONFIG_FILE; empty if neither is set.
std::string slurm_conf_from_environment();

}  // namespace flurm::daemon
