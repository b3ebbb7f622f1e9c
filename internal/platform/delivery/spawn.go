package delivery

import (
	"github.com/asynkron/protoactor-go/actor"
)

// Spawn is the [actor.SpawnFunc] of this module's actors. With a meter provider, Proto.Actor's
// default spawner (until 2025) registers a callback for each actor, and never removes it. The actor
// would stay in memory with everything that it refers to. Spawn therefore gives the actor a copy of
// its system without the provider.
func Spawn(
	system *actor.ActorSystem, name string, props *actor.Props, parent actor.SpawnerContext,
) (*actor.PID, error) {
	if system.Config.MetricsProvider != nil {
		view, config := *system, *system.Config
		view.Config, config.MetricsProvider = &config, nil
		system = &view
	}
	return actor.DefaultSpawner(system, name, props, parent)
}
