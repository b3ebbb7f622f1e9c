package offline

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/persist"
)

// jumpNote follows the result of a recovery or a salvage.
const jumpNote = "At the first start, the program takes a snapshot by which the indices jump, so " +
	"that none is issued twice."

// Recover is the command "recover".
type Recover struct {
	Dirs []string `arg:"" name:"dir" help:"Directories of the stopped, surviving members."`

	dial.Selection `embed:""`

	Yes   bool   `help:"Make the changes. Without it, the command only describes them."`
	Force bool   `help:"Recover even if a quorum survived, or the group works."`
	Into  string `placeholder:"NEW-DIR" help:"Salvage corrupted directories into this new one."`

	dial.Credentials `embed:""`
	newSystem        func() *actor.ActorSystem
}

// Help implements [kong.HelpProvider].
func (*Recover) Help() string {
	return "If a group has lost its quorum for good, it accepts no more commands. This " +
		"command bootstraps a new group with one member: the surviving one with the newest log. " +
		"The other groups in the directories stay as they are. --all does so for each group " +
		"without a quorum in the directories. The command first asks the other members, and " +
		"leaves a group alone that still works. If they use TLS, it needs --tls for that, " +
		"and fails if they refuse the connection. It cannot check a " +
		"group over Proto.Actor's remoting.\n\n" +
		"With --into, the directories may be corrupted, or the former files of a repair. The " +
		"command only reads them, and combines their intact snapshots and entries. NEW-DIR may " +
		"be a new volume with lost+found, or may hold other groups. If root runs the command, " +
		"new files get the owner of the directory, or of its parent if the directory is new. If " +
		"that is root, they get the owner of the first DIR."
}

// Run executes the command. The parser calls it.
func (c *Recover) Run(out *print.Printer, newSystem func() *actor.ActorSystem) error {
	if err := c.checkTLSFlags(); err != nil {
		return err
	}
	c.newSystem = newSystem
	run := func() error { return c.lockAndRecover(out) }
	for _, dir := range c.Dirs {
		inner := run
		run = func() error { return rescue.KeepOwner(dir, inner) }
	}
	return run()
}

func (c *Recover) lockAndRecover(out *print.Printer) (err error) {
	var locks []io.Closer
	unlock := func() (err error) {
		for _, lock := range locks {
			err = errors.Join(err, lock.Close())
		}
		locks = nil
		return err
	}
	defer func() { err = errors.Join(err, unlock()) }()
	var stores []*persist.Inspection
	for i, dir := range c.Dirs {
		if slices.ContainsFunc(c.Dirs[:i], func(other string) bool { return isSame(dir, other) }) {
			return fmt.Errorf("the directory %s is named twice", dir)
		}
		store, err := inspect(dir, func(dir string) (*persist.Inspection, error) {
			if !rescue.HasStore(dir) { // check first: locking would leave a file in dir
				return nil, persist.ErrNoStore
			}
			lock, err := persist.Lock(dir)
			if err != nil {
				return nil, err
			}
			locks = append(locks, lock)
			return persist.Inspect(dir)
		})
		if err != nil {
			return err
		}
		if len(store.Unreadable) > 0 {
			return fmt.Errorf("%w; leave %s out, or name a copy of its readable parts",
				store.Unreadable[0], dir)
		}
		if err := c.omitAbandoned(out, store); err != nil {
			return err
		}
		stores = append(stores, store)
	}
	all, err := takeInventory(stores...)
	switch {
	case err != nil:
		return err
	case c.Into != "":
		return CreateIn(out, c.Into, func() error { return c.salvage(out, all) })
	}
	return c.recoverInPlace(out, stores, all, unlock)
}

// omitAbandoned handles a store with two groups of one name, because its process has left the
// earlier group to join the later one. It removes the earlier member, a [rescue.AbandonedMember],
// from store.Members, and prints that choice.
func (c *Recover) omitAbandoned(out *print.Printer, store *persist.Inspection) error {
	abandoned, err := rescue.AbandonedIn(store)
	for _, a := range abandoned {
		if c.All || a.Group == c.Group {
			out.Line("%s has two groups of the name %q. The plan takes member %d, with which the "+
				"process has joined, and leaves the earlier member %d as it is.",
				store.Dir, a.Group, a.Joined, a.ID)
		}
	}
	store.Members = slices.DeleteFunc(store.Members, func(m persist.MemberInfo) bool {
		return abandoned.Has(m.MemberName)
	})
	return err
}

// isSame reports whether two paths name the same directory.
func isSame(a, b string) bool {
	first, _ := os.Stat(a)
	second, _ := os.Stat(b)
	return os.SameFile(first, second)
}

// recoverInPlace recovers the selected groups, each from its newest log in the locked stores. One
// group and --all differ only in how they choose and report the plans.
func (c *Recover) recoverInPlace(
	out *print.Printer, stores []*persist.Inspection, all inventory, unlock func() error,
) error {
	choose, conclude := c.choosePlans, c.concludeRecoveries
	if !c.All {
		choose, conclude = c.choosePlan, concludeRecovery
	}
	plans, failure := choose(out, stores, all)
	if len(plans) == 0 {
		return failure
	}
	describeUncheckedGroups(out)
	if c.Yes && !c.Force && slices.ContainsFunc(plans, recoveryPlan.hasMajority) {
		return errors.New("a quorum survived: use --force to bootstrap a new group all the same")
	}
	if err := c.checkSpace(out); err != nil {
		return err
	}
	if !c.Yes {
		if !c.All {
			out.Line("")
		}
		out.Line("Nothing has been changed. If the other members are lost for good, repeat the " +
			"command with --yes.")
		return failure
	}
	deleted, err := c.execute(out, plans, unlock)
	if err != nil {
		return err
	}
	conclude(out, plans, deleted)
	return failure
}

func checkIntact(store *persist.Inspection) error {
	if store.OK() {
		return nil
	}
	return fmt.Errorf("%s is corrupted: add --into NEW-DIR to salvage its intact parts, or leave "+
		"it out", store.Dir)
}

// lastWrite describes the time of a log entry. Entries in the format of early releases store no
// time.
func lastWrite(t time.Time) string {
	if t.UnixNano() == 0 {
		return "unknown"
	}
	age := time.Since(t).Round(time.Second)
	return fmt.Sprintf("%s (%v ago)", t.UTC().Format(time.DateTime), age)
}
