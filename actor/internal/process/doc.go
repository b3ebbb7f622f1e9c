// Package process has the small processes and wrappers that the actors of a member or a client
// share.
package process
