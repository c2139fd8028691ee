package main

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

type lockCase struct {
	name string
	// log is a file in testdata/locks, or else rows of CSV with spaces between them.
	log, flags string
	code       int
	says       string
}

func (c lockCase) path(t *testing.T) string {
	t.Helper()
	if strings.HasSuffix(c.log, ".log") {
		return filepath.Join("testdata", "locks", c.log)
	}
	path := filepath.Join(t.TempDir(), "log.csv")
	if err := os.WriteFile(path, []byte(strings.Join(strings.Fields(c.log), "\n")+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func checkLockCases(t *testing.T, cases []lockCase) {
	t.Helper()
	for _, c := range cases {
		out, code := stalemate(t, "", append([]string{"check", c.path(t)}, strings.Fields(c.flags)...)...)
		if code != c.code || !strings.Contains(strings.Join(strings.Fields(out), " "), c.says) {
			t.Errorf("%s: expected exit code %d and %q, found %d:\n%s", c.name, c.code, c.says, code, out)
		}
	}
}

func TestLocksWithLeases(t *testing.T) {
	t.Parallel()
	const (
		leased = "ts_ms,instance,event,lock,ttl 1,a,acquired,x,10s "
		taken  = leased + "11000,b,acquired,x,10s "
		plain  = "ts_ms,instance,event,ttl 1,a,acquired,10000 16000,b,acquired,10000 18000,b,released,"
		whole  = "ts_s,instance,event,ttl 1,a,acquired,10s "
		leader = "ts_ms,instance,event,ttl 1,a,elected,10s 60000,b,elected,10s "
	)
	checkLockCases(t, []lockCase{
		{"it ran out", "lease-expired.log", "--strict-input", exitHolds, "no two instances held a lock at once"},
		{"it is ignored", "lease-expired.log", "--ignore ttl", exitUndecided, "whether b1 had died"},
		{"an early grant", "lease-taken-early.log", "", exitViolated, "b2 got the lock run 7.0 s before the lease of b1 ran out"},
		{"the grant was logged late", leased + "9960,b,acquired,x,10s", "", exitHolds, ""},
		{"more than a delay", leased + "9800,b,acquired,x,10s", "", exitViolated, "before the lease of a ran out"},
		{"clocks differ", leased + "9800,b,acquired,x,10s", "--clock-error 200ms", exitHolds, ""},
		{"whole seconds, on time", whole + "11,b,acquired,10s", "", exitHolds, ""},
		{"whole seconds, too close", whole + "10,b,acquired,10s", "", exitUndecided, "log fractions of seconds"},
		{"whole seconds, early", whole + "9,b,acquired,10s", "", exitViolated, ""},
		{"a crash ends it", leased + "2000,a,crashed,, 3000,b,acquired,x,10s", "", exitHolds, ""},
		{"so does expired", leased + "2000,a,expired,x, 3000,b,acquired,x,10s", "", exitHolds, ""},
		{"a renewal", leased + "8000,a,renewed,x, 11000,b,acquired,x,10s", "", exitViolated, "renewed its lease for 10.0 s (line 3)"},
		{"a renewal runs out", leased + "8000,a,renewed,x, 18000,b,acquired,x,10s", "", exitHolds, ""},
		{"a failed renewal", "ts_ms,instance,event,ttl,ok 1,a,acquired,10s,true 8000,a,renew,10s,false 11000,b,acquired,10s,true", "", exitHolds, ""},
		{"it may be a renewal", leased + "8000,a,heartbeat,x, 11000,b,acquired,x,10s", "", exitUsage, "--function heartbeat=renewed"},
		{"it is one", leased + "8000,a,heartbeat,x, 11000,b,acquired,x,10s", "--function heartbeat=renewed", exitViolated, ""},
		{"a renewal after the takeover", taken + "12000,a,renewed,x, 13000,b,released,x,", "", exitViolated, "both held the lock x"},
		{"a late release", taken + "12000,a,released,x, 13000,b,released,x,", "", exitHolds, "1 release came after the lease had run out"},
		{"late work", taken + "12000,a,working,x, 13000,b,released,x,", "", exitViolated, "a worked without the lock x, while b held it"},
		{"late work at a free lock", taken + "12000,b,released,x, 13000,a,working,x,", "", exitHolds, ""},
		{"it may be late work", taken + "12000,a,wrote,x, 13000,b,released,x,", "", exitUsage, "--function wrote=works"},
		{"no unit", plain, "", exitUsage, "--duration-unit ms"},
		{"milliseconds", plain, "--duration-unit ms", exitHolds, ""},
		{"seconds", plain, "--duration-unit s", exitViolated, ""},
		{"times without a unit", "ts,instance,event,ttl 1,a,acquired,10s 16,b,acquired,10s", "", exitUsage, "--time-unit s"},
		{"an end", "ts_ms,instance,event,expires_ms 1,a,acquired,5000 5001,b,acquired,9000", "", exitHolds, ""},
		{"before the end", "ts_ms,instance,event,expires_ms 1,a,acquired,5000 4001,b,acquired,9000", "", exitViolated, ""},
		{"an end in another zone", "ts,instance,event,expires_at 2027-01-04T10:00:00,a,acquired,2027-01-04T09:00:10Z 2027-01-04T10:00:03,b,acquired,", "", exitUsage, "one clock and zone"},
		{"a number in the field lease", "ts_ms,instance,event,lease 1,a,acquired,30 31000,b,acquired,30 35000,b,released,", "", exitHolds, ""},
		{"it cannot be read", "ts_ms,instance,event,ttl 1,a,acquired,long 3000,b,acquired,long", "", exitUndecided, "--field lease=NAME"},
		{"nor if it is named", "ts_ms,instance,event,ttl 1,a,acquired,long 3000,b,acquired,long", "--field lease=ttl", exitUsage, "expected a lease such as"},
		{"an unusual name", "ts_ms,instance,event,zork 1,a,acquired,10s 3000,b,acquired,10s", "", exitUsage, "--field lease=zork"},
		{"a leader dies", leader, "", exitHolds, ""},
		{"a leader may renew silently", leader + "65000,a,resigned,", "", exitUsage, "--ignore ttl"},
	})
}

func TestLocksWithTokens(t *testing.T) {
	t.Parallel()
	// turns returns a log in which a, b and c take turns, with some values in a field.
	turns := func(field, take, values string) string {
		log := "ts_s,instance,event," + field
		for i, value := range strings.Fields(values) {
			at := " " + strconv.Itoa(i+1)
			instance := string(rune('a' + i%3))
			log += at + "," + instance + "," + take + "," + value + at + ".5," + instance + ",released,"
		}
		return log
	}
	const wentBack = "the fencing token of run went back: b1 got 41 (line 5), after b2 had got 42 (line 3)"
	checkLockCases(t, []lockCase{
		{"it goes back", "lock-token-goes-back.log", "", exitViolated, wentBack},
		{"as a fenced lock", "lock-token-goes-back.log", "--model fenced-lock", exitViolated, wentBack},
		{"as a mutex", "lock-token-goes-back.log", "--model mutex", exitViolated, wentBack},
		{"overlaps are allowed", "lock-token-goes-back.log", "--max-overlap 1m", exitViolated, wentBack},
		{"it is ignored", "lock-token-goes-back.log", "--ignore token", exitHolds, ""},
		{"a fenced lock needs it", "lock-token-goes-back.log", "--ignore token --model fenced-lock", exitUndecided, "--field token=NAME"},
		{"it rises", turns("token", "acquired", "41 42 50"), "--model fenced-lock", exitHolds, "3 tokens"},
		{"it is given twice", turns("token", "acquired", "1 1 2"), "", exitViolated, "given out twice"},
		{"a holder returns with it", "ts_s,instance,event,token 1,a,acquired,8 2,a,released,8 3,a,acquired,8 4,a,released,8 5,b,acquired,9", "", exitHolds, ""},
		{"but not after another one", turns("token", "acquired", "1 2 3 1"), "", exitViolated, "went back"},
		{"each lock has its own", "ts_ms,instance,event,lock,token 1,a,acquired,x,9 20,a,released,x,9 30,b,acquired,y,2 40,b,acquired,x,10", "", exitHolds, ""},
		{"one tick has no order", "ts_s,instance,event,token 1,a,acquired,9 1,a,released,9 1,b,acquired,8 1,b,released,8", "", exitHolds, ""},
		{"a holder repeats it", "ts_s,instance,event,token 1,a,acquired,8 2,a,acquired,8 3,a,released,8 4,b,acquired,9", "", exitHolds, ""},
		{"only work has it", "ts_s,instance,event,token 1,a,acquired, 2,a,working,8 3,a,released, 4,b,acquired, 5,b,working,7", "", exitViolated, "went back"},
		{"from a spreadsheet", turns("token", "acquired", `4.1E+01 "1,042" 4.3E+01`), "--field token=token", exitViolated, "c got 43"},
		{"ids", turns("token", "acquired", "f3-a 09-c 77-b"), "", exitUsage, "--ignore token"},
		{"ids that are called so", turns("token", "acquired", "f3-a 09-c 77-b"), "--ignore token", exitHolds, ""},
		{"ids that are called tokens", turns("token", "acquired", "f3-a 09-c 77-b"), "--field token=token", exitUsage, "expected a whole number"},
		{"hexadecimal", turns("token", "acquired", "0x9 0xa 0x10"), "--model fenced-lock", exitHolds, "3 tokens"},
		{"hexadecimal, and it goes back", turns("token", "acquired", "0x9 0x10 0xf"), "", exitViolated, "went back"},
		{"hexadecimal without 0x", turns("token", "acquired", "9 f 10 1a"), "--model fenced-lock", exitHolds, "4 tokens"},
		{"a zxid of an older epoch", turns("token", "acquired", "12884901897 17179869186 21474836482 17179869191"), "", exitViolated, "went back"},
		{"one grant lacks it", "ts_s,instance,event,token 1,a,acquired,6 2,a,released,6 3,b,acquired, 4,b,released,4", "", exitUndecided, "line 4 has no number in token"},
		{"random numbers", turns("token", "acquired", "482913776 71205311 903114582"), "", exitUsage, "--ignore token"},
		{"an unusual name", turns("zork", "acquired", "41 42 41"), "", exitUsage, "--field token=zork"},
		{"its flag", turns("zork", "acquired", "41 42 41"), "--field token=zork", exitViolated, ""},
		{"a pid", turns("zork", "acquired", "4711 5822 6011 4711"), "--ignore zork", exitHolds, ""},
		{"a latency", turns("zork", "acquired", "12 30 8 15 9 22 7"), "", exitHolds, ""},
		{"a term rises", turns("term", "elected", "4 5 7"), "", exitHolds, "acted as leader"},
		{"a term goes back", turns("term", "elected", "4 6 5"), "", exitViolated, "the term went back"},
		{"a leader returns in its term", "ts_s,node,event,term 1,a,elected,4 2,a,resigned,4 3,a,elected,4 4,a,resigned,4 5,b,elected,5", "", exitHolds, ""},
		{"an unusual name of a term", turns("zork", "elected", "4 6 5"), "", exitUsage, "=zork"},
	})
}

func TestAnOldLeaderMayKeepItsRoleInALowerTerm(t *testing.T) {
	t.Parallel()
	const overlap = "ts_s,node,event,term 1,a,elected,4 2,b,elected,5 3,a,resigned,5 4,b,resigned,5"
	const silence = "ts_s,node,event,term 1,a,elected,4 2,b,elected,5 4,b,resigned,5"
	const fenced = "--model fenced-lock"
	checkLockCases(t, []lockCase{
		{"it steps down late", overlap, "", exitUndecided, fenced},
		{"it never steps down", silence, "", exitUndecided, fenced},
		{"terms depose it", overlap, fenced, exitHolds, "the old leader had a lower term"},
		{"terms depose a silent one", silence, fenced, exitHolds, ""},
		{"no overlap is allowed", overlap, "--fail-on stale-leader", exitViolated, "both acted as leader"},
		{"the terms are ignored", overlap, "--ignore term", exitViolated, "both acted as leader"},
		{"both have one term", strings.ReplaceAll(overlap, ",5", ",4"), fenced, exitViolated, "given out twice"},
		{"it works on", strings.Replace(overlap, " 3,", " 2.5,a,works,4 3,", 1), fenced, exitViolated, "both acted as leader"},
		{"it has a lease", "ts_s,node,event,term,ttl_s 1,a,elected,4,10 2,b,elected,5,10 3,a,resigned,5, 4,b,resigned,5,", fenced + " --field lease=ttl_s", exitViolated, ""},
		{"it holds a lock", strings.NewReplacer("elected", "acquired", "resigned", "released").Replace(overlap), fenced, exitViolated, ""},
		{"the log has no times", `{"node":"a","event":"elected","term":4} {"node":"b","event":"elected","term":5}`, "", exitUsage, "--field time=NAME"},
	})
}

func TestWorkWithAnOldTokenPassesOnlyIfTheUserSaysThatItIsRefused(t *testing.T) {
	t.Parallel()
	const before = "ts_s,node,event,token 1,a,elected,4 2,a,works,4 3,b,elected,5 4,b,works,5 "
	const after = "6,a,resigned, 7,b,works,5 8,b,resigned,"
	checkLockCases(t, []lockCase{
		{"the old leader works on", before + "5,a,works,4 " + after, "", exitViolated, "both acted as leader"},
		{"a resource refuses it", before + "5,a,works,4 " + after, "--model fenced-lock", exitHolds, "lower token"},
		{"it only keeps its role", before + after, "", exitHolds, ""},
	})
}

func TestALineWithoutItsInstanceIsNoFurtherInstance(t *testing.T) {
	t.Parallel()
	const log = "ts_s,instance,host,event 1,a,a,acquired 2,,a,released 3,b,b,acquired 4,b,b,released 5,a,a,acquired"
	checkLockCases(t, []lockCase{
		{"an empty cell", log, "", exitUsage, "log.csv:3: expected the instance in the field instance"},
		{"another field has it", log, "--field node=host", exitHolds, ""},
	})
}

func TestLocksWithWholeRequests(t *testing.T) {
	t.Parallel()
	const timed = "ts_ms,latency_ms,client,op,token 10,2,a,acquire,5 100,2,a,release,5 "
	const first = "start_ms,end_ms,client,op,ok,token,ttl 0,5,a,acquire,true,7,10s "
	checkLockCases(t, []lockCase{
		{"it waits", first + "10,3005,b,acquire,true,8,10s 3000,3010,a,release,true,7,", "", exitHolds, ""},
		{"it waits, and gets a lower token", first + "1,3005,b,acquire,true,6,10s 3000,3010,a,release,true,7,", "", exitViolated, "went back"},
		{"its answer took longer than its lease", first + "1,25000,b,acquire,true,8,10s 11000,11005,c,acquire,true,9,10s 12000,12005,c,release,true,9,", "", exitHolds, ""},
		{"it is refused", first + "10,20,b,acquire,false,, 30,,c,acquire,,, 10000,10003,b,acquire,true,8,10s", "", exitHolds, ""},
		{"a duration", timed + "300,2,b,acquire,6", "", exitHolds, "2 tokens"},
		{"a duration and a lower token", timed + "300,2,b,acquire,4", "", exitViolated, "went back"},
		{"the time may be the start", timed + "50,60,b,acquire,6", "", exitUsage, "--field call=ts_ms"},
		{"it is the start", timed + "50,60,b,acquire,6", "--field call=ts_ms", exitHolds, ""},
		{"it is the end", timed + "50,60,b,acquire,6", "--field return=ts_ms", exitViolated, "both held the lock"},
		{"it is granted early", first + "3000,3005,b,acquire,true,8,10s", "", exitViolated, "before the lease of a ran out"},
	})
}

func TestLocksAreDescribedAlike(t *testing.T) {
	t.Parallel()
	const overlap = "ts_ms,instance,event,lock 0,a,acquired,x 1000,b,acquired,x 3000,a,released,x 4000,b,released,x"
	checkLockCases(t, []lockCase{
		{"two locks", "two-locks-two-holders.log", "", exitViolated, "billing-2 and billing-1 both held the lock invoice-run for 800 ms"},
		{"their lines", "two-locks-two-holders.log", "--model mutex", exitViolated, "billing-2 gave up the lock (line 7)"},
		{"one lock", overlap, "", exitViolated, "a and b both held the lock x for 2.0 s"},
		{"two jobs", "ts_ms,instance,event,job 1000,a,acquired,x 1200,a,acquired,y 1400,a,released,y 2000,b,acquired,x 2500,b,released,x 3000,a,released,x", "", exitUsage, "--field key=job"},
		{"an election", strings.ReplaceAll(overlap, "acquired", "elected"), "", exitViolated, "a and b both acted as leader of x for 2.0 s"},
	})
}

func TestASecondReleaseExtendsAHoldingOnlyIfItIsARetry(t *testing.T) {
	t.Parallel()
	const timedOut = "start_ms,end_ms,client,op,token,status 0,10,a,acquire,1,ok 100,150,a,release,1,timeout 200,230,b,acquire,2,ok 400,410,b,release,2,ok "
	const release = "600,610,a,release,,ok"
	checkLockCases(t, []lockCase{
		{"a retry", timedOut + release, "", exitViolated, "both held the lock"},
		{"after a refused attempt", timedOut + "500,550,a,acquire,,fail " + release, "", exitViolated, "both held the lock"},
		{"after an attempt that may have succeeded", timedOut + "500,550,a,acquire,,timeout " + release, "", exitHolds, ""},
	})
}

func TestTheLeadOfClientGoLastsUntilItsReleaseFails(t *testing.T) {
	t.Parallel()
	const flags = "--mapping " + recipesFolder + "client-go.yaml"
	checkLockCases(t, []lockCase{
		{"after the takeover", "client-go-release-blocks.log", flags, exitUndecided, "may both have acted as leader"},
		{"at once", "client-go-release-quick.log", flags, exitHolds, ""},
	})
}

func TestAConvertedLogOfLocksKeepsItsAnswer(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]int{"lease-expired.log": exitHolds, "lease-taken-early.log": exitViolated, "lock-token-goes-back.log": exitViolated} {
		converted := filepath.Join(t.TempDir(), "history.jsonl")
		stalemate(t, "", "convert", filepath.Join("testdata", "locks", file), "--output", converted)
		if out, code := stalemate(t, "", "check", "--strict-input", converted); code != want {
			t.Errorf("%s: expected exit code %d, found %d:\n%s", file, want, code, out)
		}
	}
}

func TestAGrantDuringALeaseFailsEvenIfTheLogEndsBeforeThatLease(t *testing.T) {
	t.Parallel()
	const first = "ts_ms,instance,event,ttl\n0,a,acquired,10s\n"
	for log, want := range map[string]int{
		first + "1500,b,acquired,10s\n2500,b,released,\n":                        exitViolated,
		first + "8500,b,acquired,10s\n30000,a,acquired,10s\n31000,a,released,\n": exitViolated,
		first + "1000,a,released,\n1500,b,acquired,10s\n2500,b,released,\n":      exitHolds,
	} {
		if out, code := stalemate(t, log, "check", "-"); code != want {
			t.Errorf("exit code %d, want %d, for\n%s\n%s", code, want, log, out)
		}
	}
}
