package kafka

import (
	"slices"
	"testing"
)

func TestOnlyAnOldKRaftIsSaidToIgnoreUncleanElections(t *testing.T) {
	for _, test := range []struct {
		mode             Mode
		version, unclean string
		isIgnored        bool
	}{
		{KRaft, "3.8.1", "true", true},
		{KRaft, "3.8.1", "false", false},
		{KRaft, "3.9.0", "true", false},
		{ZooKeeper, "3.8.1", "true", false},
	} {
		c := &Cluster{options: Options{Mode: test.mode, UncleanElection: test.unclean}, installation: Installation{Version: test.version}}
		if got := c.ignoredSettingWarnings(); slices.Contains(got, ignoredUncleanAdvice) != test.isIgnored {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}

func TestTheAdviceOnUncleanElectionsFitsTheUsersCluster(t *testing.T) {
	for ignores, want := range map[bool]string{false: uncleanAdvice, true: ignoredUncleanAdvice} {
		topic := &ownTopic{cluster: &existing{unclean: "true", ignoresUnclean: ignores}}
		if advice := topic.Remarks()[1:]; !slices.Equal(advice, []string{want}) {
			t.Errorf("got %q, want %q", advice, want)
		}
	}
}
