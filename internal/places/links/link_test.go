package links

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAHealedLinkPassesOnTheOldestFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLink()
		l.change(func(c *condition) { c.cut = true })
		var sent []time.Time
		for range 3 {
			time.Sleep(time.Second)
			sent = append(sent, time.Now())
		}
		time.Sleep(2 * time.Second)
		l.change(func(c *condition) { c.cut = false })
		for i, at := range append(sent, time.Now()) {
			if got, want := time.Until(l.condition().due(at)), time.Duration((i+1)%4)*drainTime/5; got != want {
				t.Errorf("message %d waits for %v, want %v", i, got, want)
			}
		}
	})
}
