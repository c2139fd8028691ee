package coordination

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// world is the state of a service with one folder, three nodes besides the election's node, and
// three sessions. Nodes and sessions are numbered from 1.
type world struct {
	owner [4]int // by node, 0 being the election's node: its session, -1 if it has none, or 0 if it is absent
	ended [4]bool
	epoch int
	used  int // the changes of unknown outcome that took effect
}

// deed is an operation in a sequence.
type deed struct {
	f                    string
	node, session, epoch int
	ephemeral, unknown   bool
	listed, elsewhere    [4]bool // a read says nothing of the nodes in other folders
}

func (w world) listed() (all [4]bool) {
	for n, owner := range w.owner {
		all[n] = owner != 0
	}
	return all
}

func (w world) end(session int) world {
	w.ended[session] = true
	for n := range w.owner {
		if w.owner[n] == session {
			w.owner[n] = 0
		}
	}
	return w
}

// after returns the state after an operation, and whether the service can have done it.
func (w world) after(d deed) (world, bool) {
	switch {
	case d.f == Read:
		for n, exists := range w.listed() {
			if exists != d.listed[n] && !d.elsewhere[n] {
				return w, false
			}
		}
		return w, true
	case w.ended[d.session], (w.owner[d.node] != 0) != (d.f == Delete):
		return w, false
	case d.f == Elect:
		if d.unknown {
			d.epoch = w.epoch + 1
		}
		before := w.epoch
		w.owner[0], w.epoch = d.session, d.epoch
		return w, d.epoch > before
	case d.f == Delete:
		w.owner[d.node] = 0
	case d.ephemeral:
		w.owner[d.node] = d.session
	default:
		w.owner[d.node] = -1
	}
	return w, d.epoch == 0 || d.epoch == w.epoch
}

// explained tries, before each answer, every sequence of ends of sessions and of the changes of
// unknown outcome that were requested.
func explained(deeds []deed) bool {
	worlds := []world{{}}
	for n, d := range deeds {
		if d.unknown {
			continue
		}
		for i := 0; i < len(worlds); i++ {
			next := []world{worlds[i].end(1), worlds[i].end(2), worlds[i].end(3)}
			for k, earlier := range deeds[:n] {
				if w, ok := worlds[i].after(earlier); ok && earlier.unknown && w.used>>k&1 == 0 {
					w.used |= 1 << k
					next = append(next, w)
				}
			}
			for _, w := range next {
				if !slices.Contains(worlds, w) {
					worlds = append(worlds, w)
				}
			}
		}
		var left []world
		for _, w := range worlds {
			if w, ok := w.after(d); ok {
				left = append(left, w)
			}
		}
		worlds = left
	}
	return len(worlds) > 0
}

// randomDeeds plays a service that sometimes does what it should refuse, or lists a wrong node.
func randomDeeds(r *rand.Rand) (deeds []deed) {
	var w world
	created, epochs := 0, []int{0}
	for range 6 + r.IntN(14) {
		d := deed{session: 1 + r.IntN(3), epoch: epochs[r.IntN(len(epochs))], unknown: r.IntN(3) == 0}
		switch n := r.IntN(10); {
		case n == 0:
			w = w.end(d.session)
			continue
		case n < 4:
			d.f, d.epoch = Elect, 10*(len(deeds)+1)
		case n < 6 && created < 3:
			d.f, d.node, d.ephemeral = Create, created+1, r.IntN(3) > 0
		case n == 6 && created > 0:
			d.f, d.node = Delete, 1+r.IntN(created)
		default:
			d = deed{f: Read, listed: w.listed()}
			n := r.IntN(created + 1)
			if r.IntN(5) == 0 {
				d.listed[n] = !d.listed[n]
			}
		}
		next, ok := w.after(d)
		if ok && (!d.unknown || r.IntN(2) == 0) {
			w = next
		} else if !d.unknown && d.f != Read && r.IntN(20) > 0 {
			continue
		}
		deeds, created = append(deeds, d), max(created, d.node)
		if d.f == Elect && !d.unknown {
			epochs = append(epochs, d.epoch)
		}
	}
	return deeds
}

func (d deed) line(key string, zxid int) string {
	request, answer := fmt.Sprintf(":name :n%d :session :s%d", d.node, d.session), fmt.Sprint(":zxid ", zxid)
	switch d.f {
	case Read:
		var names string
		for n, listed := range d.listed {
			if listed {
				names += fmt.Sprint(" :n", n)
			}
		}
		return read(key, zxid, names)
	case Elect:
		answer += fmt.Sprint(" :epoch ", d.epoch)
	case Create:
		request += fmt.Sprint(" :ephemeral ", d.ephemeral)
		fallthrough
	default:
		request += fmt.Sprint(" :epoch ", d.epoch)
	}
	if d.unknown {
		return fmt.Sprintf("%s %s {%s} info", d.f, key, request)
	}
	return fmt.Sprintf("%s %s {%s} -> {%s}", d.f, key, request, answer)
}

// The rules never report a history that has an order. They miss about one in ten thousand of the
// others, and exactly these cannot be replayed.
func TestTheRulesAgreeWithEveryOrder(t *testing.T) {
	histories := scale.Count(t, 800)
	broken, missed := 0, 0
	chains := []uint64{20707, 59620, 73486} // which the rules miss
	seeds := slices.Clone(chains)
	for seed := range uint64(histories) {
		seeds = append(seeds, seed)
	}
	for _, seed := range seeds {
		deeds := randomDeeds(rand.New(rand.NewPCG(seed, 1)))
		var lines []string
		for n, d := range deeds {
			lines = append(lines, d.line("k", 100*(n+1)))
		}
		r, err := checkLines(t, append([]string{read("k", 0, "")}, lines...)...)
		if err != nil {
			t.Fatal(err)
		}
		switch holds := explained(deeds); {
		case holds && len(r.Anomalies) > 0:
			t.Fatalf("seed %d: found %+v in a history that has an order:\n%s", seed, r.Anomalies, strings.Join(lines, "\n"))
		case len(r.Anomalies) == 0 && holds != (r.Unexplained < 0):
			t.Fatalf("seed %d: operation %d is unexplained, trying every order says %v:\n%s", seed, r.Unexplained, holds, strings.Join(lines, "\n"))
		case holds:
			continue
		case len(r.Anomalies) == 0:
			missed++
			t.Logf("seed %d: found nothing in\n%s", seed, strings.Join(lines, "\n"))
		}
		broken++
	}
	if broken < histories/4 || broken > 3*histories/4 || missed > len(chains)+broken/5000 {
		t.Errorf("%d of %d histories have no order, and %d of these broke no rule", broken, histories, missed)
	}
}
