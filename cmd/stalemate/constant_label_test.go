package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

// readsGoBack returns a table in which a read of 2 is followed by another client's read of 1. That is lag if two servers
// may have answered, and a divergence if one did. All rows have the same value in the field.
func readsGoBack(field, value string) string {
	return strings.NewReplacer("FIELD", field, "VALUE", value).Replace(`client,op,key,value,start_ms,end_ms,FIELD
1,write,k,1,0,10,VALUE
1,write,k,2,20,30,VALUE
2,read,k,2,40,50,VALUE
3,read,k,1,60,70,VALUE
`)
}

func TestAConstantLabelIsNotTheNode(t *testing.T) {
	t.Parallel()
	for _, field := range []string{"instance", "backend", "broker", "upstream"} {
		out, code := stalemate(t, readsGoBack(field, "test"), "check", "-", "--require", "ordered-lag")
		if code != exitHolds || !strings.Contains(out, "ignored fields: "+field) {
			t.Errorf("%s: expected a pass that names the field, found exit code %d:\n%s", field, code, out)
		}
	}
}

func TestAFieldThatIsNoMereLabelStaysTheNode(t *testing.T) {
	t.Parallel()
	constant := readsGoBack("instance", "a")
	var manyRows strings.Builder
	for i := range 1100 {
		fmt.Fprintf(&manyRows, "2,read,k,2,%d,%d,a\n", 100+2*i, 101+2*i)
	}
	for name, test := range map[string]struct {
		text, flag string
		want       int
	}{
		"the user says so":        {constant, "--field=node=instance", exitViolated},
		"a strict check":          {constant, "--strict-input", exitUsage},
		"its name says so":        {readsGoBack("server", "a"), "", exitViolated},
		"a second value":          {constant + "2,read,k,2,80,90,b\n", "", exitViolated},
		"a second value far down": {constant + manyRows.String() + "2,read,k,2,9000,9001,b\n", "", exitViolated},
	} {
		out, code := stalemate(t, test.text, strings.Fields("check - --require ordered-lag "+test.flag)...)
		if code != test.want {
			t.Errorf("%s: exit code %d, want %d:\n%s", name, code, test.want, out)
		}
	}

	dir := folderWith(t, map[string]string{
		"a.csv": constant,
		"b.csv": "client,op,key,value,start_ms,end_ms,instance\n4,read,k,2,80,90,b\n",
	})
	out, code := stalemate(t, "", "check", "--merge", filepath.Join(dir, "a.csv"), filepath.Join(dir, "b.csv"), "--require", "ordered-lag")
	if code != exitViolated {
		t.Errorf("a file for each value: exit code %d:\n%s", code, out)
	}
}
