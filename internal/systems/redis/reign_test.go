package redis

import "testing"

func TestNoMasterIsNamedWhileItsSuccessorIsPromoted(t *testing.T) {
	view := func(port, epoch, state string) map[string]string {
		return map[string]string{"ip": "h", "port": port, "config-epoch": epoch, "failover-state": state}
	}
	for _, test := range []struct {
		views []map[string]string
		want  string
	}{
		{[]map[string]string{view("1", "0", ""), view("1", "0", "wait_start"), nil}, "h:1"},
		{[]map[string]string{view("1", "0", ""), view("1", "0", "wait_promotion")}, ""},
		{[]map[string]string{view("1", "0", ""), view("1", "1", "reconf_slaves")}, ""},
		{[]map[string]string{view("2", "1", ""), view("1", "1", "reconf_slaves"), view("1", "0", "")}, "h:2"},
	} {
		if got, _, err := newestMaster(test.views); got != test.want || (err != nil) != (got == "") {
			t.Errorf("%v: %q, %v", test.views, got, err)
		}
	}
}
