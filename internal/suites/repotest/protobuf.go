package repotest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// reservedNumbersMax limits the facts about one reserved range, because "to max" has 2^29 numbers.
const reservedNumbersMax = 1000

// fieldPattern finds the message, the name and the number in a result of fieldFact.
var fieldPattern = regexp.MustCompile(`^(\S+)\.(\w+) = (\d+), JSON `)

// ExpectReleasedMessages fails the test if the linked protobuf packages with a prefix have lost a
// fact of the last release. No list can accept such a break. A field may be retired by reserving
// both its number and its name. The reservations are facts, too, so they stay in later releases.
func ExpectReleasedMessages(t *testing.T, prefix string) {
	t.Helper()
	today := messageFacts(prefix)
	for _, fact := range LostFacts(t, today) {
		if !isRetiredField(fact, today) {
			t.Errorf("released, but changed or removed: %s: restore it; "+
				"to retire a field, reserve both its number and its name", fact)
		}
	}
}

// isRetiredField reports whether a fact is about a field whose number and name are reserved today.
func isRetiredField(fact string, today []string) bool {
	field := fieldPattern.FindStringSubmatch(fact)
	if field == nil {
		return false
	}
	message, name, number := field[1], field[2], field[3]
	return slices.Contains(today, reservedFact(message, number)) &&
		slices.Contains(today, reservedFact(message, name))
}

// messageFacts names neither files nor Go packages, so a message may move.
func messageFacts(prefix string) (facts []string) {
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
		facts = append(facts, reservedFacts(message)...)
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

// reservedFacts has a fact for each number, so that adjacent ranges may be joined.
func reservedFacts(m protoreflect.MessageDescriptor) (facts []string) {
	message := string(m.FullName())
	for k := range m.ReservedRanges().Len() {
		bounds := m.ReservedRanges().Get(k)
		for number := bounds[0]; number < min(bounds[1], bounds[0]+reservedNumbersMax); number++ {
			facts = append(facts, reservedFact(message, fmt.Sprint(number)))
		}
	}
	for k := range m.ReservedNames().Len() {
		facts = append(facts, reservedFact(message, string(m.ReservedNames().Get(k))))
	}
	return facts
}

func reservedFact(message, numberOrName string) string {
	return message + ": reserved " + numberOrName
}
