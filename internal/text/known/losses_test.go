package known

import (
	"regexp"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestAdviceOnALossNamesOnlyTheSettingsThatCanExplainIt(t *testing.T) {
	type settings = map[string]string
	const powerLoss = histories.Kills | histories.CutsPower
	setting := regexp.MustCompile(`acks=all|min\.insync|unclean\.leader|forceSync|unsafe-no-fsync|--wait|synchronous_commit`)
	for name, test := range map[string]struct {
		system   Behaviour
		settings settings
		fault    histories.Traits
		want     []string
	}{
		"unclean elections":         {Kafka, settings{"workload": "data", "acks": "all", "min-insync-replicas": "1", UncleanElectionFlag: "true"}, histories.Cuts, []string{"unclean.leader"}},
		"acks of the user":          {Kafka, settings{"workload": "log", "acks": "1", UncleanElectionFlag: "false"}, histories.Cuts, []string{"acks=all"}},
		"Kafka with our settings":   {Kafka, settings{"workload": "data", "acks": "all", "min-insync-replicas": "1", UncleanElectionFlag: "false"}, powerLoss, nil},
		"Kafka without run.json":    {Kafka, nil, histories.Cuts, nil},
		"forceSync of the user":     {ZooKeeper, settings{"set": "tickTime=100\nforceSync=no"}, powerLoss, []string{"forceSync"}},
		"forceSync and only a kill": {ZooKeeper, settings{"set": "forceSync=no"}, histories.Kills, nil},
		"our own ZooKeeper":         {ZooKeeper, settings{"set": ""}, powerLoss, nil},
		"the user's etcd":           {Etcd, settings{"compose": "compose.yml"}, powerLoss, []string{"unsafe-no-fsync"}},
		"Redis without WAIT":        {Redis, settings{"wait": "0"}, histories.Cuts, []string{"--wait"}},
		"Redis with WAIT":           {Redis, settings{"wait": "1"}, histories.Cuts, nil},
		"local commits":             {Postgres, settings{"synchronous-commit": "local"}, histories.Cuts, []string{"synchronous_commit"}},
		"synchronous commits":       {Postgres, settings{"synchronous-commit": "on"}, histories.Cuts, nil},
	} {
		tested := &verdicts.Tested{Faults: []verdicts.TestedFault{{Traits: test.fault, TookEffect: true}}}
		advice := test.system.LossAdvice(test.settings, tested)
		if got := setting.FindAllString(advice, -1); advice == "" || !slices.Equal(got, test.want) {
			t.Errorf("%s: want advice on %q, got: %s", name, test.want, advice)
		}
	}
}
