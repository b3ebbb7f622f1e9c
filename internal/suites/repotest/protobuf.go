package repotest

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// MessageFacts returns the facts for [LostFacts] about the linked protobuf packages with a prefix.
// The facts name neither files nor Go packages, so a message may move.
func MessageFacts(prefix string) (facts []string) {
	for file := range protoregistry.GlobalFiles.RangeFiles {
		if strings.HasPrefix(string(file.Package()), prefix) {
			facts = append(facts, protobufFacts(file.Messages(), file.Enums())...)
		}
	}
	return facts
}

func protobufFacts(
	messages protoreflect.MessageDescriptors, enums protoreflect.EnumDescriptors,
) (facts []string) {
	for i := range enums.Len() {
		enum := enums.Get(i)
		for k := range enum.Values().Len() {
			v := enum.Values().Get(k)
			facts = append(facts, fmt.Sprintf("%s: %s = %d", enum.FullName(), v.Name(), v.Number()))
		}
	}
	for i := range messages.Len() {
		message := messages.Get(i)
		facts = append(facts, string(message.FullName()))
		for k := range message.Fields().Len() {
			facts = append(facts, fieldFact(message.Fields().Get(k)))
		}
		facts = append(facts, protobufFacts(message.Messages(), message.Enums())...)
	}
	return facts
}

func fieldFact(f protoreflect.FieldDescriptor) string {
	fact := fmt.Sprintf("%s = %d, JSON %s, %v %v",
		f.FullName(), f.Number(), f.JSONName(), f.Cardinality(), f.Kind())
	if f.Message() != nil {
		fact += " " + string(f.Message().FullName())
	}
	if f.Enum() != nil {
		fact += " " + string(f.Enum().FullName())
	}
	if f.ContainingOneof() != nil {
		fact += ", oneof " + string(f.ContainingOneof().Name())
	}
	return fact
}
