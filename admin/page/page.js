// The status page. The server sends the status each second, and new log records.

import { showActions, showGroupActions } from './actions.js';
import { drawCharts } from './charts.js';
import { bytes, clock, count, duration, find, make, latency, put } from './format.js';

const silenceMax = 5000; // ms without a status, after which the connection counts as lost
const eventsMax = 100, samplesMax = 700;

const icons = {
	good: 'M6 12.5l4 4L18 8',
	warning: 'M12 6v7.5M12 17.5v.5',
	bad: 'M7.5 7.5l9 9M16.5 7.5l-9 9',
	lost: 'M6 12h.5M12 12h.5M18 12h.5',
};
const colours = { good: '#18794e', warning: '#ffc53d', bad: '#ce2c31', lost: '#60656c' };

function showVerdict({ level, title, reason }) {
	find('verdict').dataset.level = level;
	find('icon').setAttribute('d', icons[level]);
	put(find('title'), title);
	put(find('reason'), reason);
	const stroke = level === 'warning' ? '#211b00' : '#fff';
	document.querySelector('link[rel=icon]').href = 'data:image/svg+xml,' + encodeURIComponent(
		`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 24 24">
			<circle cx="12" cy="12" r="12" fill="${colours[level]}"/>
			<path d="${icons[level]}" fill="none" stroke="${stroke}" stroke-width="3"/>
		</svg>`);
}

function showProblems(problems) {
	find('problems').hidden = !problems.length;
	find('problems').replaceChildren(...problems.map((p) =>
		make('li', {}, make('strong', {}, `Member ${p.member}`), ' ', make('code', {}, p.kind), ' ',
			p.detail)));
}

function role({ is_answering, status, leader_view }) {
	if (!is_answering) return 'No answer';
	if (status.role === 'LEADER') return 'Leader';
	if (status.role !== 'FOLLOWER') return 'Candidate';
	return leader_view.voter ? 'Follower' : 'Learner';
}

const waits = { CATCHING_UP: 'catching up', AWAITING_VOTE: 'awaits its vote', STOPPED: 'failed' };

// roleDetail returns why a member does not fill its role.
function roleDetail({ id }, { verdict }) {
	return waits[verdict.problems.find((p) => p.member === id && waits[p.kind])?.kind] ?? '';
}

function lastContact(m, { leader, time_unix_ms: now }) {
	if (!m.is_answering) return m.answered_unix_ms ? duration(now - m.answered_unix_ms) : '–';
	return leader && leader !== m.id ? duration(m.leader_view.last_contact_ms) : '–';
}

function snapshot({ snapshot: saved, snapshot_index: index }, now) {
	const age = saved && Math.max(0, now - saved.time_unix_ms); // the clocks may differ
	if (saved) return [`${duration(age)} ago`, bytes(saved.bytes)];
	return Number(index) ? [`at ${count(index)}`] : ['none'];
}

// columns return the text of a cell, and a detail: s is the member's own status, and l the leader's
// view of it. A new leader does not know the lag of a member that does not answer.
const columns = {
	Term: (s) => [count(s.term)],
	'Log position': (s) => [count(s.last_index)],
	Lag: (s, l, m, { leader }) => [leader && Number(l.match_index) ? count(l.lag) : '–'],
	'Last contact': (s, l, m, status) => [lastContact(m, status)],
	Disk: ({ sync_latency: d }) => (d ? [latency(d.p50_us), `p99 ${latency(d.p99_us)}`] : ['–']),
	Queue: (s) => [count(s.queues.pending)],
	Snapshot: (s, l, m, { time_unix_ms: now }) => snapshot(s, now),
};

const cell = (name) =>
	make('td', { role: 'cell', 'data-name': name }, make('span'), make('small'));

function newRow(id) {
	const name = make('span', {}, `Member ${id}`);
	return make('tr', { role: 'row', 'data-id': id },
		make('th', { role: 'rowheader', scope: 'row' }, name, make('small')),
		...['Role', ...Object.keys(columns)].map(cell),
		make('td', { role: 'cell', class: 'actions' }));
}

