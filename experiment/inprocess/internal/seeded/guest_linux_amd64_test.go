package seeded

import "testing"

// An order might signal its pid, which is then 0.
func TestAKilledGuestGetsNoOrder(t *testing.T) {
	g := &Guest{box: new(mailbox)}
	g.orders = -1
	g.done = -1
	g.Kill()
	g.giveOrder(listStacks)
	if g.box.order == listStacks {
		t.Error("it has got one")
	}
}
