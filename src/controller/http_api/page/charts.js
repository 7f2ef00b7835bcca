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
// `stacked`: each value holds until the next point, and lies on top of those of the series before it. The last point is the end.
export function timeChart(title, series, shown, {stacked = false} = {}) {
  const legend = el('p', {class: 'legend'}), plot = el('div', {class: 'plot', role: 'img'});
  const element = el('section', {class: 'chart', hidden: ''}, el('h2', {}, title), legend, plot);
  let graph, rows = [], drawn, theme;

  const entry = ({color: name, dashed}, text) => (stacked ? el('span', {}, el('span', {style: {color: `var(--${name})`}}, '■ '), text)
    : el('span', {style: {color: `var(--${name})`}}, `${dashed ? '┅' : '━'} ${text}`));
  const heights = row => (stacked ? [row.slice(1).reduce((all, each) => all + each)] : row.slice(1));
  // dygraphs puts the last series at the bottom.
  const inOrder = items => (stacked ? items.toReversed() : items);

  function describe(row = stacked ? rows.at(-2) : rows.findLast(each => each[1] != null) ?? rows.at(-1)) {
    fill(legend, series.map((each, i) => row[i + 1] != null &&
      entry(each, `${shown(row[i + 1])} ${each.name}`)),
    el('span', {class: 'faint'}, moment(row[0] / 1000 - zone.offset)));
  }

  // dygraphs reports the nearest point, which in the second half of a step is that of the next one.
  if (stacked) plot.onmousemove = event => graph && describe(rows.findLast(row => row[0] <= graph.toDataXCoord(graph.eventToDomCoords(event)[0])));

  async function draw(points) {
    element.hidden = !points?.some(point => series[0].value(point) != null);
    if (element.hidden || (points === drawn && theme === document.documentElement.dataset.theme)) return;
    [drawn, theme] = [points, document.documentElement.dataset.theme];
    rows = points.map(point => [new Date(1000 * (point.time + zone.offset)), ...series.map(each => each.value(point))]);
    describe();
    plot.ariaLabel = `${title} since ${moment(points[0].time)}: at most ${shown(Math.max(...rows.map(row => heights(row)[0])))}`;
    plot.hidden = !await load();
    if (plot.hidden || !plot.isConnected) return;
    Dygraph.PLUGINS = [Dygraph.Plugins.Axes, Dygraph.Plugins.Grid];  // its legend needs inline styles, which our policy forbids
    const most = Math.max(1, ...rows.flatMap(heights));
    const tick = shown !== memory ? shown : most < 4096 ? mib => `${mib} MiB` : mib => `${mib / 1024} GiB`;
    const options = {
      labels: ['time', ...inOrder(series).map(each => each.name)], colors: inOrder(series).map(each => color(each.color)), strokeWidth: 2, pointSize: 2,
      series: Object.fromEntries(series.map(each => [each.name, each.dashed ? {strokePattern: [5, 4], strokeWidth: 1} : {fillGraph: true}])),
      valueRange: [0, 1.1 * most], interactionModel: {}, labelsUTC: true,
      gridLineColor: color('line'), gridLineWidth: 1, axisLineColor: color('line'), axisLabelFontSize: 11, connectSeparatedPoints: true,
      axes: {x: {drawGrid: false, pixelsPerLabel: stacked ? 50 : 80}, y: {axisLabelFormatter: value => tick(value), labelsKMG2: shown === memory, axisLabelWidth: 68}},
      highlightCallback: (event, time, hovered, row) => describe(rows[row]), unhighlightCallback: () => describe(),
      ...stacked && {stackedGraph: true, stepPlot: true, fillAlpha: 1, strokeWidth: 0, highlightCircleSize: 0},
    };
    const file = rows.map(([time, ...values]) => [time, ...inOrder(values)]);
    if (graph) graph.updateOptions({...options, file});
    else graphs.push(graph = new Dygraph(plot, file, options));
  }
  return {element, draw};
}
