package durable

import "regexp"

// namePrefix begins the name of an activation's actor. The kind, the identity and a number follow.
const namePrefix = "durable/"

// actorName matches that name, and the names of the actor's descendants with their further parts.
var actorName = regexp.MustCompile(`^` + namePrefix + `(?s:([^/]*)/.*?\$[\w~+]+(/.*)?)$`)

// KindOfActor returns the kind of the durable grain whose actor has a name, or "".
func KindOfActor(name string) string {
	if parts := actorName.FindStringSubmatch(name); parts != nil && parts[2] == "" {
		return parts[1]
	}
	return ""
}
