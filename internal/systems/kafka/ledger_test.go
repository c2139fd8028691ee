package kafka

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/kafka/watch"
)

// A ledger compares what a watch reports about a cluster with what was done to it.
type ledger struct {
	mu   sync.Mutex
	rows []*row
	// current is the row of what is being done, and causes is what explains findings.
	current *row
	causes  []*cause
	// lasting are the findings of the last state; the value says whether there was an alarm.
	lasting map[finding]bool
	last    *watch.State
	states  int
	// wrong is what the watch got wrong.
	wrong []string
}

// A row of the table is a kind of situation, and what the watch reported in it.
type row struct {
	name             string
	times            int
	findings, alarms tally
	// found and alarmed are the times from the beginning of a problem to the first finding and
	// to the first alarm.
	found, alarmed []time.Duration
	missed         int
}

type tally struct{ right, wrong int }

func (t *tally) count(right bool) bool {
	if right {
		t.right++
	} else {
		t.wrong++
	}
	return right
}

// A finding lasts as long as consecutive states contain it.
type finding struct {
	kind   watch.Kind
	broker int32
}

// A cause explains findings about a broker.
type cause struct {
	row    *row
	broker int32 // anyBroker for all
	// finds are the kinds by which the watch has to find a problem, and also are other kinds that
	// are right meanwhile.
	finds, also []watch.Kind
	// problem says that alarms are right.
	problem        bool
	began          time.Time
	found, alarmed bool
}

// anyBroker is a broker number that no broker has.
const anyBroker = 0

func (c *cause) explains(f finding) bool {
	return (c.broker == anyBroker || c.broker == f.broker) && (slices.Contains(c.finds, f.kind) || slices.Contains(c.also, f.kind))
}

// report notes that the watch reports a problem.
func (c *cause) report(at time.Time, alarm bool) {
	if !c.found {
		c.found = true
		c.row.found = append(c.row.found, at.Sub(c.began))
	}
	if alarm && !c.alarmed {
		c.alarmed = true
		c.row.alarmed = append(c.row.alarmed, at.Sub(c.began))
	}
}

// begin notes that something is done to the cluster. Rows stay in the order in which they were
// first used.
func (l *ledger) begin(name string) *row {
	l.mu.Lock()
	defer l.mu.Unlock()
	i := slices.IndexFunc(l.rows, func(r *row) bool { return r.name == name })
	if i < 0 {
		i = len(l.rows)
		l.rows = append(l.rows, &row{name: name})
	}
	l.current = l.rows[i]
	return l.current
}

// because notes a cause, which holds until it is over.
func (l *ledger) because(c *cause) *cause {
	l.mu.Lock()
	defer l.mu.Unlock()
	c.row = l.current
	c.began = time.Now()
	l.causes = append(l.causes, c)
	return c
}

// since notes that a problem begins only now.
func (l *ledger) since(c *cause) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c.began, c.found, c.alarmed = time.Now(), false, false
}

func (l *ledger) over(c *cause) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.causes = slices.DeleteFunc(l.causes, func(x *cause) bool { return x == c })
}

// done counts something that was done.
func (l *ledger) done(r *row) {
	l.mu.Lock()
	defer l.mu.Unlock()
	r.times++
}

// missed notes a problem that was not reported in time.
func (l *ledger) missed(c *cause, what string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c.row.missed++
	l.wrong = append(l.wrong, fmt.Sprintf("missed: %s: %s", c.row.name, what))
}

// reported says whether the watch has found a cause, and whether it has raised an alarm.
func (l *ledger) reported(c *cause) (found, alarmed bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return c.found, c.alarmed
}

// restarted notes that another watch begins, which knows nothing.
func (l *ledger) restarted() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lasting, l.last, l.states = nil, nil, 0
}

// note notes something that the watch got wrong.
func (l *ledger) note(format string, arguments ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.wrong = append(l.wrong, l.current.name+": "+fmt.Sprintf(format, arguments...))
}

// take takes the next state of the watch. It returns what is wrong with it.
func (l *ledger) take(at time.Time, s *watch.State) (wrong []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	before := l.lasting
	l.lasting, l.last = map[finding]bool{}, s
	l.states++
	for _, f := range s.Findings {
		key := finding{f.Kind, f.Broker}
		alarmed, known := before[key]
		l.lasting[key] = alarmed || f.Page
		on, caused, problem := l.current, false, false
		if i := slices.IndexFunc(l.causes, func(c *cause) bool { return c.explains(key) }); i >= 0 {
			c := l.causes[i]
			on, caused, problem = c.row, true, c.problem
			if problem && slices.Contains(c.finds, f.Kind) {
				c.report(at, f.Page)
			}
		}
		if !known && !on.findings.count(caused) {
			wrong = append(wrong, fmt.Sprintf("a finding without a cause: %v (%s)", f, f.Proof()))
		}
		if f.Page && !alarmed && !on.alarms.count(problem) {
			wrong = append(wrong, fmt.Sprintf("an alarm without a problem: %v (%s)", f, f.Proof()))
			l.wrong = append(l.wrong, on.name+": "+wrong[len(wrong)-1])
		}
	}
	return wrong
}

