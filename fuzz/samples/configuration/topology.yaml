#topology.yaml
- topology: main
  cluster_default: true
  block:
    block_sizes: [4, 8]
    blocks: [{block: b1, nodes: "n[1-4]"}, {block: b2, nodes: "n[5-8]"}]
- topology: up
  tree:
    switches: [{switch: top, children: s1}, {switch: s1, nodes: "n[1-4]"}]
- topology: round
  ring:
    rings: [{ring: r, nodes: "n[1-4]"}]
- topology: side
  flat: true
- topology: pods
  torus3d:
    toruses:
      - name: pod
        dims: {x: 4, y: 2, z: 1}
        regions:
          - anchor: {x: 0, y: 0, z: 0}
            dims: {x: 4, y: 2, z: 1}
            nodes: n[1-8]
        placements:
          - dims: {x: 2, y: 2, z: 1}
