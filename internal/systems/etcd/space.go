package etcd

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/systems"
)

const (
	defaultQuota = 2 << 30
	// revisionBytes is about what a write adds to the database, and reservedBytes what is set aside
	// for one.
	revisionBytes = 120
	reservedBytes = 1024
	// blindWrites is how many writes are allowed while no member reports its size.
	blindWrites = 100_000
	// Members are asked every measureInterval, and every measureIntervalWhenFull while there is no room. A write
	// shows in their sizes after measureLag.
	measureInterval         = 30 * time.Second
	measureIntervalWhenFull = 5 * time.Second
	measureLag              = 200 * time.Millisecond
)

// databaseSize is the size of a member's database in bytes: the file, the part of it in use, and the quota
// of the file.
type databaseSize struct{ file, used, quota int64 }

// writesThatFit returns how many writes fit until half of the quota is in use, or the file has four fifths.
func (s databaseSize) writesThatFit() int64 {
	return min(s.quota/2-s.used, s.quota/5*4-s.file) / reservedBytes
}

// size asks a member for its size. Its metrics need no role. Its status needs root in some
// versions, and has no quota before 3.6. The size of the file is 0 if neither tells it.
func (m *member) size(ctx context.Context) (s databaseSize) {
	metrics, _ := m.get(ctx, "metrics")
	fields := map[string]*int64{
		"etcd_mvcc_db_total_size_in_bytes": &s.file, "etcd_mvcc_db_total_size_in_use_in_bytes": &s.used, "etcd_server_quota_backend_bytes": &s.quota,
	}
	for line := range strings.Lines(string(metrics)) {
		if name, text, _ := strings.Cut(line, " "); fields[name] != nil {
			n, _ := strconv.ParseFloat(strings.TrimSpace(text), 64)
			*fields[name] = int64(n)
		}
	}
	if s.file <= 0 {
		status, _ := m.status(ctx)
		s = databaseSize{status.Size, status.Used, status.Quota}
	}
	if s.quota < 0 { // it is turned off
		s.quota = 1 << 62
	}
	return databaseSize{s.file, cmp.Or(s.used, s.file), cmp.Or(s.quota, defaultQuota)}
}

// quotaGuard keeps our writes from filling a cluster that somebody else runs. etcd keeps every
// revision until it is compacted, and refuses the writes of all clients once one member has
// reached its quota.
type quotaGuard struct {
	mu       sync.Mutex
	measured time.Time
	left     int64 // writes that are allowed
	full     error // why none is
}

// reserveSpace returns a DeniedError if there is no room for another write.
func (r *registers) reserveSpace() error {
	s := r.space
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if age := time.Since(s.measured); age > measureInterval || (s.left <= 0 && (s.full == nil || age > measureIntervalWhenFull)) {
		time.Sleep(measureLag - age)
		r.measureSpace()
	}
	if s.left <= 0 {
		r.remark("space", s.full)
		return s.full
	}
	s.left--
	return nil
}

// measureSpace finds the member with the least room. If none answers, what was left stays.
func (r *registers) measureSpace() {
	ctx, cancel := context.WithTimeout(context.Background(), answerTimeout)
	defer cancel()
	sizes := background.Map(r.names, func(name string) databaseSize {
		m := r.member(name)
		defer m.close()
		return m.size(ctx)
	})
	s := r.space
	fullest := -1
	for i := range sizes {
		if sizes[i].file > 0 && (fullest < 0 || sizes[i].writesThatFit() < sizes[fullest].writesThatFit()) {
			fullest = i
			s.left = sizes[i].writesThatFit()
		}
	}
	s.measured = time.Now()
	const stopped = "stalemate does not write, to stay clear of etcd's quota"
	switch {
	case s.left > 0:
		s.full = nil
	case fullest < 0:
		s.full = &systems.DeniedError{Err: fmt.Errorf("%s: no member reports the size of its database", stopped), Advice: "let clients read /metrics"}
	default:
		of := sizes[fullest]
		s.full = &systems.DeniedError{
			Err:    fmt.Errorf("%s: the database of %s has %d%% of it, and %d%% are in use", stopped, r.names[fullest], 100*of.file/of.quota, 100*of.used/of.quota),
			Advice: "make room with etcdctl compact and etcdctl defrag, and start the members with --auto-compaction-retention",
		}
	}
}

// Growth implements systems.DataAbilities.Growth.
func (r *registers) Growth(writesPerSecond float64) string {
	return fmt.Sprintf("etcd keeps every write until it is compacted, about %.0f MB a day; writes stop when half of its quota is in use",
		max(1, writesPerSecond*revisionBytes*24*60*60/1e6))
}
