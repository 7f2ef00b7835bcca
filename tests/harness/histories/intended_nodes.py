"""The intended differences of nodes; see intended.py."""

import re

from harness.histories.intended_entry import Intended, Past


def only_while_out_of_service(past: Past, field: str, value: str) -> str | None:
    _, node, key = field.split("/")
    state = past.now[f"node/{node}/State"]
    if "POWER" not in state or re.search(r"^DOWN|DRAIN|FAIL|REBOOT", state):
        return value
    return {"Reason": None, "reason_changed_at": "0"}.get(key, "")


def set_by_root(past: Past, field: str, value: str) -> str:
    return value.replace("POWER_DOWN_ASAP [4294967294@", "POWER_DOWN_ASAP [root@")


NODES = (
    Intended("clears a node's reason when a power-down ends its drain", "shows it until the node is powered up",
             "node/[^/]*/Reason|json-nodes/[^/]*/reason(_changed_at|_set_by_user)?", only_while_out_of_service),
    Intended("shows who requested `POWER_DOWN_ASAP`", "shows an invalid UID", "node/[^/]*/Reason", set_by_root),
)
