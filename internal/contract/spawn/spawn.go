// Package spawn is the library's own entry to the raft actor.
//
// Package member and the test fixtures need settings that raft.Config does not offer, such as a
// keeper or a scheduler. Package raft cannot export a function for them, because all its exported
// names are public forever. It stores that function here instead.
package spawn

import (
	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/config"
)

// RaftActor is raft.Spawn with the internal configuration. Package raft sets it during its
// initialization, so the program must import that package. No other code may assign it.
var RaftActor func(actor.SpawnerContext, config.Config, func() machine.Machine) (*actor.PID, error)
