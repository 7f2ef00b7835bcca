// Time series, drawn by dygraphs. The legend is ours: it gives the latest values as text, or those under the pointer.
import {el, fill, memory, moment, zone} from './dom.js';

let library = null, graphs = [];
// False in a build without charts.
const load = () => library ??= new Promise(done =>
  document.head.append(el('script', {src: 'dygraph.min.js', onload: () => done(true), onerror: () => done(false)})));
const color = name => getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();

export function destroyCharts() {
  graphs.forEach(graph => graph.destroy());
  graphs = [];
}

// series: {name, color, value(point), dashed}. `shown` formats a value. Points have a `time`.
export function timeChart(title, series, shown) {
  const legend = el('p', {class: 'legend'}), plot = el('div', {class: 'plot', role: 'img'});
  const element = el('section', {class: 'chart', hidden: ''}, el('h2', {}, title), legend, plot);
  let graph, rows = [], drawn, theme;

  function describe(row = rows.findLast(each => each[1] != null) ?? rows.at(-1)) {
    fill(legend, series.map((each, i) => row[i + 1] != null &&
      el('span', {style: {color: `var(--${each.color})`}}, `${each.dashed ? '┅' : '━'} ${shown(row[i + 1])} ${each.name}`)),
    el('span', {class: 'faint'}, moment(row[0] / 1000 - zone.offset)));
  }

  async function draw(points) {
    element.hidden = !points?.some(point => series[0].value(point) != null);
    if (element.hidden || (points === drawn && theme === document.documentElement.dataset.theme)) return;
    [drawn, theme] = [points, document.documentElement.dataset.theme];
    rows = points.map(point => [new Date(1000 * (point.time + zone.offset)), ...series.map(each => each.value(point))]);
    describe();
    plot.ariaLabel = `${title} since ${moment(points[0].time)}: at most ${shown(Math.max(...rows.map(row => row[1])))}`;
    plot.hidden = !await load();
    if (plot.hidden || !plot.isConnected) return;
    Dygraph.PLUGINS = [Dygraph.Plugins.Axes, Dygraph.Plugins.Grid];  // its legend needs inline styles, which our policy forbids
    const most = Math.max(1, ...rows.flatMap(row => row.slice(1)));
    const tick = shown !== memory ? shown : most < 4096 ? mib => `${mib} MiB` : mib => `${mib / 1024} GiB`;
    const options = {
      labels: ['time', ...series.map(each => each.name)], colors: series.map(each => color(each.color)), strokeWidth: 2, pointSize: 2,
      series: Object.fromEntries(series.map(each => [each.name, each.dashed ? {strokePattern: [5, 4], strokeWidth: 1} : {fillGraph: true}])),
      valueRange: [0, 1.1 * most], interactionModel: {}, labelsUTC: true,
      gridLineColor: color('line'), gridLineWidth: 1, axisLineColor: color('line'), axisLabelFontSize: 11, connectSeparatedPoints: true,
      axes: {x: {drawGrid: false, pixelsPerLabel: 80}, y: {axisLabelFormatter: value => tick(value), labelsKMG2: shown === memory, axisLabelWidth: 68}},
      highlightCallback: (event, time, hovered, row) => describe(rows[row]), unhighlightCallback: () => describe(),
    };
    if (graph) graph.updateOptions({...options, file: rows});
    else graphs.push(graph = new Dygraph(plot, rows, options));
  }
  return {element, draw};
}
