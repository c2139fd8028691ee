package forensics

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// These helpers write log lines as Kafka 3.9 does, for the partition t-0.

func leaderFrom(broker, epoch, offset int) string {
	return fmt.Sprintf("[Broker id=%d] Leader t-0 with topic id Some(A) starts at leader epoch %d from offset %d with partition epoch %d, high watermark 0, ISR [1,2], adding replicas []",
		broker, epoch, offset, epoch)
}

func followerFrom(broker, leader, epoch, offset int) string {
	return fmt.Sprintf("[Broker id=%d] Follower t-0 starts at leader epoch %d from offset %d with partition epoch %d and high watermark 0. Current leader is %d. Previous leader Some(%d)",
		broker, epoch, offset, epoch, leader, leader)
}

func fetcherAdded(broker, leader, epoch, offset int) string {
	return fmt.Sprintf("[ReplicaFetcherManager on broker %d] Added fetcher to broker %d for partitions HashMap(u-1 -> InitialFetchState(Some(B),BrokerEndPoint(id=%[2]d, host=b:9092),%[3]d,0), "+
		"t-0 -> InitialFetchState(Some(A),BrokerEndPoint(id=%[2]d, host=b:9092),%[3]d,%d))", broker, leader, epoch, offset)
}

func fetcher(broker, leader int, message string) string {
	return fmt.Sprintf("[ReplicaFetcher replicaId=%d, leaderId=%d, fetcherId=0] %s", broker, leader, message)
}

func truncates(broker, offset int) string {
	return fetcher(broker, 9, fmt.Sprintf("Truncating partition t-0 with TruncationState(offset=%d, completed=true) due to leader epoch and offset EpochEndOffset(errorCode=0)", offset))
}

const (
	restarts     = "Cluster ID = c"
	expired      = "[ZooKeeperClient Kafka server] Session expired."
	notCreated   = "Error while creating ephemeral at /brokers/ids/1, node already exists and owner '0x1' does not match current session '0x2'"
	registers    = "Registered broker 1 at path /brokers/ids/1 with addresses: PLAINTEXT://b:9092"
	noHeartbeats = "[BrokerLifecycleManager id=1] Unable to send a heartbeat because the RPC got timed out before it could be sent."
)

