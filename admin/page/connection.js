// The server-sent events of a page. It connects again after a loss.

import { find, keepFocus, put } from './elements.js';
import { clock } from './format.js';
import { showVerdict } from './verdict.js';

export const silenceMax = 5000; // ms without an answer, after which the process counts as lost
const retryPause = 1000, hiddenPause = 5000; // ms

const silence = {
	title: 'This process does not answer.', reason: 'Start it, or repair the network.',
};

// isMissing reports whether the process answers, but does not have the URL's group.
async function isMissing(url) {
	try {
		const response = await fetch(url, { signal: AbortSignal.timeout(1000) });
		await response.body.cancel();
		return response.status === 404;
	} catch {
		return false;
	}
}

// connect shows the verdicts of the stream at page.url(), and passes the data of each event to the
// function of its name in page.events. The other functions of page are optional: onOpen, onLoss,
// and onMissing, which returns the title and the reason for a group that the process lacks.
export function connect(page) {
	let source, timer, last;

	function close() {
		source?.close();
		source = null;
		clearTimeout(timer);
	}

	function schedule(step, ms) {
		clearTimeout(timer);
		timer = setTimeout(step, ms);
	}

	// Over HTTP/1.1, all tabs share six connections to the process. So a hidden tab keeps none, and
	// only fetches a verdict for its title now and then.
	function rest() {
		close();
		schedule(open, hiddenPause);
	}

	function showLoss({ title, reason }) {
		const age = last ? ` This page is from ${clock(last.time_unix_ms)}.` : '';
		put(find('connection'), 'Disconnected');
		showVerdict({ level: 'lost', title, reason: reason + age }, last?.group);
	}

	async function lose() {
		close();
		keepFocus(() => page.onLoss?.());
		const isGone = page.onMissing && await isMissing(page.url());
		if (source) return; // the tab was shown meanwhile
		showLoss(isGone ? page.onMissing() : silence);
		schedule(open, retryPause);
	}

	function receive(name, data) {
		schedule(lose, silenceMax);
		keepFocus(() => page.events[name](data));
		if (!data.verdict) return;
		last = data;
		put(find('connection'), 'Live');
		showVerdict(data.verdict, data.group);
		if (document.hidden) rest();
	}

	function open() {
		close();
		source = new EventSource(page.url());
		source.onerror = lose;
		source.onopen = page.onOpen;
		for (const name of Object.keys(page.events)) {
			source.addEventListener(name, ({ data }) => receive(name, JSON.parse(data)));
		}
		schedule(lose, silenceMax);
	}

	// A page in the browser's history is hidden, too.
	document.onvisibilitychange = () => (document.hidden ? rest() : open());
	open();
}
