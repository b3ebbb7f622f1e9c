// The requests of the buttons. ../deadline.go explains why none runs after the page has given up.

import { silenceMax } from './connection.js';
import { make } from './elements.js';
import { bytes, query } from './format.js';
import { addNotice, showOutcome, showProgress } from './notices.js';

const changeTimeout = 20_000; // ms, as in the server
const replyTime = 2000; // ms for the reply to a request that has used all its time

// explain returns the text of a failed response. A proxy's page of HTML is no such text.
async function explain(response) {
	const isText = response.headers.get('Content-Type')?.startsWith('text/plain');
	const text = isText ? await response.text().catch(() => '') : '';
	return text.trim() || `The server has replied with the HTTP status ${response.status}.`;
}

// newDeadline returns a deadline by the server's clock. It throws if the server does not answer.
async function newDeadline(group) {
	const options = { cache: 'no-store', signal: AbortSignal.timeout(silenceMax) };
	const unanswered = () => {
		throw new Error('This process does not answer, or other windows of this page use all ' +
			'connections of the browser.');
	};
	const response = await fetch(`status?${query({ group })}`, options).catch(unanswered);
	if (!response.ok) throw new Error(await explain(response));
	const status = await response.json().catch(unanswered);
	return status.time_unix_ms + changeTimeout;
}

// attempt requests a change. It returns null after a success, and otherwise the reason, and
// whether the change may have happened.
async function attempt(method, path, parameters) {
	try {
		parameters.deadline_unix_ms = await newDeadline(parameters.group);
	} catch ({ message }) {
		return { detail: message };
	}
	const signal = AbortSignal.timeout(changeTimeout + replyTime);
	const deadline = new Promise((resolve) => setTimeout(resolve, changeTimeout));
	const response = await fetch(`${path}?${query(parameters)}`,
		{ method, signal, redirect: 'error' }).catch(() => null);
	if (response?.status === 204) return null;
	const detail = response ? await explain(response) : 'This process has not answered.';
	const outcome = response?.headers.get('Raftactor-Outcome');
	if (outcome || response?.status < 500) return { detail, isUnknown: outcome === 'UNKNOWN' };
	await deadline; // until then, the request may still arrive
	return { detail: `${detail} The request can no longer start.`, isUnknown: true };
}

// change changes the group, and reports whether the subject has got the result, as in "Member 3
// was removed". holds reports whether a status still agrees with a success.
export async function change({ subject, result, holds }, method, path, parameters) {
	const notice = addNotice(`${subject} is being ${result}.`);
	const failure = await attempt(method, path, parameters);
	if (!failure) {
		showOutcome(notice, { level: 'good', title: `${subject} was ${result}.`, holds });
		return;
	}
	const title = failure.isUnknown
		? `${subject} may or may not have been ${result}.` : `${subject} was not ${result}.`;
	showOutcome(notice, { level: 'bad', title, detail: failure.detail });
}

// doubts has a warning for each problem in the header of a backup.
const doubts = {
	DIVERGED: 'Members report DIVERGED. The backup has the state of only one member, which need ' +
		'not be the member in this process.',
	GROUP_CONFLICT: 'Members report GROUP_CONFLICT. The backup may lack the newer commands of ' +
		'another group of the same name.',
};

// download returns a whole backup, and the problems that its response names. It throws otherwise.
async function download(group, signal, onProgress) {
	const url = `backup?${query({ group, deadline_unix_ms: await newDeadline(group) })}`;
	const broken = () => {
		throw new Error('The connection has ended early, or the browser has no room for the file.');
	};
	const response = await fetch(url, { method: 'POST', signal, redirect: 'error' }).catch(broken);
	if (!response.ok) throw new Error(await explain(response));
	let size = 0;
	const counter = new TransformStream({
		transform(chunk, output) {
			onProgress(size += chunk.length);
			output.enqueue(chunk);
		},
	});
	const headers = { 'Content-Type': 'application/octet-stream' };
	const file = await new Response(response.body.pipeThrough(counter), { headers }).blob()
		.catch(broken);
	return { file, problems: response.headers.get('Raftactor-Problem')?.split(/, */) ?? [] };
}

// backUp saves a backup as a file. A backup may take any time, so only the operator gives up.
export async function backUp(group) {
	const text = 'The backup is being downloaded.', control = new AbortController();
	const notice = addNotice(text, () => control.abort());
	try {
		const { file, problems } = await download(group, control.signal,
			(size) => showProgress(notice, text, bytes(size)));
		const href = URL.createObjectURL(file);
		make('a', { href, download: `${group}.backup` }).click();
		setTimeout(() => URL.revokeObjectURL(href), 60_000);
		showOutcome(notice, {
			level: problems.length ? 'warning' : 'good',
			title: `The backup was downloaded (${bytes(file.size)}).`,
			detail: problems.map((kind) => doubts[kind] ?? kind).join(' '),
		});
	} catch ({ message: detail }) {
		showOutcome(notice, { level: 'bad', title: 'The backup was not downloaded.', detail });
	}
}