func TestDeposedLeaders(t *testing.T) {
	successor := timeline("b2", followerFrom(2, 1, 3, 100), "10m|"+leaderFrom(2, 4, 120))
	with := func(messages ...string) []*log {
		return []*log{timeline("b1", append([]string{leaderFrom(1, 3, 100)}, messages...)...), successor}
	}
	stepsDown := func(at string, before ...string) []*log {
		return with(append(before, at+"|"+followerFrom(1, 2, 4, 190), at+"|"+truncates(1, 120))...)
	}
	const found = "ordered-lag deposed-leader:1"
	const dropped = "one-order dropped-records:1"
	play(t, []scene{
		{"both logs", stepsDown("20m"), found, "broker 1 led t-0 in epoch 3 up to offset 190, although broker 2 began epoch 4 at offset 120&about 10m0s&70 records&!cause"},
		{"its own log, without a cause", stepsDown("20m")[:1], dropped, "its successor's line"},
		{"it was cut off, and then restarted", stepsDown("20m", "15m|"+noHeartbeats, "19m|"+restarts), found, "about 5m0s after that or longer, was restarted"},
		{"it was cut off, and crashed in time", stepsDown("20m", "9m|"+noHeartbeats, "19m|"+restarts), dropped, "had restarted"},
		{"a leader with an emptied disk", one(strings.Replace(leaderFrom(1, 3, 100), "watermark 0", "watermark 90", 1), leaderFrom(1, 5, 0)), "divergent lost-records:1", "lost 90 committed"},
		{"a refusal of Kafka 0.10", one("[ReplicaFetcherThread-0-1], Halting because log truncation is not allowed for topic t, Current leader 1's latest offset 0 is less than replica 2's latest offset 15"),
			"divergent lost-records:1", "leader 1 of t lacks 15 records that broker 2 has"},
		{"a truncation without a broker", one("[UnifiedLog partition=t-0, dir=/d] Truncating to offset 120"), "undecided dropped-records:1", "a broker truncated t-0"},
		{"its own log", stepsDown("20m", "19m58s|"+noHeartbeats)[:1], found, "broker 2 began epoch 4&do not show&70 records&the roles of broker 2"},
		{"in a topic's second life", []*log{
			timeline("b1", leaderFrom(1, 3, 100), "10m|"+followerFrom(1, 2, 4, 120), "5h|"+leaderFrom(1, 3, 100), "5h10m30s|"+followerFrom(1, 2, 4, 190), "5h10m30s|"+truncates(1, 120)),
			timeline("b2", followerFrom(2, 1, 3, 100), "10m|"+leaderFrom(2, 4, 120), "5h10m|"+leaderFrom(2, 4, 120)),
		}, "divergent regress:1 deposed-leader:1", "about 30s"},
		{"an ordinary change", stepsDown("10m0.4s"), dropped, "in flight&70 records of t-0"},
		{"brief, but cut off", stepsDown("10m0.4s", "9m58s|"+noHeartbeats), found, "about 400ms&heartbeats did not reach"},
		{"very brief, after a lost heartbeat", stepsDown("10m0.05s", "9m58s|"+noHeartbeats), dropped, "in flight"},
		{"a heartbeat long before", stepsDown("20m", "1m|"+noHeartbeats), found, "!cause"},
		{"not registered", stepsDown("20m", "9m|"+expired, "9m|"+notCreated, "19m|"+registers), found, "expired, and it could not register&!end of its log"},
		{"registered again in time", stepsDown("20m", "1m|"+expired, "1m|"+notCreated, "2m|"+registers), found, "!cause"},
		{"the authorizer's session", stepsDown("20m", "15m|[ZooKeeperClient ACL authorizer] Session expired."), found, "!cause"},
		{"it crashed", stepsDown("20m", "19m|"+restarts), dropped, "had restarted"},
		{"no truncation", with("20m|" + followerFrom(1, 2, 4, 120)), OneOrder, "left no truncation"},
		{"a truncation without effect", with("20m|"+followerFrom(1, 2, 4, 120), "20m|"+truncates(1, 120)), OneOrder, ""},
		{"in two steps", with("20m|"+followerFrom(1, 2, 4, 190), "20m|"+truncates(1, 150), "20m|"+truncates(1, 120)), found, "70 records"},
		{"truncated for a later leader", with("20m|"+followerFrom(1, 2, 4, 120), "21m|"+followerFrom(1, 3, 5, 300), "21m|"+truncates(1, 110)), dropped, ""},
		{"the successor had it all", with("20m|"+followerFrom(1, 2, 4, 120), "21m|"+followerFrom(1, 3, 5, 120), "21m|"+truncates(1, 110)), dropped, ""},
		{"up to Kafka 3.0", with("20m|"+followerFrom(1, 2, 4, 190), "20m|[Log partition=t-0, dir=/d] Truncating to offset 120"), found, "70 records"},
		{"a follower that was ahead", one(followerFrom(1, 3, 3, 100), followerFrom(1, 2, 4, 190), truncates(1, 120)), dropped, ""},
		{"server.log, after a shrinking ISR", one(fetcherAdded(1, 2, 2, 50), "[Partition t-0 broker=1] Shrinking ISR from 1,2 to 1.", fetcherAdded(1, 2, 4, 190), truncates(1, 120)),
			"undecided deposed-leader:1", "broker 1 led t-0 up to offset 190"},
		{"server.log of a follower", one(fetcherAdded(1, 3, 3, 50), fetcherAdded(1, 2, 4, 190), truncates(1, 120)), "undecided dropped-records:1", ""},
	})
}

