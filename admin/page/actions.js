// The buttons that change the group. A dialog names the consequence first.

import { find, make, put } from './elements.js';
import { backUp, change } from './requests.js';

const dialog = find('dialog'), form = dialog.querySelector('form');
let latest; // the latest status
let describe; // returns the open dialog's consequence for a status, or '' if there is none

const member = (status, id) => status.members.find((m) => m.id === Number(id));

const send = (outcome, method, path, parameters) =>
	change(outcome, method, path, { ...parameters, group: latest.group });

// ask opens the dialog. After the confirmation, it calls act with the fields.
function ask({ question, consequence, confirm, isDangerous = false, hasFields = false }, act) {
	describe = consequence;
	put(find('question'), question);
	showConsequence(describe(latest));
	put(find('confirm'), confirm).classList.toggle('dangerous', isDangerous);
	find('fields').hidden = find('fields').inert = !hasFields;
	for (const input of form.querySelectorAll('input')) input.disabled = !hasFields;
	form.reset();
	form.onsubmit = (event) => {
		event.preventDefault();
		closeDialog();
		act(Object.fromEntries(new FormData(form)));
	};
	dialog.showModal();
}

function showConsequence(text, otherwise = 'The group has changed: this is not possible now.') {
	put(find('consequence'), text || otherwise);
	find('confirm').disabled = !text;
}

// closeDialog returns the focus to the dialog's button, or to its section if the button is gone.
function closeDialog() {
	dialog.close();
	if (!find('membership').contains(document.activeElement)) {
		find('membership').focus({ preventScroll: true });
	}
}

find('cancel').onclick = dialog.oncancel = closeDialog;

// remainingVoters describes the group without one of its voters.
function remainingVoters({ id, after_removal: { voters, working, spare } }, { members }) {
	const silent = members.filter((m) => m.id !== id && m.leader_view.voter && !m.is_answering);
	const group = `The group then has ${voters === 1 ? 'one voter' : `${voters} voters`}`;
	return [
		working < voters ? `${group}, but ${working || 'none'} at work.` : `${group}.`,
		...silent.map((m) => `Member ${m.id} does not answer.`),
		spare < 0 ? 'That is too few, so repair the other voters first.'
			: `It may lose ${spare || 'none'} of those at work.`,
	].join(' ');
}

function afterRemoval(m, status) {
	const own = m.is_answering
		? `Member ${m.id} answers, and its process runs until you stop it.`
		: `Member ${m.id} does not answer. If it is only stopped or cut off, bring it back.`;
	return m.leader_view.voter ? `${own} ${remainingVoters(m, status)}` : own;
}

// Any other DIVERGED names a peer, and does not show which state is right.
const isOutvoted = ({ status: { problems = [] } }) =>
	problems.some((p) => p.kind === 'DIVERGED' && !Number(p.member));

// An action with a dialog has a question. The functions get a member and the status.
const actions = [
	{
		name: 'Make leader', permission: 'transfer',
		isOffered: (m, { leader }) =>
			leader && leader !== m.id && m.is_answering && m.leader_view.voter &&
			m.status.priority !== -1 && !isOutvoted(m), // neither can lead
		question: ({ id }) => ({
			question: `Make member ${id} the leader?`, confirm: 'Make leader',
		}),
		consequence: () => 'Writes pause until it leads. This takes some milliseconds.',
		act: ({ id }) => send({
			subject: `Member ${id}`, result: 'made the leader', holds: (s) => s.leader === id,
		}, 'POST', 'transfer', { id }),
	},
	{
		name: 'Make voter', permission: 'members',
		isOffered: (m) => m.is_answering && !m.leader_view.voter,
		act: ({ id, leader_view: { address } }) => send({
			subject: `Member ${id}`, result: 'made a voter',
			holds: (s) => member(s, id)?.leader_view.voter,
		}, 'POST', 'members', { id, address, voter: true }),
	},
	{
		name: 'Remove', permission: 'members', isDangerous: true,
		isOffered: (m) => m.after_removal.voters > 0,
		question: ({ id }) => ({
			question: `Remove member ${id} from the group?`, confirm: `Remove member ${id}`,
		}),
		consequence: afterRemoval,
		act: ({ id }) => send({
			subject: `Member ${id}`, result: 'removed', holds: (s) => !member(s, id),
		}, 'DELETE', 'members', { id }),
	},
];

// begin performs an action on a member, or asks first. The dialog follows the group's status.
function begin({ isOffered, question, consequence, isDangerous, act }, m) {
	if (!question) return act(m);
	return ask({
		...question(m), isDangerous,
		consequence(status) {
			const now = member(status, m.id);
			return now && isOffered(now, status) ? consequence(now, status) : '';
		},
	}, () => act(m));
}

// showActions updates the buttons of a member. It keeps them, so that they keep the focus.
export function showActions(row, m, status) {
	const place = row.lastChild;
	if (!place.firstChild) {
		place.append(...actions.map(({ name, isDangerous }) => make('button', {
			type: 'button', 'aria-label': `${name}: member ${m.id}`,
			class: isDangerous ? 'dangerous' : '',
		}, name)));
	}
	actions.forEach((action, i) => {
		const button = place.children[i];
		button.hidden = !status.allowed.includes(action.permission) || !action.isOffered(m, status);
		button.onclick = () => begin(action, m);
	});
}

function setDisabled(isDisabled) {
	for (const b of find('membership').querySelectorAll('button')) b.disabled = isDisabled;
}

// showGroupActions updates the buttons of the group and the dialog, and enables all buttons.
export function showGroupActions(status) {
	const { allowed, self } = latest = status;
	find('snapshot').hidden = !self || !allowed.includes('snapshot');
	find('add').hidden = !allowed.includes('members');
	find('backup').hidden = !allowed.includes('backup');
	setDisabled(false);
	if (dialog.open) showConsequence(describe(status));
}

// disableActions disables all buttons until the next status.
export function disableActions() {
	setDisabled(true);
	showConsequence('', 'This page has lost its connection, and does not know the group now.');
}

find('backup').onclick = () => backUp(latest.group);
find('snapshot').onclick = () =>
	send({ subject: `The snapshot of member ${latest.self}`, result: 'saved' }, 'POST', 'snapshot');
find('add').onclick = () => ask({
	question: 'Add a member', confirm: 'Add member', hasFields: true,
	consequence: () => 'It gets all data, and has no vote at first. ' +
		'A process that starts with the option Join adds itself.',
}, ({ id, address }) => send({
	subject: `Member ${id}`, result: 'added', holds: (s) => member(s, id),
}, 'POST', 'members', { id, address }));
