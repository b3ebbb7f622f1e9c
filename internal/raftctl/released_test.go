package raftctl

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"example.com/raftactor/internal/suites/repotest"
)

// shortestCall starts a fact with only the required arguments of a command. They must still parse:
// a later release may require fewer, but not more.
const shortestCall = "shortest call: "

func TestReleasedCommandsStay(t *testing.T) {
	facts := []string{fmt.Sprint("exit codes: ", exitOK, exitFailed, exitUsage)}
	facts = append(facts, commandFacts("raftctl", newParser(&commands{}).Model.Node)...)
	breaks := slices.DeleteFunc(repotest.LostFacts(t, facts), func(fact string) bool {
		call, isCall := strings.CutPrefix(fact, shortestCall)
		return isCall && stillParses(t, call)
	})
	repotest.ExpectAccepted(t, repotest.Raftctl, breaks)
}

// stillParses reports whether raftctl accepts a released call, and otherwise logs the reason.
func stillParses(t *testing.T, call string) bool {
	if strings.Contains(call, " --at=") {
		call += " --insecure" // each release has needed this or --tls
	}
	// The record lists both of two required flags that exclude each other.
	for _, either := range []string{"--group=1", "--all"} {
		call := strings.Replace(call, "--group=1 --all=1", either, 1)
		if _, err := newParser(&commands{}).Parse(strings.Fields(call)[1:]); err != nil {
			t.Logf("%s: %v", call, err)
			return false
		}
	}
	return true
}

func commandFacts(path string, command *kong.Node) (facts []string) {
	for _, child := range command.Children {
		for _, name := range append([]string{child.Name}, child.Aliases...) {
			facts = append(facts, commandFacts(path+" "+name, child)...)
		}
	}
	if !command.Leaf() {
		return facts
	}
	call := shortestCall + path
	for _, flag := range slices.Concat(command.AllFlags(false)...) {
		for _, name := range append([]string{flag.Name}, flag.Aliases...) {
			subject := path + " --" + name
			facts = append(facts, valueFacts(subject, flag.Value)...)
			if flag.Short != 0 {
				facts = append(facts, fmt.Sprintf("%s: short -%c", subject, flag.Short))
			}
		}
		if flag.Required {
			call += " --" + flag.Name + "=1"
		}
	}
	for i, argument := range command.Positional {
		subject := fmt.Sprintf("%s argument %d <%s>", path, i+1, argument.Name)
		facts = append(facts, valueFacts(subject, argument)...)
		if argument.Required {
			call += " 1"
		}
	}
	return append(facts, call)
}

func valueFacts(subject string, v *kong.Value) []string {
	kind := v.Target.Kind().String()
	if v.IsSlice() || v.Target.Kind() == reflect.Int64 { // the kind hides elements and durations
		kind = v.Target.Type().String()
	}
	facts := []string{subject + ": " + kind}
	if !v.Required {
		facts = append(facts, fmt.Sprintf("%s: default %q", subject, v.Default))
	}
	for _, variable := range v.Tag.Envs {
		facts = append(facts, subject+": variable "+variable)
	}
	return facts
}

func newParser(c *commands) *kong.Kong { return kong.Must(c, kong.Bind(newSystem)) }
