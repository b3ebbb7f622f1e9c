// The program's own tables.

import { find, keepFocus, make, put } from './elements.js';
import { count } from './format.js';

const rowsMax = 25; // until the reader asks for all

function newSection() {
	const section = make('section', {},
		make('div', { class: 'heading' }, make('h2'), make('p', {}, make('strong'))),
		make('table', { role: 'table' },
			make('thead', { role: 'rowgroup' }), make('tbody', { role: 'rowgroup' })),
		make('button', { type: 'button', class: 'more' }));
	section.lastChild.onclick = () => {
		section.isComplete = true;
		keepFocus(() => fill(section, section.table));
	};
	return section;
}

const row = ({ cells, is_problem }, columns) =>
	make('tr', { role: 'row', class: is_problem ? 'problem' : '', 'data-key': cells[0] ?? '' },
		...cells.map((text, i) =>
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
	put(section.querySelector('thead'), make('tr', { role: 'row' },
		...columns.map((name) => make('th', { role: 'columnheader', scope: 'col' }, name))));
	put(section.querySelector('tbody'), ...shown.map((r) => row(r, columns)));
	put(section.lastChild, `Show all ${count(rows.length)}`).hidden = shown.length === rows.length;
}

export function showTables(tables) {
	const place = find('tables');
	while (place.children.length > tables.length) place.lastChild.remove();
	tables.forEach((table, i) => fill(place.children[i] ?? place.appendChild(newSection()), table));
}
