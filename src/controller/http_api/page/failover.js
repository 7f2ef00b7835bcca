// Moves the page to another controller when its own no longer serves. See ../failover.hpp.
import {el} from './dom.js';

const PROBE_MS = 4000, NAVIGATION_MS = 10000;
export const sleep = ms => new Promise(done => setTimeout(done, ms));

// Whether a controller of this cluster serves at that origin. The request has no credential.
async function serves(cluster, {origin, challenge = '', proof = ''}) {
  try {
    const response = await fetch(`${origin}/api/standby?challenge=${challenge}`, {credentials: 'omit', signal: AbortSignal.timeout(PROBE_MS)});
    const answer = await response.json();
    return answer.cluster === cluster && answer.proof === proof;
  } catch {
    return false;
  }
}

export const addressAt = ({origin}) => `${origin}/${location.hash}`;

// The ticket is in a form's body, which appears in no address, history or log. The redirection keeps the fragment.
function moveTo(standby) {
  if (!standby.ticket) return location.replace(addressAt(standby));
  document.body.appendChild(el('form', {method: 'post', action: `${standby.origin}/api/resume-session${location.hash}`},
    el('input', {type: 'hidden', name: 'ticket', value: standby.ticket}))).submit();
}

export async function failOver({cluster, standbys = []}) {
  // A pasted token is never passed on, so its user would be signed out.
  if (!standbys.length || sessionStorage.getItem('token')) return;
  const [own, ...others] = [{origin: location.origin}, ...standbys].map(each => serves(cluster, each));
  if (await own) return;
  for (const [i, standby] of standbys.entries()) {
    if (!await others[i]) continue;
    moveTo(standby);
    return sleep(NAVIGATION_MS);
  }
}
