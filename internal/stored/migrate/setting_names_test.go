package migrate

import (
	"encoding/json"
	"testing"
)

func TestASettingThatIsNoStringKeepsItsValue(t *testing.T) {
	settings := object{"standbys": json.RawMessage(`2`)}
	renameSettings("postgres", settings)
	flag := object{"name": json.RawMessage(`"standbys"`), "value": json.RawMessage(`2`)}
	renameFlag("postgres", flag)
	if string(settings["size"]) != "2" || string(flag["value"]) != "2" {
		t.Errorf("got the setting %s and the flag %s, want the number 2 in both", settings, flag)
	}
}
