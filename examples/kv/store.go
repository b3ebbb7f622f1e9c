package main

import (
	"fmt"
	"strings"
	"time"

	"example.com/raftactor"
)

// version is that of this program. Version 1 has keys that expire.
const version = 1

// A store is the replicated state. It is in the memory of each member.
type store struct {
	Revision uint64 // number of changes
	Entries  raftactor.Map[string, entry]
	// Expiring has the keys that expire, in the order of their times.
	Expiring raftactor.Map[string, string] `json:",omitzero"`
}

// An entry is a value, with the revision that the store had after the last change of the key. A
// write replaces the value, and never changes it. So a reader may keep it.
type entry struct {
	Value    []byte    `json:"value"`
	Revision uint64    `json:"revision"`
	Expires  time.Time `json:"expires,omitzero"`
}

// A write sets or deletes a key if it has the expected revision: nil is any, and 0 is no key.
type write struct {
	raftactor.Meta
	Key      string
	Value    []byte
	Delete   bool
	Expected *uint64
	// TTL is the time after which the key is deleted, or zero.
	TTL time.Duration `json:",omitzero"`
	// Expire deletes the keys whose time has come, instead.
	Expire bool `json:",omitzero"`
}

// An outcome has the key's revisions before and after a write. They are equal if nothing changed.
type outcome struct {
	Before, After uint64
	// Expired has the keys that Expire has deleted, each with a revision of its own.
	Expired []string `json:",omitzero"`
}

type value = raftactor.Value[store, write, outcome]

// MinVersion lets all other writes continue while old members are being upgraded.
func (w write) MinVersion() uint32 {
	if w.TTL != 0 || w.Expire {
		return 1
	}
	return 0
}

// entry returns the result of a write that has led to a revision. A deleted key has the zero entry.
func (w write) entry(revision uint64) entry {
	switch {
	case w.Delete:
		return entry{}
	case w.TTL > 0:
		return entry{w.Value, revision, w.Time.Add(w.TTL)}
	default:
		return entry{Value: w.Value, Revision: revision}
	}
}

// position returns the entry's key in Expiring.
func (e entry) position() string {
	return fmt.Sprintf("%020d/%d", e.Expires.UnixMicro(), e.Revision)
}

// apply runs on all members, with the same writes in the same order.
func apply(s *store, w write) (outcome, error) {
	if w.Expire {
		return outcome{Expired: s.expire(w.Time)}, nil
	}
	old, exists := s.Entries.Get(w.Key)
	if w.Expected != nil && *w.Expected != old.Revision || w.Delete && !exists {
		return outcome{Before: old.Revision, After: old.Revision}, nil
	}
	s.Revision++
	next := w.entry(s.Revision)
	if w.Delete {
		s.Entries.Delete(w.Key)
	} else {
		s.Entries.Set(w.Key, next)
	}
	if !old.Expires.IsZero() {
		s.Expiring.Delete(old.position())
	}
	if !next.Expires.IsZero() {
		s.Expiring.Set(next.position(), w.Key)
	}
	return outcome{Before: old.Revision, After: next.Revision}, nil
}

// Limits of one expiry, so that other writes do not wait. The alarm then asks for the next.
const expiredMax, expiredBytesMax = 1000, 64 << 10

// expire deletes keys that are due, and returns them.
func (s *store) expire(now time.Time) (keys []string) {
	bytes := 0
	for position, key := range s.Expiring.All() {
		e, _ := s.Entries.Get(key)
		if e.Expires.After(now) || len(keys) == expiredMax || bytes >= expiredBytesMax {
			break
		}
		s.Revision++
		s.Entries.Delete(key)
		s.Expiring.Delete(position)
		keys, bytes = append(keys, key), bytes+len(key)
	}
	return keys
}

// Alarm has the leader propose Expire when the first key is due.
func (s *store) Alarm() (at time.Time, w write, ok bool) {
	for _, key := range s.Expiring.All() {
		e, _ := s.Entries.Get(key)
		return e.Expires, write{Expire: true}, true
	}
	return at, w, false
}

// A keyRange selects at most Limit keys with a prefix that follow the key After.
type keyRange struct {
	Prefix, After string
	Limit         int
}

// A listing is a part of the keys with a prefix. If More is set, others follow its last key.
type listing struct {
	Revision uint64   `json:"revision"`
	Entries  []listed `json:"entries"`
	More     bool     `json:"more"`
}

type listed struct {
	Key string `json:"key"`
	entry
}

// listBytesMax ends a listing before its limit.
const listBytesMax = 4 << 20

// list also works in another program, with a value of raftactor.Connect.
var list = raftactor.NewQuery("list", func(s *store, r keyRange) (listing, error) {
	l, bytes := listing{Revision: s.Revision, Entries: []listed{}}, 0
	for key, e := range s.Entries.From(max(r.Prefix, r.After)) {
		if !strings.HasPrefix(key, r.Prefix) {
			break
		}
		if key == r.After && key != "" {
			continue
		}
		if l.More = len(l.Entries) >= r.Limit || bytes >= listBytesMax; l.More {
			break
		}
		l.Entries, bytes = append(l.Entries, listed{key, e}), bytes+len(key)+len(e.Value)
	}
	return l, nil
})
