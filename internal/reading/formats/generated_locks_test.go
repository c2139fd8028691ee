package formats

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// A simulatedHolding is what really happened, in milliseconds. A time of 0 means that it did not.
type simulatedHolding struct {
	lock, instance                                int
	token                                         int64
	requested, granted, renewed, released, worked int
	// expires is when the lease ran out, after any renewal.
	expires int
}

// heldUntil returns when the holding ended.
func (h simulatedHolding) heldUntil() int {
	if h.expires == 0 || h.released == 0 {
		return max(h.expires, h.released)
	}
	return min(h.expires, h.released)
}

// isSafe is the oracle. It compares all pairs of holdings.
func isSafe(holdings []simulatedHolding, hasTokens bool) bool {
	for _, a := range holdings {
		for _, b := range holdings {
			if a.lock != b.lock || a.granted >= b.granted {
				continue
			}
			workedBeside := b.granted < a.worked && a.worked < b.heldUntil()
			if b.granted < a.heldUntil() || workedBeside || (hasTokens && b.token <= a.token) {
				return false
			}
		}
	}
	return true
}

// A lockLog says how a simulated service behaves, and how its clients write their log.
type lockLog struct {
	leaseMS                 int
	leaseForm, tokenForm    string
	leaseName, tokenName    string
	defect                  string
	hasRequests, hasNoise   bool
	locks, instances, turns int
}

func randomName(random *rand.Rand) string {
	name := "x"
	for range 5 {
		name += string(rune('a' + random.IntN(26)))
	}
	return name
}

func randomLockLog(random *rand.Rand, hasUsualNames bool) lockLog {
	l := lockLog{
		leaseMS: pick(random, 2000, 10_000, 30_000), leaseForm: pick(random, "", "text", "ms", "seconds", "date", "unix"),
		tokenForm: pick(random, "", "counter", "counter", "revision", "uuid", "random"), defect: pick(random, "", "", "", "overlap", "back", "twice", "work"),
		hasRequests: random.IntN(3) == 0, hasNoise: random.IntN(2) == 0, locks: 1 + random.IntN(3), instances: 2 + random.IntN(3), turns: pick(random, 4, 8, 25),
	}
	l.tokenName = pick(random, "token", "fence", "fencing_token")
	l.leaseName = map[string]string{"text": "lease", "ms": "ttl_ms", "seconds": "ttl", "date": "expires_at", "unix": "valid_until"}[l.leaseForm]
	if !hasUsualNames {
		l.tokenName = randomName(random)
		l.leaseName = randomName(random)
	}
	return l
}

// simulate lets the instances take turns at each lock. The defect, if any, is in one turn at the first lock.
func (l lockLog) simulate(random *rand.Rand) (all []simulatedHolding) {
	for lock := range l.locks {
		free := 1000 + random.IntN(500)
		token := int64(random.IntN(2500))
		instance := 0
		faultyTurn := 1 + random.IntN(l.turns-1)
		for turn := range l.turns {
			instance = (instance + 1 + random.IntN(l.instances-1)) % l.instances
			token++
			if l.tokenForm == "revision" {
				token += int64(random.IntN(40))
			}
			h := simulatedHolding{lock: lock, instance: instance, token: token, granted: free + pick(random, 0, 1, 300)}
			if lock == 0 && turn == faultyTurn {
				l.spoil(&all[len(all)-1], &h)
			}
			l.finish(random, &h)
			free = max(free, h.heldUntil(), h.worked)
			all = append(all, h)
		}
	}
	return all
}

func (l lockLog) spoil(previous, h *simulatedHolding) {
	switch {
	case l.defect == "overlap":
		h.granted = previous.heldUntil() - l.leaseMS/8
	case l.defect == "back":
		h.token = max(0, previous.token-1)
	case l.defect == "twice":
		h.token = previous.token
	case l.defect == "work" && !l.hasRequests:
		previous.worked = h.granted + l.leaseMS/10
	}
}

// finish decides how a holding goes on. With a lease, its holder may renew it, die, or release the lock too late.
func (l lockLog) finish(random *rand.Rand, h *simulatedHolding) {
	h.requested = h.granted - 1 - random.IntN(20)
	h.released = h.granted + l.leaseMS/4 + random.IntN(l.leaseMS/2)
	if l.leaseForm == "" {
		return
	}
	h.expires = h.granted + l.leaseMS
	switch random.IntN(8) {
	case 0:
		h.released = 0
	case 1:
		h.released = h.expires + l.leaseMS/8
	case 2:
		h.renewed = h.granted + l.leaseMS*3/4
		h.expires = h.renewed + l.leaseMS
		h.released += l.leaseMS * 3 / 4
	}
}

