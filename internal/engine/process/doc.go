// Package process contains the names of the members' actors, and the small processes and wrappers
// that the actors of a member or a client share.
package process
