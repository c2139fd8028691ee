package migrate

import (
	"encoding/json"
	"testing"
)

func TestJournalsAreUpgraded(t *testing.T) {
	for _, c := range []struct {
		upgrade      func([]byte) ([]byte, error)
		record, want string
	}{
		{
			UpgradeLeftover,
			`{"system":"kafka-zk","settings":{"brokers":["3"],"set":["a=1","b=2"]}}`,
			`{"version":2,"system":"kafka-zk","settings":{"size":["3"],"set":["a=1","b=2"]}}`,
		},
		{UpgradeContainers, `{"compose":"a.yml"}`, `{"version":2,"compose":"a.yml","started_all":true}`},
		{UpgradeContainers, `{"compose":"a.yml","start":{}}`, `{"version":2,"compose":"a.yml","start":{}}`},
		{UpgradeContainers, `{"broken":["a"]}`, `{"version":2,"broken":["a"]}`},
	} {
		got, err := c.upgrade([]byte(c.record))
		if err != nil {
			t.Fatal(c.record, err)
		}
		if diff := jsonDiff(t, c.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", c.record, diff)
		}
	}
}

func TestMalformedSettingOfLeftoverIsKeptForDecodingToReport(t *testing.T) {
	for _, value := range []string{`"3"`, `[3]`, `["3",4]`, `{}`} {
		fields := `"system":"kafka-zk","settings":{"brokers":` + value + `}`
		got, err := UpgradeLeftover([]byte(`{` + fields + `}`))
		if err != nil {
			t.Fatal(value, err)
		}
		if diff := jsonDiff(t, `{"version":2,`+fields+`}`, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", value, diff)
		}
		var leftover struct {
			Settings map[string][]string `json:"settings"`
		}
		if err := json.Unmarshal(got, &leftover); err == nil {
			t.Errorf("%s was decoded as %v, want an error", value, leftover.Settings)
		}
	}
}
