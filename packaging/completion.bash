# shellcheck shell=bash
# Bash completion for flurm(1). Commands and options are read from --help, so they always match the installed program.

_flurm_commands() {
  "$@" --help 2>/dev/null | sed -nE '/commands:$/I,/^$/ s/^  ([a-z][a-z-]*).*/\1/p'
}

_flurm_options() {
  "$@" --help 2>/dev/null | sed -nE 's/^ {2,10}(-[a-zA-Z], *)?(--[a-z-]+).*/\2/p'
}

_flurm() {
  local command=("$1") current=$2 word candidates
  candidates=$(_flurm_commands "${command[@]}")
  # Only known commands are passed on, so that completing never runs one.
  for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    [[ -n $word && $'\n'$candidates$'\n' == *$'\n'"$word"$'\n'* ]] || continue
    command+=("$word")
    candidates=$(_flurm_commands "${command[@]}")
  done
  [[ $current != -* ]] || candidates=$(_flurm_options "${command[@]}")
  mapfile -t COMPREPLY < <(compgen -W "$candidates" -- "$current")
}

complete -o default -F _flurm flurm
