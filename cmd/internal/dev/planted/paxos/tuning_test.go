package paxos

import "testing"

func TestNoOpSentOnceDoesHarm(t *testing.T) {
	prove(t, noOpSentOnce, func(c *script) bool {
		submit(c.n1, "write", "x", "1")
		c.n1.flush()
		submit(c.n1, "write", "x", "2")
		exchange(c.n1, c.n2)
		campaignLater(c.n2)
		deliver(c.n2, c.n2.flush(), c.n3)
		deliver(c.n3, c.n3.flush(), c.n2)
		c.n2.flush()
		ticks(c.n2, c.n1, c.n3)
		return !writes("x", "3", c.n2, c.n1, c.n3)
	})
}

func TestReusedIDDoesHarm(t *testing.T) {
	prove(t, reusedID, func(c *script) bool {
		c.n1 = restart(c.n1)
		c.elect(c.n2, c.n3)
		c.n2.tick()
		deliver(c.n2, c.n2.flush(), c.n1)
		answers := submit(c.n1, "write", "x", "1")
		c.n1.flush()
		ticks(c.n2, c.n1)
		return len(answers) == 1 && (<-answers).err == nil && readX(c.n2) == "0"
	})
}

func TestLateSnapshotDoesHarm(t *testing.T) {
	prove(t, lateSnapshot, func(c *script) bool {
		for range 2 {
			c.fill(c.n1, c.n2)
			finishSnapshot(c.n1)
		}
		c.n1.tick()
		deliver(c.n1, c.n1.flush(), c.n3)
		deliver(c.n3, c.n3.flush(), c.n1)
		late := c.n1.flush()
		ticks(c.n1, c.n3)
		c.write("x", "1", c.n1, c.n3)
		ticks(c.n1, c.n3)
		deliver(c.n1, late, c.n3)
		c.elect(c.n3, c.n1)
		return readX(c.n3) != "1"
	})
}

func TestGrantForgottenDoesHarm(t *testing.T) {
	prove(t, grantForgotten, func(c *script) bool {
		campaignLater(c.n3)
		ticks(c.n1, c.n2)
		c.n2 = restart(c.n2)
		exchange(c.n3, c.n2)
		return writes("x", "1", c.n3, c.n2) && readX(c.n1) == "0"
	})
}

func TestStalePromiseDoesHarm(t *testing.T) {
	prove(t, stalePromise, func(c *script) bool {
		campaignLater(c.n2)
		deliver(c.n2, c.n2.flush(), c.n3)
		late := c.n3.flush()
		c.elect(c.n3, c.n1)
		c.write("x", "1", c.n3, c.n1)
		campaignLater(c.n2)
		campaignLater(c.n2)
		c.n2.flush()
		deliver(c.n3, late, c.n2)
		ticks(c.n2, c.n1)
		return readX(c.n2) != "1"
	})
}
