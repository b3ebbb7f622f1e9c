//go:build released

package main

import "context"

// The first release has no queries, so a reader and a watcher get the whole state.
var subjects = map[string]func(settings, results) error{
	"map": subject[goMap]{
		set: (*goMap).set, get: readKey, watchKey: watchAll, watchPrefix: watchAll, copies: true,
	}.measure,
}

func readKey(ctx context.Context, v *value[goMap], key string) (found string, err error) {
	err = v.Read(ctx, func(s *goMap) { found = s.Entries[key] })
	return found, err
}

func watchAll(ctx context.Context, v *value[goMap], _ string, seen func()) error {
	for _, err := range v.Watch(ctx) {
		if err != nil {
			return err
		}
		seen()
	}
	return nil
}
