// Numbers and times for people, and parameters for the server.

const number = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });

export const count = (n) => number.format(n);

// short returns two digits: 0.42, 4.2, 42.
const short = (n) => (n < 1 ? n.toFixed(2) : n < 10 ? n.toFixed(1) : count(n));

export const latency = (us) => (us < 100 ? `${us} µs` : `${short(us / 1000)} ms`);

export function duration(ms) {
	if (ms < 1000) return `${count(ms)} ms`;
	if (ms < 120_000) return `${count(ms / 1000)} s`;
	if (ms < 7_200_000) return `${count(ms / 60_000)} min`;
	return ms < 172_800_000 ? `${count(ms / 3_600_000)} h` : `${count(ms / 86_400_000)} days`;
}

export function bytes(text) {
	const n = Number(text);
	const units = ['B', 'kB', 'MB', 'GB', 'TB'];
	const power = Math.min(Math.floor(Math.log10(Math.max(n, 1)) / 3), 4);
	return `${power ? short(n / 1000 ** power) : n} ${units[power]}`;
}

export const clock = (ms) => new Date(ms).toLocaleTimeString('en-GB');

// query returns the parameters of the page, with further ones.
export const query = (more = {}) =>
	new URLSearchParams({ ...Object.fromEntries(new URLSearchParams(location.search)), ...more });
