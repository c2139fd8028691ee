package canary

import (
	"io"

	"github.com/stalemate-io/stalemate/internal/text/prometheus"
)

// WriteMetrics writes the state in Prometheus's text format.
func (r *Report) WriteMetrics(to io.Writer, system string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	w := prometheus.NewWriter(to, "stalemate_canary_", "system", system)
	each := func(name, kind, help string, value func(*standing) float64) {
		w.Begin(name, kind, help)
		for _, node := range r.Nodes {
			for _, p := range r.Paths {
				if s := r.standing(node, p.Name); s.answers > 0 || s.silent > 0 {
					w.Put(value(s), "node", node, "path", p.Name)
				}
			}
		}
	}
	each("up", "gauge", "Whether the last read had an answer.", func(s *standing) float64 {
		if s.silent > 0 {
			return 0
		}
		return 1
	})
	each("behind_seconds", "gauge", "How old the last answer was, at least; 0 for the newest value.", func(s *standing) float64 { return s.lag.Seconds() })
	each("reads_total", "counter", "Reads that had an answer.", func(s *standing) float64 { return float64(s.answers) })
	each("stale_reads_total", "counter", "Reads that missed a write.", func(s *standing) float64 { return float64(s.stale) })
	each("broken_promises_total", "counter", "Reads that broke the promise of their path.", func(s *standing) float64 { return float64(s.breaks) })
	w.Begin("writes_total", "counter", "Writes that were acknowledged.").Put(float64(r.writes))
	w.Begin("lost_writes_total", "counter", "Acknowledged writes that were lost, at least.").Put(float64(r.lostWrites))
	acked := 0.0
	if r.writes > 0 {
		acked = float64(r.acked.UnixMilli()) / 1000
	}
	w.Begin("last_write_timestamp_seconds", "gauge", "When the last write was acknowledged; 0 if none was.").Put(acked)
	return w.Flush()
}