func TestRefusedFetches(t *testing.T) {
	unknown := fetcher(3, 1, "Retrying leaderEpoch request for partition t-0 as the leader reported an error: UNKNOWN_LEADER_EPOCH")
	fenced := fetcher(3, 1, "Partition t-0 has an older epoch (3) than the current leader. Will await the new LeaderAndIsr state before resuming fetching.")
	at := func(message string, times ...string) (lines []string) {
		for _, since := range times {
			lines = append(lines, since+"|"+message)
		}
		return lines
	}
	const found = "undecided behind:1"
	play(t, []scene{
		{"for minutes", one(unknown, unknown, unknown), found, "broker 1 did not know the leader epoch of t-0&broker 3&2m0s"},
		{"briefly", one(at(unknown, "0s", "1s", "2s", "3s")...), Undecided, ""},
		{"briefly, twice", one(at(unknown, "0s", "1s", "2s", "1h", "1h1s")...), Undecided, ""},
		{"once at each of two changes", one(at(unknown, "0s", "1h")...), Undecided, ""},
		{"once at each of three changes", one(unknown, fetcherAdded(3, 1, 5, 0), unknown, fetcherAdded(3, 1, 6, 0), unknown), Undecided, ""},
		{"the leader is not registered", append(one(unknown, unknown, unknown), timeline("b1", notCreated)), found, "cause is that it could not register"},
		{"fenced until the next role", one(fenced, "5m|"+fetcherAdded(3, 1, 4, 0)), found, "broker 3 had an old leader epoch of t-0&5m0s"},
		{"fenced until the end", one(fenced, "5m|other"), found, "5m0s, until its log ends"},
		{"fenced briefly", one(fenced, "1s|"+fetcherAdded(3, 1, 4, 0), "5m|other"), Undecided, ""},
		{"fenced, and no longer a replica", one(fenced, "1s|[ReplicaFetcherManager on broker 3] Removed fetcher for partitions Set(u-1, t-0)", "5m|other"), Undecided, ""},
		{"fenced before a restart", one(fenced, "5m|"+restarts, "5m|"+fetcherAdded(3, 1, 4, 0)), Undecided, ""},
	})
}

// story is a partition on three brokers, whose leader changes in ordinary ways, by crashes and behind its back.
type story struct {
	lines [4][]string
	// deposed describes each deposed leader as its finding must.
	deposed []string
}

// randomStory writes the logs of a story. The clocks differ by hours. Without roles, the logs are what server.log
// has by default.
func randomStory(r *rand.Rand, roles bool) *story {
	s := new(story)
	var ahead [4]time.Duration
	for broker, hours := range r.Perm(len(ahead)) {
		ahead[broker] = time.Duration(hours)*time.Hour + time.Duration(r.IntN(60))*time.Second
	}
	say := func(broker int, at time.Duration, message string) {
		s.lines[broker] = append(s.lines[broker], fmt.Sprint(at+ahead[broker], "|", message))
	}
	follow := func(broker int, at time.Duration, leader, epoch, offset int) {
		if roles {
			say(broker, at, followerFrom(broker, leader, epoch, offset))
		}
		say(broker, at, fetcherAdded(broker, leader, epoch, offset))
	}
	for broker := 1; broker <= 3; broker++ {
		say(broker, -time.Minute, "Created log for partition t-0 in /d")
	}
	leader, offset := 0, 0
	for epoch := range 9 {
		now := time.Duration(epoch) * 10 * time.Minute
		old := leader
		for leader == old {
			leader = 1 + r.IntN(3)
		}
		offset += r.IntN(50)
		if roles {
			say(leader, now, leaderFrom(leader, epoch, offset))
		}
		for broker := 1; broker <= 3; broker++ {
			late, extra := time.Duration(r.IntN(50))*time.Millisecond, r.IntN(3)
			switch kind := r.IntN(3); {
			case broker == leader:
				continue
			case broker != old || epoch < 4: // by then, all brokers have followed some leader together
				extra = 0
			case kind == 0:
				late += time.Minute
				say(broker, now+late, restarts)
			case kind == 1 && extra > 0:
				late = time.Duration(3+r.IntN(300)) * time.Second
				s.deposed = append(s.deposed, fmt.Sprintf("%d %d %d %v", old, leader, extra, late))
			}
			follow(broker, now+late, leader, epoch, offset+extra)
			if extra > 0 {
				say(broker, now+late, truncates(broker, offset))
			}
		}
	}
	return s
}

