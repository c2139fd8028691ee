package reports

import "testing"

func TestSARIFKeepsAlertsFromRunToRun(t *testing.T) {
	of := func(folder, key string) sarifRun {
		s, j := newSARIF(sarifRules(), ""), &Judged{Source: "store/etcd/" + folder + "/history.jsonl"}
		for _, allowed := range [][]sarifSuppression{nil, nil, {{"external", "known"}}} {
			s.result(ruleRequest, sarifResult{Locations: []sarifLocation{*j.location(-1)}, Suppressions: allowed}, "etcd", "any", key)
		}
		return s.run
	}
	first, second := of("20260101T010203.004Z", "k1"), of("20260102T050607.008Z-2", "k2")
	if len(first.Results) != 2 || len(first.Properties.Allowed) != 1 {
		t.Fatalf("%d results, %d allowed", len(first.Results), len(first.Properties.Allowed))
	}
	const hash = "primaryLocationLineHash"
	for i, r := range second.Results {
		if uri := r.Locations[0].Physical.Artifact.URI; uri != "store/etcd/latest/history.jsonl" {
			t.Errorf("result %d is in %s", i, uri)
		}
		if r.Fingerprints[hash] != first.Results[i].Fingerprints[hash] || r.Fingerprints[hash] == second.Results[1-i].Fingerprints[hash] {
			t.Errorf("result %d has %v, after %v", i, r.Fingerprints, first.Results[i].Fingerprints)
		}
	}
	for _, rule := range append(sarifRules(), forensicsRules()...) {
		if rule.Full.Text == "" || len(rule.Full.Text) > 1024 || rule.Help.Text == "" {
			t.Errorf("GitHub does not accept %+v", rule)
		}
	}
}
