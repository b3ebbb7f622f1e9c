// The buttons that change the group. A dialog names the consequence first.

import { find, make, put, query } from './format.js';

const dialog = find('dialog'), form = dialog.querySelector('form');
let group; // the name in the latest status

async function send(method, path, parameters, done) {
	put(find('notice'), 'Please wait.');
	try {
		const response = await fetch(`${path}?${query({ group, ...parameters })}`, { method });
		put(find('notice'), response.ok ? done : await response.text());
	} catch {
		put(find('notice'), 'This process does not answer. The change may still happen.');
	}
}

// ask opens the dialog. After the confirmation, it calls act with the fields.
function ask({ question, consequence, confirm, isDangerous = false, hasFields = false }, act) {
	put(find('question'), question);
	put(find('consequence'), consequence);
	put(find('confirm'), confirm).classList.toggle('dangerous', isDangerous);
	find('fields').hidden = find('fields').inert = !hasFields;
	for (const input of form.querySelectorAll('input')) input.disabled = !hasFields;
	form.reset();
	form.onsubmit = (event) => {
		event.preventDefault();
		dialog.close();
		act(Object.fromEntries(new FormData(form)));
	};
	dialog.showModal();
}

find('cancel').onclick = () => dialog.close();

// afterRemoval returns what the group may lose without a voter.
function afterRemoval(m, status) {
	const voters = status.members.filter((o) => o.leader_view.voter && o.id !== m.id).length;
	const spare = Math.max(0, Math.ceil(voters / 2) - 1);
	return (m.leader_view.voter
		? `The group then has ${voters === 1 ? 'one voter' : `${voters} voters`}, and may lose ` +
			`${spare || 'none'} of them. `
		: '') + `The process of member ${m.id} runs until you stop it.`;
}

const actions = [
	{
		name: 'Make leader', permission: 'transfer',
		isOffered: (m, { leader }) =>
			leader && leader !== m.id && m.is_answering && m.leader_view.voter &&
			m.status.priority !== -1, // it never leads
		act: ({ id }) => ask({
			question: `Make member ${id} the leader?`,
			consequence: 'Writes pause until it leads. This takes some milliseconds.',
			confirm: 'Make leader',
		}, () => send('POST', 'transfer', { id }, `Member ${id} leads.`)),
	},
	{
		name: 'Make voter', permission: 'members',
		isOffered: (m) => m.is_answering && !m.leader_view.voter,
		act: ({ id, leader_view: { address } }) => send('POST', 'members',
			{ id, address, voter: true }, `Member ${id} is a voter.`),
	},
	{
		name: 'Remove', permission: 'members',
		isOffered: (m, status) => status.members.length > 1,
		act: (m, status) => ask({
			question: `Remove member ${m.id} from the group?`, consequence: afterRemoval(m, status),
			confirm: `Remove member ${m.id}`, isDangerous: true,
		}, () => send('DELETE', 'members', { id: m.id }, `Member ${m.id} is removed.`)),
	},
];

// showActions updates the buttons of a member. It keeps them, so that they keep the focus.
export function showActions(row, m, status) {
	const place = row.lastChild;
	if (!place.firstChild) {
		place.append(...actions.map(({ name }) =>
			make('button', { type: 'button', 'aria-label': `${name}: member ${m.id}` }, name)));
	}
	actions.forEach(({ permission, isOffered, act }, i) => {
		const button = place.children[i];
		button.hidden = !status.allowed.includes(permission) || !isOffered(m, status);
		button.onclick = () => act(m, status);
	});
}

// showGroupActions updates the buttons of the group.
export function showGroupActions({ allowed, self, group: name }) {
	group = name;
	find('snapshot').hidden = !self || !allowed.includes('snapshot');
	find('snapshot').onclick = () =>
		send('POST', 'snapshot', {}, `Member ${self} has saved a snapshot.`);
	find('add').hidden = !allowed.includes('members');
	find('backup').hidden = !allowed.includes('backup');
	find('backup').action = `backup?${query({ group })}`;
}

find('add').onclick = () => ask({
	question: 'Add a member', confirm: 'Add member', hasFields: true,
	consequence: 'It gets all data, and has no vote at first. ' +
		'A process that starts with the option Join adds itself.',
}, (fields) => send('POST', 'members', fields, `Member ${fields.id} is added.`));