func dateOf(ms int) time.Time {
	return time.Date(2027, 1, 4, 10, 0, 0, 0, time.UTC).Add(time.Duration(ms) * time.Millisecond)
}

func dateText(ms int) string { return dateOf(ms).Format("2006-01-02T15:04:05.000Z") }

func (l lockLog) leaseField(from int) string {
	value := map[string]string{
		"text": fmt.Sprint(l.leaseMS/1000, "s"), "ms": fmt.Sprint(l.leaseMS), "seconds": fmt.Sprint(l.leaseMS / 1000),
		"date": dateText(from + l.leaseMS), "unix": fmt.Sprint(dateOf(from + l.leaseMS).UnixMilli()),
	}[l.leaseForm]
	if value == "" {
		return ""
	}
	return " " + l.leaseName + "=" + value
}

func (l lockLog) tokenField(random *rand.Rand, h simulatedHolding) string {
	switch l.tokenForm {
	case "":
		return ""
	case "uuid":
		return fmt.Sprintf(" %s=%08x-4f2a", l.tokenName, random.Uint32())
	case "random":
		return fmt.Sprintf(" %s=%d", l.tokenName, random.Int64())
	}
	return fmt.Sprintf(" %s=%d", l.tokenName, h.token)
}

// text returns the log. A grant is logged some milliseconds late, and a release just before it is made.
func (l lockLog) text(random *rand.Rand, holdings []simulatedHolding) string {
	type line struct {
		at   int
		text string
	}
	var lines []line
	for _, h := range holdings {
		add := func(start, at int, event, op, fields string) {
			text := fmt.Sprintf("time=%s instance=i%d event=%s", dateText(at), h.instance, event)
			if l.hasRequests {
				text = fmt.Sprintf("start=%s end=%s client=i%d op=%s ok=true", dateText(start), dateText(at+1), h.instance, op)
			}
			if l.hasNoise {
				fields += fmt.Sprintf(" pid=%d spent=%d", 4711+139*h.instance, 1+random.IntN(90))
			}
			lines = append(lines, line{at, fmt.Sprintf("%s lock=job%d%s\n", text, h.lock, fields)})
		}
		token := l.tokenField(random, h)
		add(h.requested, h.granted+random.IntN(30), "acquired", "acquire", token+l.leaseField(h.granted))
		if h.renewed > 0 {
			add(h.renewed-1, h.renewed+random.IntN(30), "renewed", "renew", token+l.leaseField(h.renewed))
		}
		if h.worked > 0 {
			add(h.worked, h.worked, "working", "", token)
		}
		if h.released > 0 {
			add(h.released-2, h.released-2, "released", "release", token)
		}
	}
	slices.SortStableFunc(lines, func(a, b line) int { return cmp.Compare(a.at, b.at) })
	var text strings.Builder
	for _, line := range lines {
		text.WriteString(line.text)
	}
	return text.String()
}

func TestGeneratedLogsOfLocks(t *testing.T) {
	t.Parallel()
	counts := map[string]int{}
	for seed := range scale.Count(t, 5000) {
		random := rand.New(rand.NewPCG(uint64(seed), 165))
		hasUsualNames := seed%2 == 0
		l := randomLockLog(random, hasUsualNames)
		holdings := l.simulate(random)
		want := fails
		if isSafe(holdings, l.tokenForm == "counter" || l.tokenForm == "revision") {
			want = passes
		}
		text := l.text(random, holdings)
		got, err := answerAsCommand(t, convert.Options{}, 0, text)
		counts[fmt.Sprintf("usual names %t, truth %s: %s", hasUsualNames, want, got)]++
		// The unit of a plain number is a fair question, and so is a field that a short log does not explain.
		mayAsk := !hasUsualNames || l.leaseForm == "seconds" || (l.hasNoise && l.turns < 8)
		// Only the user can say that tokens are ids.
		mayAsk = mayAsk || l.tokenForm == "uuid" || l.tokenForm == "random"
		// Requests without a lease or a fencing token are plain operations, for which lock is no usual name of the key.
		mayAsk = mayAsk || (l.hasRequests && l.leaseForm == "" && l.tokenForm == "")
		if got != want && (got != asksUser || !mayAsk) {
			t.Errorf("seed %d, %+v: got %s (%v), want %s for\n%s", seed, l, got, err, want, text)
		}
	}
	t.Log(counts)
}
