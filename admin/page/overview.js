// The page of all groups. The server sends each new overview, with the worst group first.

import { connect } from './connection.js';
import { find, keepFocus, make, put } from './elements.js';
import { clock, count, query } from './format.js';
import { showTables } from './tables.js';

const rowsAtFirst = 15, rowsPerClick = 100;
const states = { bad: 'Down', warning: 'Warning', good: 'Works' };
const names = new Intl.Collator('en', { numeric: true }); // shard-2 before shard-10

let groups = [], rowsMax = rowsAtFirst;

// The filter is in the URL, so it survives the way to a group and back, and can be shared.
const filter = { search: '', level: '' };
for (const key in filter) filter[key] = new URLSearchParams(location.hash.slice(1)).get(key) ?? '';

function setFilter(change) {
	Object.assign(filter, change);
	const hash = new URLSearchParams(Object.entries(filter).filter(([, value]) => value));
	history.replaceState(null, '', hash.size ? `#${hash}` : location.pathname + location.search);
	rowsMax = rowsAtFirst;
	keepFocus(showGroups);
}

// detail returns what a row has to say beyond its state.
function detail({ level, works, title, reason }) {
	if (works) return level === 'good' ? '' : reason;
	return title === 'The group does not work.' ? reason : `${title} ${reason}`;
}

const leaderName = ({ leader }) => (leader ? `Member ${leader}` : 'No leader');
const leaderPlace = (g) => (g.leader && g.leader === g.self ? 'this process' : g.leader_address);

// sorted keeps the server's order of severities, and orders the names in each as people do.
function sorted(all) {
	const ranks = new Map();
	const rank = ({ verdict: { level, title } }) => {
		if (!ranks.has(level + title)) ranks.set(level + title, ranks.size);
		return ranks.get(level + title);
	};
	return all.map((g) => ({
		...g, rank: rank(g),
		text: [g.name, states[g.verdict.level], detail(g.verdict), leaderName(g), g.leader_address,
			leaderPlace(g)].join('\n').toLowerCase(),
	})).sort((a, b) => a.rank - b.rank || names.compare(a.name, b.name));
}

function newRow(name) {
	const cell = (kind) =>
		make('td', { role: 'cell', class: kind }, make('span'), ' ', make('small'));
	return make('tr', { role: 'row', 'data-name': name },
		make('th', { role: 'rowheader', scope: 'row' },
			make('a', { href: `?${query({ group: name })}` }, name)),
		...['state', 'leader', 'answering', 'committed'].map(cell));
}

function fill(row, g) {
	row.dataset.level = g.verdict.level;
	[
		[states[g.verdict.level], detail(g.verdict)], [leaderName(g), leaderPlace(g)],
		[g.members ? `${g.answering} of ${g.members}` : '–'], [count(g.commit_index)],
	].forEach(([text, more = ''], i) => {
		put(row.cells[i + 1].firstChild, text);
		put(row.cells[i + 1].lastChild, more);
	});
}

// showRows moves only the rows that are out of place, so that a link keeps the focus.
function showRows(shown) {
	const body = find('groups'), wanted = new Set(shown.map((g) => g.name));
	for (const row of [...body.rows]) if (!wanted.has(row.dataset.name)) row.remove();
	const old = new Map([...body.rows].map((row) => [row.dataset.name, row]));
	let next = body.firstChild;
	for (const g of shown) {
		const row = old.get(g.name) ?? newRow(g.name);
		fill(row, g);
		if (row === next) next = row.nextSibling;
		else body.insertBefore(row, next);
	}
}

function showGroups() {
	const search = filter.search.trim().toLowerCase();
	const found = groups.filter((g) => g.text.includes(search));
	const withLevel = (level) => found.filter((g) => !level || g.verdict.level === level);
	for (const button of find('levels').children) {
		const { level } = button.dataset, { length } = withLevel(level);
		put(button, `${states[level] ?? 'All'} ${count(length)}`);
		button.setAttribute('aria-pressed', level === filter.level);
		button.hidden = Boolean(level) && !length && level !== filter.level;
	}
	const matches = withLevel(filter.level), shown = matches.slice(0, rowsMax);
	showRows(shown);
	find('more').hidden = shown.length === matches.length;
	put(find('shown'), matches.length ? `${count(shown.length)} of ${count(matches.length)}`
		: groups.length ? 'No group matches.' : '');
}

// showLeaders shows how many groups each process leads.
function showLeaders() {
	const led = Map.groupBy(groups.filter((g) => g.leader_address), (g) => g.leader_address);
	find('spread').hidden = !led.size;
	put(find('leaders'), ...[...led.keys()].sort(names.compare).flatMap((address) => {
		const own = led.get(address), place = own[0].leader === own[0].self ? 'this process' : '';
		const drawing = make('svg', {
			viewBox: `0 0 ${groups.length} 1`, preserveAspectRatio: 'none', 'aria-hidden': true,
		}, make('rect', { width: own.length, height: 1 }));
		return [make('span', {}, address, ' ', make('small', {}, place)), drawing,
			make('strong', {}, count(own.length))];
	}));
}

function onGroups(overview) {
	groups = sorted(overview.groups);
	put(find('checked'), `As of ${clock(overview.time_unix_ms)}`);
	showGroups();
	showLeaders();
}

find('levels').append(...['', ...Object.keys(states)].map((level) => {
	const button = make('button', { type: 'button', 'data-level': level, hidden: '' });
	button.onclick = () => setFilter({ level });
	return button;
}));
find('search').value = filter.search;
find('search').oninput = ({ target }) => setFilter({ search: target.value });
find('find').onsubmit = (event) => { // Enter opens the group of that name, or the only match
	event.preventDefault();
	const { rows } = find('groups'), named = groups.find((g) => g.name === filter.search.trim());
	const group = named?.name ?? (rows.length === 1 ? rows[0].dataset.name : '');
	if (group) location.assign(`?${query({ group })}`);
};
find('more').onclick = () => {
	rowsMax += rowsPerClick;
	keepFocus(showGroups);
};
connect({
	url: () => `groups/events${location.search}`,
	events: { groups: onGroups, tables: showTables, alive() {} },
});
