// Package async calls the application's code on goroutines of its own: its actors with their
// mailboxes and middleware ([Send]), its event handlers ([Queue]) and its logger ([Logger]). Any of
// them may block or panic, and must not hold a member up. [Find] and [IsLocal] know all addresses
// under which the actors of a system receive messages.
package async
