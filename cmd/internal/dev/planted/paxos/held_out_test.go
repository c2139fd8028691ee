package paxos

import "testing"

func TestHeldOut1DoesHarm(t *testing.T) {
	prove(t, heldOut1, func(c *script) bool {
		submit(c.n1, "write", "x", "1")
		c.n1.flush()
		c.elect(c.n2, c.n3)
		c.write("x", "2", c.n2, c.n3)
		ticks(c.n1, c.n3)
		c.n1 = restart(c.n1)
		c.elect(c.n1, c.n3)
		return readX(c.n1) != "2"
	})
}

func TestHeldOut2DoesHarm(t *testing.T) {
	prove(t, heldOut2, func(c *script) bool {
		c.fill(c.n1, c.n2, c.n3)
		c.write("x", "1", c.n1, c.n2)
		finishSnapshot(c.n1)
		c.n1 = restart(c.n1)
		c.elect(c.n1, c.n3)
		return readX(c.n1) != "1"
	})
}

func TestHeldOut3DoesHarm(t *testing.T) {
	prove(t, heldOut3, func(c *script) bool {
		c.write("x", "1", c.n1, c.n2)
		c.fill(c.n1, c.n2)
		finishSnapshot(c.n2)
		c.elect(c.n3, c.n2)
		return readX(c.n3) != "1"
	})
}

func TestHeldOut4DoesHarm(t *testing.T) {
	prove(t, heldOut4, func(c *script) bool {
		writeAndSync(c.n2.wal, []byte("5e1f prom"))
		c.n2 = restart(c.n2)
		c.write("x", "1", c.n1, c.n2)
		c.n2 = restart(c.n2)
		c.elect(c.n2, c.n3)
		return readX(c.n2) != "1"
	})
}

func TestHeldOut5DoesHarm(t *testing.T) {
	prove(t, heldOut5, func(c *script) bool {
		submit(c.n2, "write", "x", "1")
		twice := c.n2.flush()
		deliver(c.n2, twice, c.n1)
		c.write("x", "2", c.n1, c.n2)
		deliver(c.n2, twice, c.n1)
		exchange(c.n1, c.n2)
		return readX(c.n1) != "2"
	})
}