func TestDeposedLeadersInRandomStories(t *testing.T) {
	found := 0
	for seed := range uint64(scale.Count(t, 3000)) {
		roles := seed%2 == 0
		s := randomStory(rand.New(rand.NewPCG(seed, 0)), roles)
		r := judge(t, timeline("b1", s.lines[1]...), timeline("b2", s.lines[2]...), timeline("b3", s.lines[3]...))
		var got []string
		open := 0
		for _, f := range r.Findings {
			if !roles && strings.Contains(f.Text, "its successor's line") {
				open++
			}
			// Without roles, two brokers may share no change by which to align their clocks.
			if d := f.DeposedLeader; d != nil && d.OverlapMS != nil && (roles || *d.OverlapMS < 400_000) {
				got = append(got, fmt.Sprintf("%d %d %d %v", d.Broker, *d.Successor, d.DroppedRecords, (time.Duration(*d.OverlapMS)*time.Millisecond).Round(time.Second)))
			}
		}
		slices.Sort(got)
		slices.Sort(s.deposed)
		wrong := slices.ContainsFunc(got, func(text string) bool { return !slices.Contains(s.deposed, text) })
		if wrong || r.Counts[Deposed]+open < len(s.deposed) || (roles && r.Counts[Deposed] != len(got)) {
			t.Fatalf("seed %d: found %q of %d, want %q\n%s", seed, got, r.Counts[Deposed], s.deposed, strings.Join(slices.Concat(s.lines[:]...), "\n"))
		}
		found += len(got)
	}
	if want := scale.Floor(t, 2000); found < want {
		t.Errorf("only %d deposed leaders, want %d", found, want)
	}
}

func TestABrokerIsBehindOnlyWhileItRuns(t *testing.T) {
	after := func(messages ...string) []*log {
		return []*log{timeline("b1", leaderFrom(1, 3, 0), "10m|"+leaderFrom(1, 4, 0)), timeline("b2", append([]string{followerFrom(2, 1, 3, 0)}, messages...)...)}
	}
	play(t, []scene{
		{"it runs on", after("11m|other"), "ordered-lag behind:1", ""},
		{"it may have crashed", after(), OneOrder, "the lines of broker 2 end"},
		{"it may be shutting down", after("10m4s|other"), OneOrder, "the lines of broker 2 end"},
		{"it stopped", after("9m|[KafkaServer id=2] shutting down", "11m|other"), OneOrder, "!the lines of broker 2 end"},
		{"its controller starts", after("11m|" + strings.Replace(registered(2, 0, "A", 1, 0), "pay-", "t-", 1)), OneOrder, ""},
		{"it loads the log", after("11m|[LogLoader partition=t-0, dir=/d] Loading producer state till offset 0"), OneOrder, ""},
		{"a thread stopped", after("9m|[ReplicaFetcherThread-0-1]: Shutting down", "11m|other"), "ordered-lag behind:1", ""},
	})
}

// BenchmarkEpochs has a deposed leader in each epoch of one partition. The time for one epoch must not grow with their number.
func BenchmarkEpochs(b *testing.B) {
	for _, epochs := range []int{2_000, 20_000} {
		var lines [2][]string
		for epoch := range epochs {
			at := time.Duration(epoch) * time.Minute
			leader := epoch % 2
			old := 1 - leader
			lines[leader] = append(lines[leader], fmt.Sprint(at, "|", leaderFrom(leader, epoch, 100*epoch)))
			for _, message := range []string{expired, followerFrom(old, leader, epoch, 100*epoch+7), truncates(old, 100*epoch)} {
				lines[old] = append(lines[old], fmt.Sprint(at+5*time.Second, "|", message))
			}
		}
		logs := []*log{timeline("b0", lines[0]...), timeline("b1", lines[1]...)}
		b.Run(fmt.Sprint(epochs), func(b *testing.B) {
			for b.Loop() {
				judge(b, logs...)
			}
			b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N*epochs), "µs/epoch")
		})
	}
}
