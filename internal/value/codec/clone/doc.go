// Package clone makes deep copies: of a value that a command takes from a Map during a snapshot
// ([Of]), of a whole state for an encoder ([NewState]), and of a decoded command for each of its
// receivers ([Copier]).
package clone
