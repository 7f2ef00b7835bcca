#namespace.yaml
defaults:
  base_path: "/a"
node_confs:
  - nodes: [n1]
    options: {shared: true}
