package durable

import (
	"cmp"
	"fmt"
	"strings"
	"sync"

	"github.com/asynkron/protoactor-go/cluster"
	"go.opentelemetry.io/otel/codes"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	"go.opentelemetry.io/otel/trace"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"example.com/raftactor/cluster/internal/durable/wire"
)

// The client of a generated grain sends the same message type for all methods, with only the
// method's index. To find the method's name, this file uses the descriptor of the protobuf service,
// which has the same name as the kind.

// servicesByName returns the program's protobuf services, keyed by the result of foldName.
var servicesByName = sync.OnceValue(func() map[string][]protoreflect.ServiceDescriptor {
	services := map[string][]protoreflect.ServiceDescriptor{}
	for file := range protoregistry.GlobalFiles.RangeFiles {
		for k := range file.Services().Len() {
			service := file.Services().Get(k)
			name := foldName(string(service.Name()))
			services[name] = append(services[name], service)
		}
	}
	return services
})

// foldName removes the differences between a name in protobuf and in Go.
func foldName(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", "")) }

// methodOf returns the method name for a call to a generated grain, and otherwise the message's
// type.
func methodOf(call *wire.Letter) string {
	request := &cluster.GrainRequest{}
	if !call.Message.MessageIs(request) || call.Message.UnmarshalTo(request) != nil {
		return string(call.Message.MessageName())
	}
	services, index := servicesByName()[foldName(call.Kind)], int(request.MethodIndex)
	if len(services) != 1 || index < 0 || index >= services[0].Methods().Len() {
		return fmt.Sprint("method", index)
	}
	return string(services[0].Methods().Get(index).Name())
}

// recordError records the error that a method has returned, without its text.
func recordError(span trace.Span, failure *cluster.GrainErrorResponse) {
	reason := shorten(cmp.Or(failure.GetReason(), cluster.ErrorReason_UNKNOWN))
	span.SetAttributes(semconv.RPCResponseStatusCode(reason), semconv.ErrorTypeKey.String(reason))
	span.SetStatus(codes.Error, "")
}