function showMembers(status) {
	const body = find('members'), old = new Map([...body.rows].map((r) => [r.dataset.id, r]));
	for (const m of status.members) {
		const row = old.get(String(m.id)) ?? newRow(m.id);
		old.delete(String(m.id));
		if (!row.parentNode) {
			const next = [...body.rows].find((r) => Number(r.dataset.id) > m.id);
			body.insertBefore(row, next ?? null);
		}
		const [name, roleCell, ...cells] = row.cells;
		const place = m.id === status.self ? 'this process' : '';
		put(name.lastChild, [m.leader_view.address, place].filter(Boolean).join(', '));
		put(roleCell.firstChild, role(m));
		put(roleCell.lastChild, roleDetail(m, status));
		row.dataset.role = role(m);
		const facts = [m.status, m.leader_view, m, status];
		Object.values(columns).forEach((column, i) => {
			const [text, detail = ''] = m.status ? column(...facts) : ['–'];
			put(cells[i].firstChild, text);
			put(cells[i].lastChild, detail);
		});
		showActions(row, m, status);
	}
	for (const row of old.values()) row.remove();
}

let shownGroups = '';

function showGroups(groups, current) {
	const key = JSON.stringify(groups);
	if (groups.length < 2 || key === shownGroups) return; // a link keeps the focus
	shownGroups = key;
	find('groups').hidden = false;
	find('group').hidden = true;
	find('groups').replaceChildren(...groups.map(({ name, level }) => {
		const link = make('a', { href: `?group=${encodeURIComponent(name)}` }, name);
		if (name === current) link.setAttribute('aria-current', 'page');
		if (level !== 'good') link.append(level === 'bad' ? ' (does not work)' : ' (warning)');
		return link;
	}));
}

// eventRow shows the message of a log record, and then its attributes.
function eventRow({ member, time_unix_ms: time, level, text }) {
	const attributes = text.search(/ \S+=/);
	const end = attributes < 0 ? text.length : attributes;
	return make('li', { 'data-level': level },
		make('time', { datetime: new Date(time).toISOString() }, clock(time)),
		make('span', {}, `Member ${member}`),
		make('p', {}, ...(level === 'INFO' ? [] : [make('strong', {}, level), ' ']),
			text.slice(0, end), make('small', {}, text.slice(end))));
}

let last, samples = [], records = [];

function connect() {
	const source = new EventSource(`events${location.search}`);
	let timer, isNew = true;
	const lose = () => {
		source.close();
		clearTimeout(timer);
		put(find('connection'), 'Disconnected');
		const reason = last
			? `Last status, ${clock(last.time_unix_ms)}: ${last.verdict.title}`
			: 'Start it, or repair the network.';
		showVerdict({ level: 'lost', title: 'This process does not answer.', reason });
		setTimeout(connect, 1000);
	};
	const expect = () => {
		clearTimeout(timer);
		timer = setTimeout(lose, silenceMax);
	};
	expect();
	source.onerror = lose;
	source.addEventListener('status', ({ data }) => {
		expect();
		if (isNew) [samples, records, isNew] = [[], [], false]; // the first events have all
		last = JSON.parse(data);
		samples = [...samples, ...last.samples].slice(-samplesMax);
		document.title = `${last.group}: ${last.verdict.title}`;
		put(find('group'), last.group);
		put(find('connection'), 'Live');
		showVerdict(last.verdict);
		showProblems(last.verdict.problems);
		showGroups(last.groups, last.group);
		showMembers(last);
		showGroupActions(last);
		drawCharts(last, samples);
	});
	source.addEventListener('log', ({ data }) => {
		records = [...JSON.parse(data).reverse(), ...records]
			.sort((a, b) => b.time_unix_ms - a.time_unix_ms).slice(0, eventsMax);
		find('events').replaceChildren(...records.map(eventRow));
	});
}

find('columns').append(...['Member', 'Role', ...Object.keys(columns)].map((name) =>
	make('th', { role: 'columnheader', scope: 'col' }, name)), make('td', { role: 'cell' }));
connect();
