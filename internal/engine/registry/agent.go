package registry

// AgentName is the name of the process that answers the requests to all members of an actor system.
// It has the form of a raft actor's child, so that it has the same route. No group's name begins
// with a dot.
const AgentName = "raft/.system/1/agent"
