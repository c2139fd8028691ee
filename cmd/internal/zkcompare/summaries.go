package zkcompare

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/metadata/fourletter"
)

// askEach asks all servers at the same time, and returns the answers of the servers that gave one.
func askEach[T any](servers []string, ask func(server string) (T, bool)) map[string]T {
	answers := map[string]T{}
	var mu sync.Mutex
	background.Each(servers, func(server string) {
		if answer, ok := ask(server); ok {
			mu.Lock()
			defer mu.Unlock()
			answers[server] = answer
		}
	})
	return answers
}

// steadyStatuses returns the status of each server that gives the same one twice. A server counts its znodes a
// moment after it reads its zxid, so a single answer may mix two states.
func (e Ensemble) steadyStatuses(ctx context.Context) map[string]fourletter.Status {
	steady := askEach(e.Servers, func(server string) (fourletter.Status, bool) {
		first, err := e.fetchStatus(ctx, server)
		if err != nil {
			return first, false
		}
		second, err := e.fetchStatus(ctx, server)
		return first, err == nil && first.Zxid == second.Zxid && first.Znodes == second.Znodes
	})
	markObservers(steady)
	maps.DeleteFunc(steady, func(_ string, s fourletter.Status) bool { return s.Mode == fourletter.Standalone })
	return steady
}

// fetchDigests returns the digests of each server by zxid. ZooKeeper keeps one for every 128th zxid from version
// 3.6 on, and tells them if it allows the word hash.
func (e Ensemble) fetchDigests(ctx context.Context) map[string]map[int64]string {
	return askEach(e.Servers, func(server string) (map[int64]string, bool) {
		answer, err := e.Send(ctx, server, "hash")
		digests := map[int64]string{}
		for line := range strings.Lines(answer) {
			hex, digest, _ := strings.Cut(strings.TrimSpace(line), ": ")
			zxid, err := strconv.ParseInt(hex, 16, 64)
			if err == nil && digest != "0" && strings.HasSuffix(line, "\n") { // 0 if digests are turned off
				digests[zxid] = digest
			}
		}
		return digests, err == nil
	})
}

// mismatchCount is a server's count of mismatched digests, which was read between two zxids.
type mismatchCount struct {
	count, zxidBefore, zxidAfter int64
	// unparsed is set instead if an answer was damaged.
	unparsed error
}

func (e Ensemble) fetchMismatchCounts(ctx context.Context) map[string]mismatchCount {
	return askEach(e.Servers, func(server string) (mismatchCount, bool) {
		before, err := e.fetchStatus(ctx, server)
		if err != nil {
			return mismatchCount{unparsed: err}, errors.Is(err, fourletter.ErrNoNumber)
		}
		answer, _ := e.Send(ctx, server, "mntr")
		monitored, err := fourletter.Parse(answer)
		if err != nil {
			return mismatchCount{unparsed: err}, true
		}
		after, err := e.fetchStatus(ctx, server)
		return mismatchCount{monitored.DigestMismatches, before.Zxid, after.Zxid, nil}, err == nil && monitored.DigestMismatches != fourletter.Unknown
	})
}

// confirmations is how many comparisons in a row must show that two servers have different numbers of znodes.
const confirmations = 3

// serverPair is two servers, in the order of their names.
type serverPair [2]string

func pairsOf[T any](byServer map[string]T) (all []serverPair) {
	servers := slices.Sorted(maps.Keys(byServer))
	for i, first := range servers {
		for _, second := range servers[i+1:] {
			all = append(all, serverPair{first, second})
		}
	}
	return all
}

// summaryComparison judges what the servers report about their data. It sends nothing.
type summaryComparison struct {
	// countsDiffered is how many of the last comparisons of a pair differed in a row, and countsText how.
	countsDiffered map[serverPair]int
	countsText     string
	// digestsText says how the digests of a pair differ, if they do.
	digestsText map[serverPair]string
	// lastMismatches has each server's last count. It is growing if the server's data differ now, and
	// unexplained if it was above 0 at first, and no transaction has shown since whether they still do.
	lastMismatches       map[string]mismatchCount
	growing, unexplained map[string]bool
	// unparsed holds the servers whose last answers were damaged.
	unparsed map[string]error
	// byCount and byDigest hold the servers that were compared with another one.
	byCount, byDigest map[string]bool
}

func newSummaries() *summaryComparison {
	return &summaryComparison{
		countsDiffered: map[serverPair]int{}, digestsText: map[serverPair]string{}, lastMismatches: map[string]mismatchCount{}, unparsed: map[string]error{},
		growing: map[string]bool{}, unexplained: map[string]bool{}, byCount: map[string]bool{}, byDigest: map[string]bool{},
	}
}

