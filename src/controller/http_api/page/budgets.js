// Budgets with their grants, quotas with their loans, and the monthly statements of one account.
import {download, now, polled} from './cluster.js';
import {count, counted, el, field, fill, note, options, searchBox, section, table} from './dom.js';

const ROWS_MAX = 200, MONTHS_KEPT = 37;
const twoDecimals = new Intl.NumberFormat('en', {maximumFractionDigits: 2}).format;
const hours = seconds => twoDecimals(seconds > 0 ? Math.max(seconds / 3600, 0.01) : 0);
const utcDay = seconds => seconds ? new Date(1000 * seconds).toISOString().slice(0, 10) : '';
const statementLink = account => el('a', {href: `#budgets?${new URLSearchParams({account})}`, title: 'Monthly statements'}, account);
const whenEmpty = rule => rule.startsWith('qos:') ? `move to ${rule.slice(4)}` : rule;
const amounts = list => list.map(({tres, count: number}) => el('div', {}, `${count(number)} ${tres === 'mem' ? 'MiB' : tres.replace('gres/', '')}`));

const shortTable = (heads, rows, cellsOf) => [table(heads, rows.slice(0, ROWS_MAX).map(cellsOf)),
  rows.length > ROWS_MAX && note(`Showing ${ROWS_MAX} of ${count(rows.length)}. Search for an account to see others.`)];

function usedPart({granted_seconds: granted, charged_seconds: charged, set_aside_seconds: setAside}) {
  const title = `Of ${hours(granted)} hours, ${hours(charged)} are charged and ${hours(setAside)} set aside`;
  const part = (seconds, kind) => el('i', {class: kind, style: {width: `${granted ? 100 * seconds / granted : 0}%`}});
  return el('span', {class: 'meter', role: 'img', 'aria-label': title, title}, part(charged, 'charged'), part(setAside, 'set-aside'),
    part(granted - charged - setAside, 'good'));
}

const legend = (name, kind) => el('span', {class: 'unbroken'}, el('span', {class: kind}, '■ '), name);

// Those that near their end come first.
const budgetTable = budgets => budgets.length > 0 && el('div', {class: 'balances'}, section('Budgets, in hours',
  shortTable(['Account', 'TRES', 'Granted', legend('Charged', 'charged'), legend('Set aside', 'set-aside'), legend('Available', 'good'),
    'Renewal', 'Runs out', 'When empty'], budgets.toSorted((a, b) => b.near_end - a.near_end), each => [
    statementLink(each.account), each.tres, hours(each.granted_seconds), hours(each.charged_seconds), hours(each.set_aside_seconds),
    [hours(each.available_seconds), usedPart(each)], utcDay(each.renews_at),
    el('span', {class: each.near_end ? 'bad' : null}, each.outlook.replace(/T\S+/, '').split(' ').map(word => [el('span', {class: 'unbroken'}, word), ' '])),
    whenEmpty(each.when_empty)]),
  note("Dates are in UTC. An account's name leads to its monthly statements.")));

function grantTable(budgets) {
  const grants = budgets.flatMap(({account, grants: own}) => own.map(grant => ({account, ...grant})));
  return grants.length > 0 && section('Grants', shortTable(['Account', 'Name', 'Grant', 'Charged'], grants, each => [
    each.account, el('span', {class: 'name'}, each.name), each.text, each.status === 'active' ? hours(each.charged_seconds) : el('span', {class: 'faint'}, each.status)]));
}

function quotaTable(accounts) {
  const rows = accounts.flatMap(each => (each.quotas.length ? each.quotas : [null]).map((quota, i) => ({...each, quota, hasLoans: i === 0 && each.borrowing_jobs > 0})));
  return rows.length > 0 && section('Quotas and loans', shortTable(['Account', 'QOS', 'Quota', 'Used', 'Borrowed'], rows, ({quota, ...each}) => [
    statementLink(each.account), quota?.qos, quota && [...amounts(quota.limit), quota.shared && el('div', {class: 'faint'}, 'shared')], quota && amounts(quota.used),
    each.hasLoans && [...amounts(each.borrowed), el('div', {class: 'faint'}, `in ${counted(each.borrowing_jobs, 'job')}`)]]));
}

const SUMS = {opening: 'Opening balance', granted: 'Granted', expired: 'Expired', charged: 'Charged', closing: 'Closing balance',
  refunded: 'Refunded', waived: 'Waived'};

const statement = (each, period) => section(`Statement for ${period}, in ${each.tres} hours`,
  each.budget_account !== each.account && el('p', {}, 'The jobs are charged to the budget of ', statementLink(each.budget_account), '.'),
  el('dl', {}, Object.entries(SUMS).filter(([key]) => `${key}_seconds` in each)
    .map(([key, name]) => el('div', {}, el('dt', {}, name), el('dd', {}, hours(each[`${key}_seconds`]))))),
  each.lines.length > 0 && shortTable(['Account', 'User', 'Runs', 'Charged', 'Refunded', 'Waived'], each.lines, line => [
    line.account, line.user || '(other users)', count(line.runs), hours(line.charged_seconds), hours(line.refunded_seconds), hours(line.waived_seconds)]));

function recentMonths() {
  const today = new Date(1000 * now());
  return Array.from({length: MONTHS_KEPT}, (_, i) => new Date(Date.UTC(today.getUTCFullYear(), today.getUTCMonth() - i)).toISOString().slice(0, 7))
    .map((month, i) => [i ? month : '', month]);
}

const balances = ({budgets: all, quotas, remark}, isWanted = () => true) =>
  [remark !== '' && note(remark), budgetTable(all.filter(isWanted)), grantTable(all.filter(isWanted)), quotaTable(quotas.filter(isWanted))];

function oneAccount(main, body, parameters) {
  const account = parameters.get('account');
  const month = field(el('select', {'aria-label': 'Month'}, options(recentMonths())), parameters, 'month', update);
  const path = () => `api/statements?${new URLSearchParams({account, month: month.value})}`;
  const statements = polled(path, 15, update), balance = polled(`api/balance?${new URLSearchParams({account})}`, 15, update);
  const save = () => download(`${path()}&format=csv`, `${account}-${month.selectedOptions[0]?.text}.csv`).catch(error => alert(error.message));
  main.append(el('div', {class: 'tools'}, el('h1', {}, `Account ${account}`), month, el('button', {onclick: save}, 'Download CSV'),
    el('a', {href: '#budgets'}, 'All budgets')), body);

  function update() {
    const {value, error} = statements(month.value), present = balance().value;
    fill(body, !value ? note(error ?? 'Loading…') : value.statements.length === 0 ? note(`No budget applied in ${value.month}.`)
      : value.statements.map(each => statement(each, value.complete ? value.month : `${value.month} so far`)), present && balances(present));
  }
  return update;
}

export function budgets(main, parameters) {
  const body = el('div', {class: 'stack wrapped budgets'});
  if (parameters.get('account')) return oneAccount(main, body, parameters);
  const search = field(searchBox('Account'), parameters, 'q', update), balance = polled('api/balance', 15, update);
  main.append(el('div', {class: 'tools'}, search), body);

  function update() {
    const {value, error} = balance();
    fill(body, value ? balances(value, each => each.account.includes(search.value.trim())) : note(error ?? 'Loading…'));
  }
  return update;
}