// calm returns what is left to wait for until the watch sees nothing but known problems, in at
// least two states.
func (l *ledger) calm() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.states < 2 {
		return fmt.Errorf("the watch has seen only %d states", l.states)
	}
	for f := range l.lasting {
		if !slices.ContainsFunc(l.causes, func(c *cause) bool { return c.problem && c.explains(f) }) {
			return fmt.Errorf("the watch says: %v of broker %d", f.kind, f.broker)
		}
	}
	for _, b := range l.last.Brokers {
		if b.Silence != "" {
			return fmt.Errorf("broker %d does not answer: %s", b.ID, b.Silence)
		}
	}
	if l.last.Blind != "" || l.last.Pending {
		return fmt.Errorf("%s; pending: %v", l.last.Headline(), l.last.Pending)
	}
	return nil
}

// look makes calm wait for new states.
func (l *ledger) look() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.states = 0
}

// String returns the table, in Markdown.
func (l *ledger) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	var b strings.Builder
	b.WriteString("| situation | times | findings true | false | alarms true | false | missed | found after: median, max | alarm after: median, max |\n|---|---:|---:|---:|---:|---:|---:|---:|---:|\n")
	for _, r := range l.rows {
		if r.times == 0 && r.findings == r.alarms && r.missed == 0 {
			continue
		}
		fmt.Fprintf(&b, "| %s | %d | %d | %d | %d | %d | %d | %s | %s |\n", r.name, r.times,
			r.findings.right, r.findings.wrong, r.alarms.right, r.alarms.wrong, r.missed, spread(r.found), spread(r.alarmed))
	}
	return b.String()
}

// spread returns the median and the maximum.
func spread(all []time.Duration) string {
	if len(all) == 0 {
		return ""
	}
	all = slices.Sorted(slices.Values(all))
	round := func(d time.Duration) time.Duration { return d.Round(100 * time.Millisecond) }
	return fmt.Sprintf("%v, %v", round(all[len(all)/2]), round(all[len(all)-1]))
}

func TestTheLedgerTellsRightFromWrong(t *testing.T) {
	state := func(all ...watch.Finding) *watch.State { return &watch.State{Findings: all} }
	behind := func(broker int32, page bool) watch.Finding {
		return watch.Finding{Kind: watch.Behind, Broker: broker, Count: 1, Page: page}
	}
	l := &ledger{}
	restart := l.begin("restart")
	c := l.because(&cause{broker: 1, also: []watch.Kind{watch.Behind}})
	l.take(c.began, state(behind(1, false)))
	l.take(c.began, state(behind(1, false), behind(2, false)))
	l.over(c)
	if r := restart; r.findings.right != 1 || r.findings.wrong != 1 || r.alarms.wrong != 0 || len(l.wrong) > 0 {
		t.Errorf("one finding has a cause and one has none: %+v, %q", r, l.wrong)
	}
	if l.take(c.began, state(behind(1, true))); restart.alarms.wrong != 1 || len(l.wrong) != 1 {
		t.Errorf("an alarm has no cause: %+v, %q", restart, l.wrong)
	}
	l.take(c.began, state())

	cut := l.begin("cut")
	c = l.because(&cause{broker: 2, finds: []watch.Kind{watch.Behind}, also: []watch.Kind{watch.WentBack}, problem: true})
	l.take(c.began.Add(time.Second), state(watch.Finding{Kind: watch.WentBack, Broker: 2}))
	if found, _ := l.reported(c); found {
		t.Error("a side effect counts as the problem")
	}
	l.take(c.began.Add(3*time.Second), state(behind(2, false)))
	l.take(c.began.Add(9*time.Second), state(behind(2, true)))
	l.take(c.began.Add(10*time.Second), state(behind(2, true)))
	if found, alarmed := l.reported(c); !found || !alarmed || cut.alarms.right != 1 || cut.findings.right != 2 || len(l.wrong) != 1 {
		t.Errorf("the problem was reported: %+v, %q", cut, l.wrong)
	}
	if want := "| cut | 0 | 2 | 0 | 1 | 0 | 0 | 3s, 3s | 9s, 9s |\n"; !strings.HasSuffix(l.String(), want) {
		t.Errorf("%s should end with %s", l, want)
	}

	l.begin("pause")
	c = l.because(&cause{broker: 3, also: []watch.Kind{watch.Behind}})
	if l.take(c.began, state(behind(3, true))); len(l.wrong) != 2 {
		t.Errorf("a pause must not cause an alarm: %q", l.wrong)
	}
}
