// model/federated.cpp — the stored form.
#include "model/federated.hpp"

#include "codec/archive.hpp"

namespace flurm::model {

void fields(codec::Archive& ar, Federated& federated) {
  ar("clusters", federated.clusters);
  ar("local_only", federated.local_only);
  ar("viable", federated.viable);
  ar("active", federated.active);
  ar("holder", federated.holder);
  ar("started", federated.started);
  ar("blocked", federated.blocked);
  ar("requeuing", federated.requeuing);
  ar("run", federated.run);
  ar("issued", federated.issued);
  ar("changed", federated.changed);
  ar("due", federated.due);
  ar("route", federated.route);
  ar("declined", federated.declined);
  ar("deferred", federated.deferred);
  ar("updating", federated.updating);
  ar("backs_off", federated.backs_off);
  ar("cancelled", federated.cancelled);
  ar("last_message", federated.last_message);
  ar("last_revoke", federated.last_revoke);
  ar("watched", federated.watched);
  ar("watchers", federated.watchers);
  ar("singleton_clear", federated.singleton_clear);
  ar("asked", federated.asked);
  ar("awaited", federated.awaited);
  ar("lock_request", federated.lock_request);
  ar("end_reported", federated.end_reported);
  ar("request", codec::bytes(federated.request));
}

}  // namespace flurm::model
