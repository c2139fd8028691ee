package policy

import (
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestAPathWithoutASuccessfulReadSaysWhyItIsUndecided(t *testing.T) {
	moved := []verdicts.LeaderChange{{Key: "partition 0"}}
	for _, test := range []struct {
		system  string
		changes []verdicts.LeaderChange
		want    string
	}{
		{"kafka-kraft", []verdicts.LeaderChange{{}}, "no partition's leader was moved"},
		{"kafka-kraft", moved, "no read on path role succeeded"},
		{"etcd", nil, "no read on path role succeeded"},
	} {
		v := lagging(verdicts.OrderedLag)
		v.SilentPaths = []string{"role"}
		v.Facts = verdicts.Facts{UntestedPromises: v.SilentPaths}
		v.Tested = &verdicts.Tested{LeaderChanges: test.changes}
		r := new(Policy).Judge(v, test.system, time.Now())
		if f := r.Deciding(v); r.Answer != verdicts.Undecided || f == nil || !strings.HasPrefix(f.Why, test.want) {
			t.Errorf("%s with %v: got %s, %+v", test.system, test.changes, r.Answer, r.Findings)
		}
	}
}
