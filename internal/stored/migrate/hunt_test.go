package migrate

import (
	"testing"
	"testing/fstest"
)

func TestHuntsAreUpgraded(t *testing.T) {
	folder := fstest.MapFS{
		"runs/real/run.json":    {Data: []byte(`{"deployment":"local"}`)},
		"runs/virtual/run.json": {Data: []byte(`{"deployment":"test"}`)},
	}
	for name, c := range map[string]struct{ hunt, want string }{
		"stored names of settings": {
			hunt: `{"format":1,"subject":{"target":"redis","flags":[{"name":"redis-image","value":"redis:8"}]},
				"covered":{"settings":{"replicas=3":4,"keys=3":1}},
				"findings":[{"run":"real","trial":{"flags":[{"name":"replicas","value":"3"}]}}]}`,
			want: `{"format":3,"subject":{"target":"redis","flags":[{"name":"image","value":"redis:8"}]},
				"covered":{"settings":{"size=4":4,"keys=3":1}},
				"findings":[{"run":"real","trial":{"flags":[{"name":"size","value":"4"}]}}]}`,
		},
		"a policy with tabs": {
			hunt: `{"format":1,"findings":[{"required":{"policy_text":"require:\n\tall: ordered\n"}}]}`,
			want: `{"format":3,"findings":[{"required":{"policy_text":"require:\n  all: ordered\n"}}]}`,
		},
		"a finding in virtual time": {
			hunt: `{"format":1,"findings":[{"run":"virtual","trial":{"flags":[{"name":"keys","value":"3"}]}}]}`,
			want: `{"format":3,"findings":[{"run":"virtual","trial":{"flags":[{"name":"keys","value":"3"}]},
				"length":[{"name":"quick-handshakes","value":"true"}]}]}`,
		},
		"a finding that its round has only inherited": {
			hunt: `{"format":2,"subject":{"target":"etcd"},
				"findings":[{"what":"a","seen":1},{"what":"b","seen":2,"inherited":2},{"what":"c","seen":3,"inherited":2}]}`,
			want: `{"format":3,"subject":{"target":"etcd"},"findings":[{"what":"a","seen":1},{"what":"c","seen":3,"inherited":2}],
				"old_findings":[{"what":"b","seen":2,"inherited":2,"subject":{"target":"etcd"}}]}`,
		},
		"a finding that says how its handshakes were": {
			hunt: `{"format":1,"findings":[{"run":"virtual","length":[{"name":"quick-handshakes","value":"false"}]}]}`,
			want: `{"format":3,"findings":[{"run":"virtual","length":[{"name":"quick-handshakes","value":"false"}]}]}`,
		},
	} {
		got, err := UpgradeHunt([]byte(c.hunt), folder)
		if err != nil {
			t.Fatal(name, err)
		}
		if diff := jsonDiff(t, c.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
