package migrate

import (
	"encoding/json"
	"io/fs"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// upgradedRun upgrades a run.json whose folder has a verdict.json, unless that is "".
func upgradedRun(t *testing.T, run, verdict string) []byte {
	t.Helper()
	text, err := UpgradeRun([]byte(run), func() ([]byte, error) {
		if verdict == "" {
			return nil, fs.ErrNotExist
		}
		return []byte(verdict), nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// jsonDiff compares two JSON texts, whatever the order of their fields.
func jsonDiff(t *testing.T, want string, got []byte) string {
	t.Helper()
	var wantValue, gotValue any
	if err := json.Unmarshal([]byte(want), &wantValue); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(got, &gotValue); err != nil {
		t.Fatal(err)
	}
	return cmp.Diff(wantValue, gotValue)
}

func TestRunsAreUpgraded(t *testing.T) {
	const withFlags = `{"final":{"requirements":[{"from":"promise","about":"level"},
		{"from":"--fail-on","about":"stale-leader"},{"from":"--max-overlap","limit_ns":5}]}}`
	for name, c := range map[string]struct{ run, verdict, want string }{
		"version 1": {
			run:  `{"version":1,"seed":7}`,
			want: `{"version":3,"seed":7,"writes_in_answers":true}`,
		},
		"warnings with and without codes": {
			run:  `{"version":2,"warnings":["the run failed: x","slow"],"notes":[{"code":"system-remark","text":"slow"}]}`,
			want: `{"version":3,"notes":[{"code":"run-failed","text":"the run failed: x"},{"code":"system-remark","text":"slow"}]}`,
		},
		"a node that ended as it was restarted": {
			run: `{"version":2,"not_restarted":[{"node":"a","fault":"kill","ended":true},{"node":"b","fault":"kill"}]}`,
			want: `{"version":3,"not_restarted":[{"node":"a","fault":"kill","ended":true},{"node":"b","fault":"kill"}],
				"crashes":[{"node":"a","fault":"kill"}]}`,
		},
		"a crash that is listed already": {
			run:  `{"version":2,"not_restarted":[{"node":"a","ended":true}],"crashes":[{"node":"a","line":"panic"}]}`,
			want: `{"version":3,"not_restarted":[{"node":"a","ended":true}],"crashes":[{"node":"a","line":"panic"}]}`,
		},
		"stored names of settings": {
			run: `{"version":2,"system":"postgres","settings":{"standbys":"1","postgres-image":"17","keys":"3"},
				"command":["run","postgres","--standbys","1","--postgres-image=17","--keys","3"]}`,
			want: `{"version":3,"system":"postgres","settings":{"size":"2","image":"17","keys":"3"},
				"command":["run","postgres","--size","2","--image=17","--keys","3"]}`,
		},
		"a name that is still a flag of this system": {
			run:  `{"version":2,"system":"push","settings":{"brokers":"5","zookeeper-image":"zk"}}`,
			want: `{"version":3,"system":"push","settings":{"size":"5","zookeeper-image":"zk"}}`,
		},
		"flags that only the verdict has": {
			run: `{"version":2}`, verdict: withFlags,
			want: `{"version":3,"required":{"fail_on":["stale-leader"],"max_overlap_ns":5,"incomplete":true}}`,
		},
		"a policy that only the verdict names": {
			run: `{"version":2}`, verdict: `{"final":{"policy":"stalemate.yaml"}}`,
			want: `{"version":3,"required":{"incomplete":true}}`,
		},
		"saved requirements": {
			run: `{"version":2,"required":{"by_work":true}}`, verdict: withFlags,
			want: `{"version":3,"required":{"by_work":true}}`,
		},
		"only promises": {
			run: `{"version":2}`, verdict: `{"final":{"requirements":[{"from":"promise"}]}}`,
			want: `{"version":3}`,
		},
		"a damaged verdict": {
			run: `{"version":2}`, verdict: `{"final":`,
			want: `{"version":3}`,
		},
		"an interrupted run that passed": {
			run: `{"version":2,"outcome":"interrupted"}`, verdict: `{"holds":"holds"}`,
			want: `{"version":3,"outcome":"interrupted","verdict_outdated":true}`,
		},
		"an interruption that the verdict knows of": {
			run: `{"version":2,"outcome":"interrupted"}`, verdict: `{"unfinished":{}}`,
			want: `{"version":3,"outcome":"interrupted"}`,
		},
		"the current version": {
			run: `{"version":3}`, verdict: withFlags,
			want: `{"version":3}`,
		},
	} {
		if diff := jsonDiff(t, c.want, upgradedRun(t, c.run, c.verdict)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestAStoredPolicyThatIsIndentedWithTabsBecomesValidYAML(t *testing.T) {
	for stored, want := range map[string]string{
		`require:\n\tall: ordered\n`:               `require:\n  all: ordered\n`,
		`require:\n    a: ordered\n\tb: ordered\n`: `require:\n    a: ordered\n    b: ordered\n`,
		`{\n\t\"version\": 1\n}\n`:                 `{\n\t\"version\": 1\n}\n`,
	} {
		got := upgradedRun(t, `{"version":2,"required":{"policy_text":"`+stored+`"}}`, "")
		if diff := jsonDiff(t, `{"version":3,"required":{"policy_text":"`+want+`"}}`, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", stored, diff)
		}
	}
}
