// model/topology.cpp — the stored form.
#include "model/topology.hpp"

namespace flurm::model {

void fields(codec::Archive& ar, Switch& s) {
  ar("name", s.name);
  ar("level", s.level);
  ar("link_speed", s.link_speed);
  ar("nodes", s.nodes);
  ar("switches", s.switches);
}

void fields(codec::Archive& ar, TopologyUnit& u) {
  ar("name", u.name);
  ar("nodes", u.nodes);
}

void fields(codec::Archive& ar, Torus::Point& p) {
  ar("x", p.x);
  ar("y", p.y);
  ar("z", p.z);
}

void fields(codec::Archive& ar, Torus::Placement& p) {
  ar("size", p.size);
  ar("first", p.first);
  ar("step", p.step);
}

void fields(codec::Archive& ar, Torus& t) {
  ar("name", t.name);
  ar("size", t.size);
  ar("nodes", t.nodes);
  ar("placements", t.placements);
}

void fields(codec::Archive& ar, Topology& t) {
  ar("name", t.name);
  ar("kind", t.kind);
  ar("steps_by_name", t.steps_by_name);
  ar("switches", t.switches);
  ar("units", t.units);
  ar("block_nodes", t.block_nodes);
  ar("block_groups", t.block_groups);
  ar("toruses", t.toruses);
}

}  // namespace flurm::model
