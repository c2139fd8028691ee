package own

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// containedElection returns a cluster of the containers a and b, without starting anything.
func containedElection(t *testing.T) *cluster {
	t.Helper()
	f, err := parse("x.yaml", []byte("containers: [a, b]\nleads: became leader\nresigns: lost"))
	if err != nil {
		t.Fatal(err)
	}
	return &cluster{file: f, contenders: f.newContenders("")}
}

func (in *contender) printNow(line string) { in.TakeStamped(line, time.Now(), time.Now()) }

// lastLed returns the latest time at which new signs say that an instance led.
func (in *contender) lastLed() (last time.Time) {
	for _, s := range in.Signs(time.Now()) {
		if s.Kind == systems.Leading && s.Since.After(last) {
			last = s.Since
		}
	}
	return last
}

func TestSilenceCountsOnlyWhileAStreamIsOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := containedElection(t)
		a := c.contenders["a"]
		answered := a.NoteStream()
		a.printNow("became leader")
		time.Sleep(time.Minute)
		if age := time.Since(a.lastLed()); age != containerDelays.Silence {
			t.Errorf("with an open stream, it led %v ago", age)
		}
		answered(false)
		resigned := time.Now()
		time.Sleep(time.Minute)
		a.NoteStream()
		if a.lastLed().After(resigned) {
			t.Error("it led while nobody followed its log")
		}
		a.TakeStamped("lost", resigned, resigned)
		if early := resigned.Sub(a.lastLed()); early != containerDelays.Line {
			t.Errorf("it led until %v before its resignation", early)
		}
		if doubt := c.DoubtfulSigns(); doubt != "" {
			t.Error(doubt)
		}
	})
}

func TestAStreamThatStallsIsADoubt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := containedElection(t)
		a := c.contenders["a"]
		a.NoteStream()
		a.printNow("became leader")
		resigned := time.Now()
		time.Sleep(2 * time.Second)
		a.lastLed()
		a.TakeStamped("lost", resigned, resigned)
		if doubt := c.DoubtfulSigns(); !strings.Contains(doubt, "arrived 2s late") {
			t.Errorf("found %q", doubt)
		}
	})
}

func TestOutputInBlocksIsADoubt(t *testing.T) {
	type printed struct {
		line string
		// others is the number of lines of 64 bytes that come with it.
		others int
	}
	for name, test := range map[string]struct {
		bursts     []printed
		isBuffered bool
	}{
		"a buffer of 4 KB":          {[]printed{{"became leader", 64}, {"job", 63}}, true},
		"a buffer of 8 KB":          {[]printed{{"became leader", 127}}, true},
		"a busy standard error":     {[]printed{{"became leader", 64}, {"log", 990}, {"job", 64}, {"lost", 64}}, true},
		"a long start":              {[]printed{{"became leader", 100}}, false},
		"a stack trace of 4 KB":     {[]printed{{"became leader", 0}, {"lost", 64}}, false},
		"blocks that tell no roles": {[]printed{{"became leader", 0}, {"job", 64}, {"job", 64}, {"job", 64}}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := containedElection(t)
			for _, b := range test.bursts {
				time.Sleep(time.Second)
				c.contenders["a"].printNow(b.line)
				for range b.others {
					c.contenders["a"].printNow(strings.Repeat(".", 63))
				}
			}
			if doubt := c.DoubtfulSigns(); strings.Contains(doubt, "tty: true") != test.isBuffered {
				t.Errorf("%s: found %q", name, doubt)
			}
		})
	}
}

func TestALeaderForEachShardIsADoubt(t *testing.T) {
	for lines, want := range map[string]string{
		"a became leader of shard 0; a became leader of shard 1":                                      `'became leader.*\bshard 0\b'`,
		`a {"partition":3,"msg":"became leader"}; b {"partition":4,"msg":"became leader"}`:            `'\bpartition":3\b.*became leader'`,
		"a became leader of mail; b became leader of cron; a lost mail; b became leader of mail":      `'became leader.*\bof mail\b'`,
		"a became leader of q1; a became leader of q2; a lost q1; a lost q2; b became leader of q2":   `'became leader.*\bof q1\b'`,
		"a 10:00:01 a became leader of shard 0; b 10:00:02 b became leader of shard 0":                "",
		"a became leader in term 1; b became leader in term 2; a lost term 1; b lost term 2":          "",
		"a became leader 1 s ago; a became leader 2 s ago; a lost after 2 s; b became leader 2 s ago": "",
		"a shard-manager 4711 became leader; b shard-manager 4712 became leader":                      "",
	} {
		c := containedElection(t)
		for line := range strings.SplitSeq(lines, "; ") {
			name, text, _ := strings.Cut(line, " ")
			c.contenders[name].printNow(text)
		}
		if doubt := c.DoubtfulSigns(); !strings.Contains(doubt, want) || (want == "" && doubt != "") {
			t.Errorf("%s\nexpected %q\nfound %q", lines, want, doubt)
		}
	}
}

func TestInstancesWaitForAStoreWithANumberedPort(t *testing.T) {
	f, err := parse("x.yaml", []byte("ports: 5432\nprocesses: {db: db, mail: mail}\nstore: db\ninstances: 2\ncommand: app ${store}\nleads: up"))
	if err != nil {
		t.Fatal(err)
	}
	if awaited := strings.Join(f.nodesWhere(f.hasToListen), " "); awaited != "db" {
		t.Errorf("expected a wait for db, found one for %q", awaited)
	}
}
