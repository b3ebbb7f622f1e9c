package protoremote

import (
	"errors"
	"maps"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"weak"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
)

// A remote.Remote does not reveal its configuration, and a configuration does not know its actor
// system. But a Remote lists the kinds of its configuration. Prepare therefore labels each
// configuration with a kind of a unique name, by which this file finds the configuration again.

// labelPrefix begins the name of that kind.
const labelPrefix = "raftactor-prepared-"

var (
	// labelled maps each label to the weak.Pointer of its configuration.
	labelled sync.Map
	// labelCount is guarded by preparing.
	labelCount int
)

// The errors of [ConfigOf].
var (
	ErrNoRemoting = errors.New("the actor system has no remoting")
	ErrUnprepared = errors.New("Proto.Actor's remoting lacks remoting.Prepare: pass that option " +
		"last to remote.Configure, or call it with the finished configuration before " +
		"remote.NewRemote")
)

// ConfigOf returns the prepared configuration of a system's remoting, which need not have started.
func ConfigOf(system *actor.ActorSystem) (*remote.Config, error) {
	r := remoteOf(system)
	if r == nil {
		return nil, ErrNoRemoting
	}
	preparing.Lock()
	defer preparing.Unlock()
	for _, kind := range r.GetKnownKinds() {
		if config := configNamed(kind); config != nil && hasClientOptions(config) &&
			hasServerOptions(config) {
			return config, nil
		}
	}
	return nil, ErrUnprepared
}

// remoteOf returns the remoting of a system, or nil.
func remoteOf(system *actor.ActorSystem) *remote.Remote {
	r, _ := system.Extensions.Get(new(remote.Remote).ExtensionID()).(*remote.Remote)
	return r
}

// label gives a configuration its label, unless it has one. A copy of a configuration gets a new
// label. The caller holds preparing.
func label(config *remote.Config) {
	for kind := range config.Kinds {
		if configNamed(kind) == config {
			return
		}
	}
	labelCount++
	name := labelPrefix + strconv.Itoa(labelCount)
	kinds := map[string]*actor.Props{}
	maps.Copy(kinds, config.Kinds)
	maps.DeleteFunc(kinds, func(kind string, _ *actor.Props) bool {
		return strings.HasPrefix(kind, labelPrefix)
	})
	kinds[name] = actor.PropsFromFunc(func(ctx actor.Context) { ctx.Stop(ctx.Self()) })
	config.Kinds = kinds
	labelled.Store(name, weak.Make(config))
	runtime.AddCleanup(config, func(name string) { labelled.Delete(name) }, name)
}

// configNamed returns the configuration that has a label, or nil.
func configNamed(kind string) *remote.Config {
	if config, ok := labelled.Load(kind); ok {
		return config.(weak.Pointer[remote.Config]).Value()
	}
	return nil
}
