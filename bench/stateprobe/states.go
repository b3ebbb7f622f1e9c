package main

import (
	"context"
	"strings"

	"example.com/raftactor"
)

var subjects = map[string]func(settings, results) error{
	"map": withQueries((*goMap).set, (*goMap).get, (*goMap).list).measure,
	"Map": withQueries((*orderedMap).set, (*orderedMap).get, (*orderedMap).list).measure,
}

func withQueries[S any](
	set func(s *S, key, value string),
	get func(s *S, key string) (string, error),
	list func(s *S, prefix string) (map[string]string, error),
) subject[S] {
	key, prefix := raftactor.NewQuery("key", get), raftactor.NewQuery("prefix", list)
	return subject[S]{
		set: set, watchKey: watchOf(key), watchPrefix: watchOf(prefix),
		get: func(ctx context.Context, v *value[S], name string) (string, error) {
			return key.Get(ctx, v, name)
		},
	}
}

func watchOf[S, T any](q *raftactor.Query[S, string, T]) watch[S] {
	return func(ctx context.Context, v *value[S], argument string, seen func()) error {
		for _, err := range q.Watch(ctx, v, argument) {
			if err != nil {
				return err
			}
			seen()
		}
		return nil
	}
}

func (s *goMap) get(key string) (string, error) { return s.Entries[key], nil }

func (s *goMap) list(prefix string) (map[string]string, error) {
	found := map[string]string{}
	for key, value := range s.Entries {
		if strings.HasPrefix(key, prefix) {
			found[key] = value
		}
	}
	return found, nil
}

type orderedMap struct{ Entries raftactor.Map[string, string] }

func (s *orderedMap) set(key, value string) { s.Entries.Set(key, value) }

func (s *orderedMap) get(key string) (string, error) {
	value, _ := s.Entries.Get(key)
	return value, nil
}

func (s *orderedMap) list(prefix string) (map[string]string, error) {
	found := map[string]string{}
	for key, value := range s.Entries.From(prefix) {
		if !strings.HasPrefix(key, prefix) {
			break
		}
		found[key] = value
	}
	return found, nil
}
