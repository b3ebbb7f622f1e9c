// The charts of the last minutes: leaders, commits and latencies.

import { find, make, put } from './elements.js';
import { clock, count, latency } from './format.js';

const width = 300, height = 64;
const top = 14; // leaves room for the label
const gapMax = 15_000; // ms between two samples of one line

// period returns the time that all charts show: it grows with the history, up to ten minutes.
function period(samples, { leaders, time_unix_ms: now }) {
	const age = now - Math.min(samples[0]?.time_unix_ms ?? now, leaders[1]?.since_unix_ms ?? now);
	const length = [1, 2, 5, 10].map((m) => m * 60_000).find((ms) => ms >= age) ?? 600_000;
	return { from: now - length, now, length };
}

const position = (ms, { from, length }) => Math.max(0, ((ms - from) / length) * width);

const axis = ({ length }) =>
	make('div', { class: 'axis', 'aria-hidden': true },
		make('span', {}, `${length / 60_000} min ago`), make('span', {}, 'now'));

function drawLeaders(status, time) {
	const ends = [...status.leaders.slice(1).map((l) => l.since_unix_ms), time.now];
	const leaders = status.leaders.map((l, i) => ({ ...l, end: ends[i] }))
		.filter((l) => l.end > time.from);
	const lanes = status.members.map((m) => [m.id, `Member ${m.id}`]);
	if (leaders.some((r) => !r.leader)) lanes.push([0, 'No leader']);
	put(find('leaders'), ...lanes.map(([id, name]) => {
		const bars = leaders.filter((r) => r.leader === id).map((r) => {
			const x = position(r.since_unix_ms, time);
			return make('rect', { x, width: Math.max(1, position(r.end, time) - x), height });
		});
		const drawing = make('svg', {
			viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: 'none', 'aria-hidden': true,
		}, ...bars);
		return make('div', { class: id ? 'lane' : 'lane none' }, make('span', {}, name), drawing);
	}), axis(time));
	const last = status.leaders.at(-1);
	const since = last && `since ${clock(last.since_unix_ms)}`;
	put(find('leader'), !last ? '' : last.leader
		? `Member ${last.leader} leads ${since}, in term ${last.term}.` : `No leader ${since}.`);
}

// linear and logarithmic return a part of the height. Latencies begin at 0.1 ms.
const linear = (value, max) => value / Math.max(max, 1);
const logarithmic = (us, max) =>
	Math.log(Math.max(us, 100) / 100) / Math.log(Math.max(max, 101) / 100);

// line returns the path of a series. A value of null interrupts it, and so does a time in which
// no page was open.
function line(samples, value, scale, max, time) {
	let path = '', isDrawing = false, before = 0;
	for (const s of samples) {
		isDrawing &&= s.time_unix_ms - before < gapMax;
		before = s.time_unix_ms;
		const y = value(s);
		if (y !== null) {
			path += `${isDrawing ? 'L' : 'M'}${position(s.time_unix_ms, time).toFixed(1)} ` +
				(height - 1 - scale(y, max) * (height - top)).toFixed(1);
		}
		isDrawing = y !== null;
	}
	return path;
}

function chart(title, samples, time, series, scale, format) {
	const values = series.flatMap(({ value }) => samples.map(value)).filter((v) => v !== null);
	const max = Math.max(...values, 0), label = values.length ? `max ${format(max)}` : 'no data';
	const figures = series.map(({ name, value }, i) => {
		const last = samples.map(value).findLast((v) => v !== null);
		return make('p', { class: `figure series${i}` },
			make('strong', {}, last === undefined ? '–' : format(last)), name);
	});
	const drawing = make('svg', {
		viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: 'none', 'aria-hidden': true,
	}, ...series.map(({ value }, i) =>
		make('path', { class: `series${i}`, d: line(samples, value, scale, max, time) })));
	const plot = make('div', { class: 'plot' }, make('span', {}, label), drawing);
	return make('section', { 'aria-label': title }, make('h2', {}, title),
		make('div', { class: 'figures' }, ...figures), plot, axis(time));
}

export function drawCharts(status, samples) {
	const time = period(samples, status);
	const shown = samples.filter((s) => s.time_unix_ms >= time.from);
	const rate = [{ name: 'per second', value: (s) => s.commits_per_second }];
	const latencies = (key) => ['p50', 'p99'].map((name) => ({
		name, value: (s) => (s[key] ? (s[key][`${name}_us`] ?? 0) : null),
	}));
	const latencyChart = (title, key) =>
		chart(title, shown, time, latencies(key), logarithmic, latency);
	drawLeaders(status, time);
	put(find('charts'),
		chart('Commits', shown, time, rate, linear, count), latencyChart('Proposals', 'proposals'),
		latencyChart('Disk syncs of the leader', 'syncs'));
}
