#resources.yaml
- resource: power
  mode: MODE_3
  variables:
    - {name: full_node, value: 100}
  layers:
    - nodes: ["n[1-4]"]
      count: 350
      base:
        - {name: cooling, value: 50}
    - {nodes: ["n[1-2]"], count: 100}
    - {nodes: ["n[3-4]"], count: -1}
