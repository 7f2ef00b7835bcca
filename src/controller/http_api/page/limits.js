// A user's limits, the QOS and the licenses, with their current use.
import {cluster, polled} from './cluster.js';
import {count, el, field, fill, memory, meter, note, searchBox, section, span, table} from './dom.js';

const share = (used, all) => used != null && meter(used, all, used >= all ? 'bad' : 'cpus', `${used} of ${all}`);

function limitCells({name, resource, limit, used}) {
  const shown = resource === 'minutes' ? minutes => span(60 * minutes) : resource === 'mem' && !name.includes('Mins') ? memory : count;
  return [name.includes('TRES') ? `${name} ${resource}` : name, shown(limit), used != null && [shown(used), share(used, limit)]];
}

const ofUser = ({user, enforced, limits}) => section(`Limits of ${user}`,
  limits.length ? [table(['Set on', 'Limit', 'Value', 'In use'], limits.map(each => [each.owner, ...limitCells(each)])),
    note(enforced ? 'Where a QOS and an association set the same limit, that of the QOS applies.' : 'Limits are not enforced (AccountingStorageEnforce).')]
    : note('No QOS or association limits apply.'));

const ofQos = all => section('QOS', all.length ? table(['QOS', 'Priority', 'Usage factor', 'Limit', 'Value', 'In use'], all.flatMap(qos =>
  (qos.limits.length ? qos.limits.map(limitCells) : [['none', '', '']]).map((cells, i) =>
    [...i ? ['', '', ''] : [qos.name, qos.priority, qos.usage_factor], ...cells]))) : note('QOS need accounting.'));

const ofLicenses = all => all.length > 0 && section('Licenses', table(['License', 'Reserved', 'Use'],
  all.map(({name, total, used, reserved}) => [name, count(reserved), [`${count(used)} of ${count(total)}`, share(used, total)]])));

export function limits(main, parameters) {
  const user = field(searchBox('Another user'), parameters, 'user', update), body = el('div', {class: 'stack wrapped'});
  const own = polled(() => `api/limits?${new URLSearchParams({user: user.value.trim()})}`, 10, update);
  const qos = polled('api/qos', 10, update), licenses = polled('api/licenses', 10, update);
  main.append(el('div', {class: 'tools'}, cluster.about.operator && user), body);

  function update() {
    const part = ({value, error}, draw) => value ? draw(value) : note(error ?? 'Loading…');
    fill(body, cluster.about.user ? part(own(user.value), ofUser) : note('Sign in to see your own limits.'), part(qos(), ofQos), part(licenses(), ofLicenses));
  }
  return update;
}
