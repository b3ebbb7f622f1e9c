//go:build unix

package faulttest

import (
	"os"
	"syscall"
	"time"

	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/persist"
)

// wipe gives a member an empty directory, and kills it during its return.
func (c *cluster) wipe() {
	m := c.victim()
	c.kill(m)
	c.erase(m)
	c.slowDown()
	c.start(m)
	c.sleepUpTo(time.Second)
	c.kill(m)
}

// restoreOldCopy starts a member on a copy of its directory that lacks acknowledged commands.
func (c *cluster) restoreOldCopy() {
	m := c.victim()
	c.kill(m)
	must(c.t, os.CopyFS(m.Dir+".copy", os.DirFS(m.Dir)))
	c.heal()
	if c.coin() {
		c.kill(m)
	} else {
		c.kill(c.members...) // the others must remember the newer start
	}
	c.erase(m)
	c.journal.record("restore the copy of %v", m)
	must(c.t, os.Rename(m.Dir+".copy", m.Dir))
}

// fillDisk makes the writes of a member fail. It must end with the reason, also at its next start.
func (c *cluster) fillDisk() {
	m := c.victim()
	c.journal.record("fill the disk of %v", m)
	m.process.call(Request{Verb: failWrites})
	m.process.awaitFailure(syscall.EFBIG.Error())
	m.powerOff()
	cfg := c.config(m)
	cfg.IsDiskFull = true
	startProcess(c.t, m.Host, cfg, c.journal).awaitFailure(syscall.EFBIG.Error())
}

// deleteDirectory takes the directory of a running member, which must end.
func (c *cluster) deleteDirectory() {
	m := c.victim()
	c.journal.record("delete the directory of %v", m)
	must(c.t, os.Rename(m.Dir, m.Dir+".deleted")) // RemoveAll would race with new files
	m.process.awaitFailure(m.Dir)
	m.powerOff()
	must(c.t, os.RemoveAll(m.Dir+".deleted"))
}

// startTwins starts further processes with the port or the directory of a member. They must fail.
func (c *cluster) startTwins() {
	m := c.victim()
	twin, cfg := *m.Host, c.config(m)
	twin.Name = "twin"
	startProcess(c.t, &twin, cfg, c.journal).awaitFailure(syscall.EADDRINUSE.Error())
	cfg.Options.Listen = proxytest.FreeAddress(c.t)
	startProcess(c.t, &twin, cfg, c.journal).awaitFailure(persist.ErrLocked.Error())
}
