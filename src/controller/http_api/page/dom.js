// Elements and words. Whatever is not an element becomes a text node: no text is ever read as HTML.

export function el(tag, attributes, ...children) {
  const made = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (name === 'style') Object.assign(made.style, value);
    else if (typeof value === 'function') made[name] = value;
    else if (value != null) made.setAttribute(name, value);
  }
  made.append(...shown(children));
  return made;
}

const shown = children => children.flat(2).filter(each => each != null && each !== false);

// Replaces only the elements that differ, so that focus, selection and a click under way outlive an update.
export function fill(parent, ...children) {
  const fresh = shown(children), old = [...parent.childNodes];
  const focused = parent.contains(document.activeElement) && document.activeElement.getAttribute('href');
  fresh.forEach((each, i) => {
    if (!old[i]) parent.append(each);
    else if (old[i].isEqualNode(each)) return;
    else if (each.childElementCount && old[i].cloneNode().isEqualNode(each.cloneNode())) fill(old[i], [...each.childNodes]);
    else old[i].replaceWith(each);
  });
  old.slice(fresh.length).forEach(each => each.remove());
  if (focused && !parent.contains(document.activeElement))
    parent.querySelector(`[href="${CSS.escape(focused)}"]`)?.focus({preventScroll: true});
}

export const section = (title, ...children) => el('section', {}, el('h2', {}, title), ...children);
export const note = text => el('p', {class: 'faint'}, text);
export const command = text => el('code', {class: 'command'}, text);
// A list of array tasks can go on a second line. The style sheet makes the column of job IDs as wide as the longest line.
const linesOf = label => String(label).split(/(?=\[)/);
export const jobLink = job => el('a', {href: `#job?id=${job.id}`, title: job.label}, linesOf(job.label).map(line => [el('span', {}, line), el('wbr', {})]));
export const fitIds = (table, labels) => table.style.setProperty('--id-length', labels.reduce((most, label) =>
  label.length > most ? Math.max(most, ...linesOf(label).map(line => line.length)) : most, 0));
export const jobState = job => el('span', {class: job.state}, job.state.toLowerCase().replaceAll('_', ' '));
export const list = items => el('ul', {}, items.filter(Boolean).map(item => el('li', {}, item)));
export const definitions = all => el('section', {}, el('dl', {}, Object.entries(all).filter(([, value]) => value)
  .map(([name, value]) => el('div', {}, el('dt', {}, name), el('dd', {}, value)))));
export const table = (heads, rows) => el('table', {},
  el('thead', {}, el('tr', {}, heads.map(head => el('th', {}, head)))),
  el('tbody', {}, rows.map(row => el('tr', {}, row.map(cell => el('td', {}, cell))))));
export const meter = (used, all, kind, label) => el('span', {class: `meter ${kind}`, role: 'img', 'aria-label': label, title: label},
  el('i', {style: {width: `${all ? 100 * used / all : 0}%`}}));

// A field whose value stands in the address, so that a filtered view can be sent to others.
export function field(made, parameters, name, changed) {
  made.value = parameters.get(name) ?? '';
  made.oninput = () => {
    parameters.set(name, made.value);
    changed();
    history.replaceState(null, '', `${location.hash.split('?')[0] || '#queue'}?${parameters}`);
  };
  return made;
}
export const searchBox = label => el('input', {type: 'search', 'aria-label': 'Search', placeholder: `${label}  ( / )`});
export const options = pairs => pairs.map(([value, text]) => el('option', {value}, text));

export const sum = (items, key) => items.reduce((all, each) => all + each[key], 0);
export const count = new Intl.NumberFormat('en').format;
export const memory = mib => mib < 10240 ? `${Math.round(mib)} MiB` : `${count(Math.round(mib / 1024))} GiB`;
export const counted = (number, noun) => `${count(number)} ${noun}${number === 1 ? '' : 's'}`;
export function span(seconds) {
  const part = (unit, of) => Math.floor(Math.max(seconds, 0) / unit % of), rest = (number, unit) => number ? ` ${number} ${unit}` : '';
  if (seconds < 3600) return seconds < 60 ? `${part(1, 60)} s` : `${part(60, 60)} min`;
  return seconds < 86400 ? `${part(3600, 24)} h${rest(part(60, 60), 'min')}` : `${part(86400, Infinity)} d${rest(part(3600, 24), 'h')}`;
}

// All times are in the controller's zone, like those in its sentences.
export const zone = {name: 'UTC', offset: 0, format: null};
export function useTimeZone({time_zone, utc_offset = 0, now}) {
  Object.assign(zone, {name: `UTC${utc_offset ? `${utc_offset > 0 ? '+' : ''}${utc_offset / 3600}` : ''}`, offset: utc_offset, format: null});
  try {
    const {format} = new Intl.DateTimeFormat('sv-SE', {timeZone: time_zone ?? '', dateStyle: 'short', timeStyle: 'medium'});
    if (format(1000 * now) === dateAndTime(now)) Object.assign(zone, {name: time_zone.replace('Etc/UTC', 'UTC'), format});
  } catch {
    // The browser does not know that name, so the present offset stands for all times.
  }
}
export const dateAndTime = seconds =>
  zone.format?.(1000 * seconds) ?? new Date(1000 * (seconds + zone.offset)).toISOString().slice(0, 19).replace('T', ' ');
export const moment = seconds => seconds && Math.abs(seconds) < 2e11 ? dateAndTime(seconds).slice(0, 16) : '';

// "n[01-03,7],m1" as single names.
export function hosts(list) {
  const expand = name => {
    const [, before, ranges, after] = name.match(/^(.*?)\[(.*?)\](.*)$/) ?? [];
    if (!ranges) return [name];
    return ranges.split(',').flatMap(range => {
      const [first, last = first] = range.split('-');
      return Array.from({length: last - first + 1}, (_, i) => before + String(+first + i).padStart(first.length, '0') + after);
    }).flatMap(expand);
  };
  return (list.match(/(\[.*?\]|[^,])+/g) ?? []).flatMap(expand);
}
