package main

import (
	"context"
	"fmt"
	"strings"

	"example.com/raftactor"
)

// A subject is a type of state, with the cheapest ways to read and to watch a part of it.
type subject[S any] struct {
	set func(s *S, key, value string)
	get func(ctx context.Context, v *value[S], key string) (string, error)
	// watchKey and watchPrefix call seen for each answer, until ctx is done.
	watchKey, watchPrefix watch[S]
}

type (
	value[S any] = raftactor.Value[S, command, bool]
	watch[S any] func(ctx context.Context, v *value[S], argument string, seen func()) error
)

// A command sets Count keys, beginning with the number First.
type command struct{ First, Count int }

type goMap struct{ Entries map[string]string }

func (s *goMap) set(key, value string) {
	if s.Entries == nil {
		s.Entries = map[string]string{}
	}
	s.Entries[key] = value
}

// keyOf and valueOf make an entry of 118 bytes in JSON.
func keyOf(number int) string   { return fmt.Sprintf("key/%08d", number) }
func valueOf(key string) string { return key + strings.Repeat("v", 88) }

// prefixOf returns a prefix of ten keys.
func prefixOf(number int) string { return fmt.Sprintf("key/%07d", number) }
