package stats

import (
	"errors"
	"reflect"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"
	"go.opentelemetry.io/otel"

	"example.com/raftactor/internal/platform/logging"
	"example.com/raftactor/internal/platform/persystem"
)

// placeholderPackage contains the meters that OpenTelemetry returns until a global provider is set.
const placeholderPackage = "go.opentelemetry.io/otel/internal/global"

// leakingMetrics is [actor.Metrics] in the versions of Proto.Actor that register a callback for
// each actor. Later versions have neither the callback nor the second method.
type leakingMetrics interface {
	Enabled() bool
	PrepareMailboxLengthGauge()
}

var errLeak = errors.New("this version of protoactor-go frees no stopped actor or grain while " +
	"only the actor system has a meter provider: call otel.SetMeterProvider before you create " +
	"the actor system, with the same provider or with noop.NewMeterProvider()")

// CheckLeak returns an error with the remedy if an actor system keeps its stopped actors in memory.
//
// If the system has a meter provider, protoactor-go of 2024 registers a callback for each actor at
// the global provider, and never removes it. The callback names no instrument, so the SDK drops it.
// But while no global provider is set, OpenTelemetry's placeholder keeps each callback, and with it
// the actor. The global provider belongs to the program, so the library does not set it.
func CheckLeak(system *actor.ActorSystem) error {
	if keepsStoppedActors(system) {
		return errLeak
	}
	return nil
}

var hasWarnedOfLeak = persystem.NewSlot[atomic.Bool](nil)

// WarnOfLeak logs the error of [CheckLeak] as a warning, once for each system. It does not block. A
// nil logger means the system's.
func WarnOfLeak(logger hclog.Logger, system *actor.ActorSystem) {
	if err := CheckLeak(system); err != nil && !hasWarnedOfLeak.Of(system).Swap(true) {
		logging.NewLogger(logger, system).Warn("memory leak: " + err.Error())
	}
}

func keepsStoppedActors(system *actor.ActorSystem) bool {
	if system.Config.MetricsProvider == nil {
		return false
	}
	extension, ok := system.Extensions.Get(new(actor.Metrics).ExtensionID()).(leakingMetrics)
	if !ok || !extension.Enabled() {
		return false
	}
	// OpenTelemetry has no function that reports whether a global provider is set.
	meter := reflect.TypeOf(otel.Meter("protoactor"))
	return meter.Kind() == reflect.Pointer && meter.Elem().PkgPath() == placeholderPackage
}
