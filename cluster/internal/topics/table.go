// Package topics contains the table of subscriptions in the state of the cluster's group, and the
// changes to that table. FORMAT.md specifies the stored form of both.
//
// Each process and client applies all commands of the group. So a change names single
// subscriptions, and the table has one entry for each: a subscription costs the same, however many
// topics and subscribers there are.
package topics

import (
	"iter"
	"strconv"
	"strings"

	"example.com/raftactor"
)

// A Sort is the way in which a subscriber is named.
type Sort string

// The sorts of subscribers.
const (
	Actor Sort = "a" // by its PID
	Grain Sort = "g" // by its kind and identity
)

// A Subscription connects one subscriber with one topic. All fields except System identify it.
type Subscription struct {
	Topic string
	Sort  Sort
	// Scope and Name are an actor's address and ID, or a grain's kind and identity.
	Scope, Name string
	// System is the ID of an actor's system. A later process at the same address reuses the IDs of
	// actors, but has a different System. It is empty for a grain. A stored one may also be
	// empty because its process ran release 0.11.
	System string `json:",omitzero"`
}

// A Table contains the subscriptions of all topics. The zero value is empty.
type Table struct {
	Entries raftactor.Map[string, entry]
	Marks   Marks `json:",omitzero"`
}

type entry struct {
	System string `json:",omitzero"`
	// Index is the index of the command that has set the entry.
	Index uint64
}

// A Change adds and removes subscriptions.
type Change struct {
	// Add replaces the subscriptions that exist. Restore keeps them, because they may be newer.
	Add     []Subscription `json:",omitzero"`
	Restore []Subscription `json:",omitzero"`
	Remove  []Subscription `json:",omitzero"`
	// SeenAt, unless it is zero, limits Remove to the subscriptions that were set up to that index.
	// A new actor may have subscribed under the same PID since the old one was found to be gone.
	SeenAt uint64 `json:",omitzero"`
	// UnsubscribedAt, unless it is zero, is the time in milliseconds at which the program has asked
	// for Remove. The removal of an actor that has ended needs no mark, because it can be repeated.
	UnsubscribedAt int64 `json:",omitzero"`
	// Marks and Revive come from the table of a former group. Revive is like Restore, but skips the
	// subscriptions whose mark has risen since.
	Marks  Marks          `json:",omitzero"`
	Revive []Subscription `json:",omitzero"`
}

// Apply applies the change of the command at an index.
func (t *Table) Apply(c Change, index uint64) {
	for _, s := range c.Add {
		t.Entries.Set(s.key(), entry{s.System, index})
	}
	for _, s := range c.Restore {
		if !t.Has(s) {
			t.Entries.Set(s.key(), entry{s.System, index})
		}
	}
	for bucket, mark := range c.Marks {
		t.raiseMark(bucket, mark)
	}
	for _, s := range c.Revive {
		if bucket := s.bucket(); !t.Has(s) && t.Marks[bucket] == c.Marks[bucket] {
			t.Entries.Set(s.key(), entry{s.System, index})
		}
	}
	for _, s := range c.Remove {
		if bucket := s.bucket(); c.UnsubscribedAt != 0 {
			t.raiseMark(bucket, max(c.UnsubscribedAt, t.Marks[bucket]+1))
		}
		if e, exists := t.Entries.Get(s.key()); exists && (c.SeenAt == 0 || e.Index <= c.SeenAt) {
			t.Entries.Delete(s.key())
		}
	}
}

// RemoveSystem removes the subscriptions of the actors in one actor system.
func (t *Table) RemoveSystem(system string) {
	for key, e := range t.Entries.All() {
		if e.System == system && system != "" {
			t.Entries.Delete(key)
		}
	}
}

// Len returns the number of subscriptions.
func (t *Table) Len() int { return t.Entries.Len() }

// Has reports whether the table contains a subscription, with any System.
func (t *Table) Has(s Subscription) bool {
	_, exists := t.Entries.Get(s.key())
	return exists
}

// All yields all subscriptions, in a fixed order.
func (t *Table) All() iter.Seq[Subscription] { return t.from("", "") }

// After is like All, but begins after a subscription, which need not exist.
func (t *Table) After(s Subscription) iter.Seq[Subscription] { return t.from(s.key()+"\x00", "") }

// Of yields the subscriptions of one topic.
func (t *Table) Of(topic string) iter.Seq[Subscription] {
	return t.from(counted(topic), counted(topic))
}

func (t *Table) from(first, prefix string) iter.Seq[Subscription] {
	return func(yield func(Subscription) bool) {
		for key, e := range t.Entries.From(first) {
			if !strings.HasPrefix(key, prefix) || !yield(parse(key, e.System)) {
				return
			}
		}
	}
}

func (s Subscription) key() string {
	return counted(s.Topic) + counted(string(s.Sort)) + counted(s.Scope) + s.Name
}

func counted(text string) string { return strconv.Itoa(len(text)) + ":" + text }

// parse is the inverse of key.
func parse(key, system string) Subscription {
	topic, key := cutCounted(key)
	sort, key := cutCounted(key)
	scope, name := cutCounted(key)
	return Subscription{topic, Sort(sort), scope, name, system}
}

func cutCounted(key string) (text, rest string) {
	number, key, _ := strings.Cut(key, ":")
	length, _ := strconv.Atoi(number) // only key makes keys
	return key[:length], key[length:]
}

// A batch is full at batchBytes, which is far below the limit of a command. overheadBytes is about
// the size of an encoded subscription with empty fields.
const batchBytes, overheadBytes = 32 << 10, 64

// Batch returns the first subscriptions of a sequence, as many as suit one command or message.
func Batch(all iter.Seq[Subscription]) (batch []Subscription) {
	size := 0
	for s := range all {
		size += overheadBytes + len(s.Topic) + len(s.Scope) + len(s.Name) + len(s.System)
		if size > batchBytes && len(batch) > 0 {
			break
		}
		batch = append(batch, s)
	}
	return batch
}
