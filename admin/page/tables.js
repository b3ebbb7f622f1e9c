// The program's own tables.

import { count, find, make, put } from './format.js';

const rowsMax = 25; // until the reader asks for all

function newSection() {
	const section = make('section', {},
		make('div', { class: 'heading' }, make('h2'), make('p', {}, make('strong'))),
		make('table', { role: 'table' },
			make('thead', { role: 'rowgroup' }), make('tbody', { role: 'rowgroup' })),
		make('button', { type: 'button', class: 'more' }));
	section.lastChild.onclick = () => {
		section.isComplete = true;
		fill(section, section.table);
	};
	return section;
}

const row = ({ cells, is_problem }, columns) =>
	make('tr', { role: 'row', class: is_problem ? 'problem' : '' }, ...cells.map((text, i) =>
		make('td', { role: 'cell', 'data-name': columns[i] ?? '' }, make('span', {}, text))));

function fill(section, table) {
	const { title, columns, rows } = section.table = table;
	const problems = rows.filter((r) => r.is_problem);
	const shown = [...problems, ...rows.filter((r) => !r.is_problem)]
		.slice(0, section.isComplete ? rows.length : rowsMax);
	section.setAttribute('aria-label', title);
	put(section.querySelector('h2'), title);
	put(section.querySelector('strong'), !problems.length ? ''
		: `${count(problems.length)} ${problems.length === 1 ? 'problem' : 'problems'}`);
	section.querySelector('thead').replaceChildren(make('tr', { role: 'row' },
		...columns.map((name) => make('th', { role: 'columnheader', scope: 'col' }, name))));
	section.querySelector('tbody').replaceChildren(...shown.map((r) => row(r, columns)));
	put(section.lastChild, `Show all ${count(rows.length)}`).hidden = shown.length === rows.length;
}

// showTables updates the tables. It leaves an equal one alone, so that a selection stays.
export function showTables(tables) {
	const place = find('tables');
	while (place.children.length > tables.length) place.lastChild.remove();
	tables.forEach((table, i) => {
		const section = place.children[i] ?? place.appendChild(newSection());
		if (JSON.stringify(section.table) !== JSON.stringify(table)) fill(section, table);
	});
}
