package compose

import "testing"

func TestUnrecognisedServicesStartUnlessOneLooksLikeAJob(t *testing.T) {
	const nodes = `"a": {"image": "private"}, "b": {"image": "private", "depends_on": {"a": {}}}`
	for further, want := range map[string]string{
		`"c": {"image": "private"}`:                                                          "a b c",
		`"c": {"image": "web", "ports": [{"target": 80}]}`:                                   "a b c",
		`"n1": {"command": ["one"]}, "n2": {"command": ["two"]}`:                             "a b n1 n2",
		`"c": {"image": "other"}`:                                                            "?a b c",
		`"db-init": {"image": "private"}`:                                                    "?a b db-init",
		`"c": {"command": ["topics.sh"], "restart": "always"}`:                               "?a b c",
		`"c": {"image": "private", "command": ["/fill.sh"], "expose": ["80"]}`:               "?a b c",
		`"c1": {"depends_on": {"a": {}}}, "c2": {"depends_on": {"a": {}}}`:                   "?a b c1 c2",
		`"c": {"image": "private", "depends_on": {"b": {"condition": "` + Completed + `"}}}`: "?a b c",
	} {
		if got := chosen(configOf(t, nodes+", "+further).Needs(nil, marks)); got != want {
			t.Errorf("%s: got %q, want %q", further, got, want)
		}
	}
}
