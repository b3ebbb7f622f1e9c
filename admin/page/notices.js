// The notices about actions. They lie over the page, so that they are visible at any scroll
// position. An outcome has its time and is in the past tense, because it stays for a while.

import { find, make, put } from './elements.js';
import { clock } from './format.js';

const viewAgeMax = 2000; // ms for which a status may still show the group before an action

const place = find('notices');

// addNotice replaces the outcomes of earlier actions with a new notice. With onCancel, the notice
// offers to cancel its action.
export function addNotice(text, onCancel) {
	for (const old of place.querySelectorAll('.notice:not([data-level=pending])')) old.remove();
	const notice = make('div', { class: 'notice' }, make('p'), make('button', { type: 'button' }));
	notice.dataset.level = 'pending';
	put(notice.lastChild, 'Cancel').hidden = !onCancel;
	notice.lastChild.onclick = () => {
		onCancel?.();
		remove(notice);
	};
	showProgress(notice, text);
	place.append(notice);
	return notice;
}

// showProgress shows an open action. A screen reader skips the amount, which changes often.
export function showProgress(notice, text, amount = '') {
	put(notice.firstChild, text, ' ', make('span', { 'aria-hidden': true }, amount));
}

// showOutcome shows the end of an action. The notice stays until the operator dismisses it, or
// until holds returns false for a status.
export function showOutcome(notice, { level, title, detail = '', holds }) {
	Object.assign(notice, { holds, endedAt: performance.now() });
	notice.dataset.level = level;
	put(notice.firstChild, make('strong', {}, title), ` ${detail} `,
		make('small', {}, clock(Date.now())));
	put(notice.lastChild, 'Dismiss').hidden = false;
}

// removeOutdatedNotices removes the notices that a status contradicts.
export function removeOutdatedNotices(status) {
	for (const notice of [...place.children]) {
		const isOld = performance.now() - notice.endedAt > viewAgeMax;
		if (notice.holds?.(status)) notice.endedAt = -Infinity; // the status has caught up
		else if (notice.holds && isOld) remove(notice);
	}
}

function remove(notice) {
	if (notice.contains(document.activeElement)) find('membership').focus({ preventScroll: true });
	notice.remove();
}
