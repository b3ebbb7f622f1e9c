// The verdict at the top of a page, and in the title and the icon of its tab.

import { find, put } from './elements.js';

const icons = {
	good: 'M6 12.5l4 4L18 8',
	warning: 'M12 6v7.5M12 17.5v.5',
	bad: 'M7.5 7.5l9 9M16.5 7.5l-9 9',
	lost: 'M6 12h.5M12 12h.5M18 12h.5',
};
const colours = { good: '#18794e', warning: '#ffc53d', bad: '#ce2c31', lost: '#60656c' };

// showVerdict shows the verdict on a group, or without one the verdict on all groups.
export function showVerdict({ level, title, reason }, group) {
	document.title = group ? `${group}: ${title}` : title;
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
