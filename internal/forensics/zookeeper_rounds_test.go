package forensics

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// waysToSave put the answer of a server in a round into a file.
var waysToSave = map[string]func(server, round int) (file, heading string){
	"a file for each server":  func(server, _ int) (string, string) { return fmt.Sprintf("zk%d.txt", server), "" },
	"a file for each round":   func(_, round int) (string, string) { return fmt.Sprintf("round%d.txt", round), "" },
	"a file for each answer":  func(server, round int) (string, string) { return fmt.Sprintf("zk%d-%d.txt", server, round), "" },
	"a folder for each round": func(server, round int) (string, string) { return fmt.Sprintf("%d/zk%d.txt", round, server), "" },
	"one file":                func(int, int) (string, string) { return "all.txt", "" },
	"headings":                func(server, _ int) (string, string) { return "all.txt", fmt.Sprintf("== zk%d ==\n", server) },
}

// randomRounds returns the answers of an ensemble that may write and elect between rounds. The leader that is
// replaced before the round staleIn does not know it yet.
func randomRounds(random *rand.Rand, count, staleIn int) (rounds [][]string) {
	servers := 3 + 2*random.IntN(2)
	leader := random.IntN(servers)
	epoch := int64(3)
	written := epoch<<32 + 40
	answer := func(zxid int64) string { return srvr(fmt.Sprintf("%#x", zxid), 300) }
	for round := range count {
		old := leader
		asOld := leading(answer(max(written, epoch<<32)))
		if round == staleIn || random.IntN(2) == 0 {
			leader = (leader + 1 + random.IntN(servers-1)) % servers
			epoch++
		}
		if random.IntN(3) > 0 {
			written = max(written, epoch<<32) + 20
		}
		answers := slices.Repeat([]string{answer(written)}, servers)
		answers[leader] = leading(answer(max(written, epoch<<32)))
		if round == staleIn {
			answers[old] = asOld
		}
		rounds = append(rounds, answers)
	}
	return rounds
}

func saved(rounds [][]string, place func(server, round int) (file, heading string)) (logs []*log) {
	byName := map[string]*log{}
	for round, answers := range rounds {
		for server, answer := range answers {
			name, heading := place(server, round)
			if byName[name] == nil {
				byName[name] = file(name)
				logs = append(logs, byName[name])
			}
			byName[name].lines = append(byName[name].lines, heading+answer)
		}
	}
	return logs
}

func TestOnlyLeadersOfOneRoundAreTwoLeaders(t *testing.T) {
	for seed := range uint64(scale.Count(t, 2000)) {
		random := rand.New(rand.NewPCG(seed, 0))
		count := 1 + random.IntN(4)
		staleIn := random.IntN(2 * count)
		rounds := randomRounds(random, count, staleIn)
		for how, place := range waysToSave {
			r := judge(t, saved(rounds, place)...)
			if hasStale := staleIn < count; hasStale != (r.Counts[StaleLeader] > 0) || hasStale == (r.Verdict == OneOrder) {
				t.Errorf("seed %d, %s, stale in round %d of %d: %s: %s", seed, how, staleIn, count, r.Verdict, r.Reason)
			}
		}
	}
}

func TestTwoEnsemblesDoNotPassForOne(t *testing.T) {
	ensemble := func(zxid string, znodes int) []string {
		return []string{leading(srvr(zxid, znodes)), srvr(zxid, znodes), srvr(zxid, znodes)}
	}
	large := ensemble("0x100000900", 700)
	for how, place := range waysToSave {
		if r := judge(t, saved([][]string{large, ensemble("0x100000020", 12)}, place)...); r.Verdict != Undecided {
			t.Errorf("%s: %s: %s", how, r.Verdict, r.Reason)
		}
	}
	if r := judge(t, texts(slices.Concat(large, large)...)...); r.Verdict != Undecided {
		t.Errorf("six servers with equal data: %s: %s", r.Verdict, r.Reason)
	}
}

func TestOddAnswers(t *testing.T) {
	keeper := func(mode, zxid string, znodes int) string {
		return strings.NewReplacer("Zookeeper version: ", "ClickHouse Keeper version: v", "follower", mode).Replace(srvr(zxid, znodes))
	}
	third := func(zxid string, znodes int) []*log {
		return twice(keeper("leader", "0x900", 70), keeper("follower", "0x900", 70), keeper("standalone", zxid, znodes))
	}
	old, next := srvr("0x300000021", 41), srvr("0x400000021", 41)
	beside := func(text string) []*log { return texts(leading(old), old, old, text) }
	play(t, []scene{
		{"Keeper's observer", third("0x900", 70), OneOrder, "configured as an observer"},
		{"its data is compared", third("0x900", 69), "divergent conflict:1", ""},
		{"a Keeper that is alone", third("0x5", 4), "undecided roles:1", "in no ensemble"},
		{"the old leader answered once", texts(leading(old), old+leading(next), old+next), Undecided, "not every server answered"},
		{"a follower answered once", texts(leading(old+old), old+old, old), OneOrder, ""},
		{"a page for Prometheus", beside("# TYPE digest_mismatches_count counter\ndigest_mismatches_count 25.0"), "divergent conflict:1", ""},
		{"without mismatches", beside("digest_mismatches_count 0.0"), OneOrder, ""},
		{"the AdminServer", beside("{\n  \"server_state\" : \"leader\",\n}"), Undecided, "t3:2, the JSON of ZooKeeper's AdminServer is not read; bring"},
	})
}

func TestAServerIsNoStaleLeaderBesideItself(t *testing.T) {
	old := leading(srvr("0x300000009", 250))
	later := srvr("0x400000050", 260)
	if r := judge(t, texts(old+later)...); r.Verdict != Undecided || r.Counts[StaleLeader] > 0 {
		t.Errorf("a leader, then a follower: %s: %s", r.Verdict, r.Reason)
	}
	if r := judge(t, texts(later+old)...); r.Counts[StaleLeader] != 1 {
		t.Errorf("no server goes back to lead an old epoch: %s: %s", r.Verdict, r.Reason)
	}
}
