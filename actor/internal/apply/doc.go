// Package apply has the applier: the actor that owns the user's machine. [New] creates it. It gets
// the [Work] of each turn, replies to the requests in it, and reports to the member with messages.
package apply
