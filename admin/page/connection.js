// The server-sent events of a page. It connects again after a loss.

import { clock, find, put } from './format.js';
import { showVerdict } from './verdict.js';

const silenceMax = 5000; // ms without an event, after which the connection counts as lost

function showLoss(last) {
	put(find('connection'), 'Disconnected');
	const reason = last
		? `Last status, ${clock(last.time_unix_ms)}: ${last.verdict.title}`
		: 'Start it, or repair the network.';
	showVerdict({ level: 'lost', title: 'This process does not answer.', reason });
}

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

// connect passes the data of each event to the function of its name in page.events.
export function connect(page) {
	const source = new EventSource(page.url());
	let timer;
	const lose = async () => {
		source.close();
		clearTimeout(timer);
		if (page.onMissing && await isMissing(page.url())) page.onMissing();
		else showLoss(page.last());
		timer = setTimeout(() => connect(page), 1000);
	};
	const expect = () => {
		clearTimeout(timer);
		timer = setTimeout(lose, silenceMax);
	};
	expect();
	// A page in the browser's history would keep one of its few connections to the process.
	onpagehide = () => {
		source.close();
		clearTimeout(timer);
	};
	onpageshow = ({ persisted }) => persisted && connect(page);
	source.onerror = lose;
	source.onopen = page.onOpen;
	for (const [name, onEvent] of Object.entries(page.events)) {
		source.addEventListener(name, ({ data }) => {
			expect();
			put(find('connection'), 'Live');
			onEvent(JSON.parse(data));
		});
	}
}
