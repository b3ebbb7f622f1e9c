// Elements, and updates that leave the reader's selection and focus alone.

export const find = (id) => document.getElementById(id);

// make returns an element. Strings among the children become text, never HTML.
export function make(tag, attributes = {}, ...children) {
	const isDrawing = ['svg', 'path', 'rect', 'line'].includes(tag);
	const element = isDrawing
		? document.createElementNS('http://www.w3.org/2000/svg', tag)
		: document.createElement(tag);
	for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
	element.append(...children);
	return element;
}

// edit replaces only the part of a text that has changed, such as a duration in a sentence.
function edit(node, text) {
	const old = node.data, length = Math.min(old.length, text.length);
	if (old === text) return; // a screen reader would repeat it
	let start = 0, end = 0;
	while (start < length && old[start] === text[start]) start++;
	while (start + end < length && old.at(-end - 1) === text.at(-end - 1)) end++;
	node.replaceData(start, old.length - start - end, text.slice(start, text.length - end));
}

// shell returns the tag and the attributes of an element, or undefined for a text.
const shell = (node) => node.cloneNode().outerHTML;

// put gives an element new content, which has no event handlers. It keeps each child that has the
// same tag and attributes as a new one, so the items of a list need the attribute data-key.
export function put(element, ...content) {
	const old = Map.groupBy(element.childNodes, shell);
	const children = content.map((item) => {
		const child = item instanceof Node ? item : new Text(item);
		const kept = old.get(shell(child))?.shift();
		if (kept instanceof Text) edit(kept, child.data);
		else if (kept) put(kept, ...child.childNodes);
		return kept ?? child;
	});
	for (const child of [...old.values()].flat()) child.remove();
	let next = element.firstChild;
	for (const child of children) {
		if (child === next) next = child.nextSibling;
		else element.insertBefore(child, next);
	}
	return element;
}

// keepFocus calls change. If that hides, disables or removes the element with the focus, its
// section or dialog gets the focus, so that the keyboard continues from there.
export function keepFocus(change) {
	const element = document.activeElement, place = element.closest('section, dialog');
	change();
	if (!place) return;
	const isUsable = element.checkVisibility() && !element.disabled;
	if (!isUsable) place.tabIndex = -1;
	const target = isUsable ? element : place;
	if (document.activeElement !== target) target.focus({ preventScroll: true });
}