// compareCounts compares the servers with the same zxid, and reports whether that were all pairs. Their
// versions must be equal too, since each version has its own system znodes.
func (s *summaryComparison) compareCounts(statuses map[string]fourletter.Status) (all bool) {
	alike := func(a, b fourletter.Status) bool { return a.Zxid == b.Zxid && a.Version == b.Version }
	all = true
	for _, p := range pairsOf(statuses) {
		a, b := statuses[p[0]], statuses[p[1]]
		if !alike(a, b) {
			all = false
			continue
		}
		s.byCount[p[0]] = true
		s.byCount[p[1]] = true
		if a.Znodes == b.Znodes {
			delete(s.countsDiffered, p)
			continue
		}
		s.countsDiffered[p]++
		counts := map[string]string{}
		for server, status := range statuses {
			if alike(a, status) {
				counts[server] = fmt.Sprint(status.Znodes)
			}
		}
		if s.countsDiffered[p] >= confirmations {
			s.countsText = fmt.Sprintf("at zxid %#x, the number of znodes is %s", a.Zxid, fourletter.Contrast(counts))
		}
	}
	return all
}

// compareDigests compares each pair at the newest zxid for which both have a digest.
func (s *summaryComparison) compareDigests(digests map[string]map[int64]string) {
	for _, p := range pairsOf(digests) {
		newest := int64(fourletter.Unknown)
		for zxid := range digests[p[0]] {
			if _, shared := digests[p[1]][zxid]; shared {
				newest = max(newest, zxid)
			}
		}
		if newest == fourletter.Unknown {
			continue
		}
		s.byDigest[p[0]] = true
		s.byDigest[p[1]] = true
		delete(s.digestsText, p)
		if digests[p[0]][newest] == digests[p[1]][newest] {
			continue
		}
		atNewest := map[string]string{}
		for server, own := range digests {
			if digest, has := own[newest]; has {
				atNewest[server] = digest
			}
		}
		s.digestsText[p] = fmt.Sprintf("at zxid %#x, the digest is %s", newest, fourletter.Contrast(atNewest))
	}
}

// compareMismatches follows the servers' own comparisons. With each transaction, a server compares the digest
// of its data with the one that the leader computed.
func (s *summaryComparison) compareMismatches(counts map[string]mismatchCount) {
	for server, now := range counts {
		if now.unparsed != nil {
			s.unparsed[server] = now.unparsed
			continue
		}
		delete(s.unparsed, server)
		last, known := s.lastMismatches[server]
		switch {
		case !known:
			s.unexplained[server] = now.count > 0
		case now.count > last.count:
			s.growing[server] = true
			s.unexplained[server] = false
		case now.count < last.count, now.zxidBefore > last.zxidAfter: // it restarted, or a transaction matched
			s.growing[server] = false
			s.unexplained[server] = false
		default:
			continue
		}
		s.lastMismatches[server] = now
	}
}

// describeDifferences says how the servers differ now.
func (s *summaryComparison) describeDifferences() (all []string) {
	if slices.ContainsFunc(slices.Collect(maps.Values(s.countsDiffered)), func(n int) bool { return n >= confirmations }) {
		all = append(all, s.countsText)
	}
	if len(s.digestsText) > 0 {
		all = append(all, slices.Max(slices.Collect(maps.Values(s.digestsText))))
	}
	if servers := joinMarkedServers(s.growing); servers != "" {
		all = append(all, "on "+servers+", the digest does not match the one that the leader sends")
	}
	return all
}

// unconfirmedPairs returns the pairs whose numbers of znodes differed, but not often enough yet.
func (s *summaryComparison) unconfirmedPairs() (all []serverPair) {
	for p, n := range s.countsDiffered {
		if n < confirmations {
			all = append(all, p)
		}
	}
	return all
}

// describeUnconfirmed says what may be a difference, but is not confirmed yet.
func (s *summaryComparison) describeUnconfirmed() (all []string) {
	for _, p := range s.unconfirmedPairs() {
		all = append(all, fmt.Sprintf("%s and %s had different numbers of znodes at one zxid, but too briefly to be sure", p[0], p[1]))
	}
	for server, err := range s.unparsed {
		all = append(all, fmt.Sprintf("an answer of %s was not understood: %v", server, err))
	}
	slices.Sort(all)
	if servers := joinMarkedServers(s.unexplained); servers != "" {
		all = append(all, "digests did not match on "+servers+" before the watch began, and there was no transaction since")
	}
	return all
}

// joinMarkedServers lists the servers for which a map is true.
func joinMarkedServers(servers map[string]bool) string {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(servers)), func(server string) bool { return !servers[server] })
	return strings.Join(names, " and ")
}
