//go:build unix

package faulttest

// replaceVolumes gives one member after the other an empty directory. Like a StatefulSet, it waits
// only for the readiness of the process that it has just started.
func (c *cluster) replaceVolumes() {
	c.slowDown() // a member that is ready too early stays so for longer
	for _, k := range c.random.Perm(len(c.members)) {
		m := c.members[k]
		if c.coin() {
			c.terminate(m)
		} else {
			c.kill(m)
		}
		c.erase(m)
		c.start(m)
		c.awaitReady(m)
	}
}

// replaceMachine has a new machine join and a member leave, in either order and without a pause.
func (c *cluster) replaceMachine() {
	old := c.victim()
	if c.coin() {
		c.join()
		c.leave(old)
	} else {
		c.leave(old)
		c.join()
	}
}

func (c *cluster) join() {
	m := c.addMember(c.fleet.AddMember())
	c.slowDown()
	c.start(m)
	c.awaitReady(m)
}

func (c *cluster) leave(m *machine) {
	c.require(m, leave)
	c.kill(m)
	c.erase(m)
	c.fleet.Remove(m.Host)
	c.members = without(c.members, m)
}
