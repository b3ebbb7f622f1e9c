package registry

// AgentName is the name of the process that answers the requests to all members of an actor system.
// It looks like the name of a raft actor's child, so that messages to it are routed like messages
// to members. It cannot collide with a member, because no group's name begins with a dot.
const AgentName = "raft/.system/1/agent"
