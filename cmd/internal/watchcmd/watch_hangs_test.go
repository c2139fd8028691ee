package watchcmd

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
)

func TestAHangRaisesOneAlarmOnceItHasLasted(t *testing.T) {
	for hangTime, wantNotices := range map[time.Duration][]string{
		30 * time.Second: nil,
		90 * time.Second: {"alarm hung-request-broker-2", "resolved hung-request-broker-2"},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := storeWatcher{system: "etcd"}
			w.hangs = hangFinder{gate: inflight.New(), pageAfter: defaultPageAfter, nameOf: func(string) string { return "broker 2" }}
			defer w.hangs.gate.Close()
			send := func(kind string, takes time.Duration) {
				request := inflight.Request{Node: "b2:9092", Kind: kind, Timeout: time.Second}
				_, _ = inflight.Send(t.Context(), w.hangs.gate, request, func(context.Context) (struct{}, error) {
					time.Sleep(takes)
					return struct{}{}, nil
				})
			}
			send("costly", hangTime)
			var notices []string
			var metrics strings.Builder
			wasPending := false
			for range 100 {
				send("cheap", 0)
				current := step{ready: true, metrics: func(io.Writer) error { return nil }}
				w.addHangs(&current)
				for _, notice := range current.notices {
					notices = append(notices, fmt.Sprint(notice.Event, " ", notice.Key))
				}
				wasPending = wasPending || !current.ready
				if err := current.metrics(&metrics); err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Second)
			}
			wrong, open := w.verdict().violations, w.verdict().undecided
			isInMetrics := strings.Contains(metrics.String(), `hung_nodes{system="etcd"} 1`)
			if !slices.Equal(notices, wantNotices) || !wasPending {
				t.Errorf("after %v: the notices are %q; --once has waited: %t", hangTime, notices, wasPending)
			}
			if hasAlarm := wantNotices != nil; (wrong != nil) != hasAlarm || isInMetrics != hasAlarm || open != nil {
				t.Errorf("after %v: wrong: %q; open: %q; in the metrics: %t", hangTime, wrong, open, isInMetrics)
			}
		})
	}
}
