package main

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/formatstest"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// The mapping that is saved for a file satisfies strict input, unless a question is open.
func TestASavedMappingSatisfiesStrictInput(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	cases := scale.Count(t, 1000)
	answered := 0
	for seed := range uint64(cases) {
		c := formatstest.New(seed)
		file := filepath.Join(dir, fmt.Sprint(seed))
		stalemate(t, c.Text, "check", "-", "--strict-input", "--save-mapping", file)
		saved, err := os.ReadFile(file)
		if err != nil { // the reader needs the user's help before it can save anything
			continue
		}
		out, code := stalemate(t, c.Text, "check", "-", "--strict-input", "--mapping", file)
		if (code == exitHolds && !c.Holds) || (code == exitViolated && c.Holds) {
			t.Errorf("seed %d:\n%s%s", seed, c.Text, out)
		}
		if codeOfLevel(out, code) <= exitViolated {
			answered++
		} else if code == exitUsage && !strings.Contains(string(saved), "# Open:") {
			t.Errorf("seed %d is refused, though no question is open:\n%s%s", seed, c.Text, out)
		}
	}
	if 4*answered < cases {
		t.Errorf("only %d of %d are answered", answered, cases)
	}
}

func TestOwnFormatAndJepsensNeedNoMapping(t *testing.T) {
	t.Parallel()
	store := runtest.Store(t)
	stalemate(t, "", "run", "kraft", "--time", "10s", "--store", store, "--report", "junit="+filepath.Join(store, "junit.xml"))
	jepsen := folderWith(t, map[string]string{
		"history.edn": script.EDN(t, "0: write 1 sent-to=n1; 0: read 1 sent-to=n1"), "results.edn": "{:valid? true}", "n1.log": "started\n",
	})
	for _, name := range append(storedInRepository(t, "*/history.jsonl"), store, filepath.Join(store, "latest", "history.jsonl"), jepsen) {
		_, want := stalemate(t, "", "check", name)
		if out, got := stalemate(t, "", "check", name, "--strict-input"); got != want {
			t.Errorf("%s: exit code %d, want %d:\n%s", name, got, want, out)
		}
	}
}

func TestThePolicyMakesInputStrict(t *testing.T) {
	t.Parallel()
	const text = "client,op,key,value,error,start_ms,end_ms\n0,put,k,1,,1,2\n1,get,k,1,,3,4\n1,get,k,,it went wrong,5,6\n"
	for key, want := range map[string]string{"true": "mapping for the word read:error:it went wrong", "false": "PASS", "yes please": "expected true or false"} {
		if out, _ := stalemate(t, text, "check", "-", "--policy", policyFile(t, "strict-input: "+key)); !strings.Contains(out, want) {
			t.Errorf("%s: want %s, got\n%s", key, want, out)
		}
	}
}

// In a long history, a field whose values separate reads from their writes is no key. A true key is still found.
func TestKeysInLongHistories(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		keys     int
		byClient bool // the rows of each client stand together
		want     string
	}{
		{1, false, "PASS: every read"},
		{3, false, "PASS if it is the key"},
		{3, true, "PASS if it is the key"},
	} {
		random := rand.New(rand.NewPCG(1, 2))
		var values [3]int
		rows := make([]string, 4)
		for i := range 6000 {
			label := random.IntN(3)
			client := random.IntN(len(rows))
			f := "get"
			if i < 30 || random.IntN(2) == 0 {
				f = "put"
				values[label%c.keys] = i + 1
			}
			block := 0
			if c.byClient {
				block = client
			}
			rows[block] += fmt.Sprintf("%d,%s,k%d,%d,%d,%d\n", client, f, label, values[label%c.keys], 10*i, 10*i+5)
		}
		out, _ := stalemate(t, "client,op,qzx,value,start_ms,end_ms\n"+strings.Join(rows, ""), "check", "-")
		if !strings.Contains(strings.Join(strings.Fields(out), " "), c.want) {
			t.Errorf("%+v:\n%s", c, out)
		}
	}
}

func TestAColumnWithoutANameIsListed(t *testing.T) {
	t.Parallel()
	const text = ",client,op,value,start_ms,end_ms\n0,0,put,1,1,2\n1,0,put,2,3,4\n2,1,get,2,5,6\n"
	if out, code := stalemate(t, text, "check", "-"); code != exitHolds || !strings.Contains(out, "ignored fields: column 1;") {
		t.Errorf("exit code %d:\n%s", code, out)
	}
}

// No field here has a name that says what it is.
func TestFieldsAreJudgedByTheirValues(t *testing.T) {
	t.Parallel()
	table := func(header, rows string) string {
		text := "start_ms,end_ms," + header + "\n"
		for i, row := range strings.Fields(rows) {
			text += fmt.Sprintf("%d,%d,%s\n", 10*i, 10*i+5, row)
		}
		return text
	}
	with := func(field, operations string) string { return deeds(t, "process=0 "+field, operations) }
	const lag = "--require ordered-lag"
	for _, c := range []struct{ text, flags, want string }{
		{table("client,op,zq,value", "1,put,a,1 1,put,a,2 2,put,b,1 3,get,a,1"), "", "FAIL if it is the key"},
		{with("zq=a", "write 1; write 2") + with("zq=b", "write 1") + with("zq=a", "read 1"), "", "FAIL if it is the key"},
		{table("client,op,value,zq", "1,put,1,1 1,put,2,1 2,get,2,2 3,get,1,2"), lag, "FAIL if it is the server that answered"},
		{table("zq,op,key,value", "a,put,k,1 a,put,k,2 b,get,k,2 b,get,k,1"), lag, "FAIL if it is the client"},
		{table("client,op,value,zq", "1,put,1, 2,get,1,1 1,put,2, 2,get,2,"), "", "FAIL if it is the result"},
		{table("client,op,value,zq", "1,put,1, 2,get,1,1 1,put,2, 2,get,2,9"), "", "FAIL if it is the result"},
		{with("", "write 1; write 2") + "{:process 0 :type :invoke :f :read}\n{:process 0 :type :ok :f :read :value 2 :zq 1}\n", "", "FAIL if it is the result"},
		{table("client,op,value,old,new,zq", "1,put,1,,, 1,cas,,1,2,0 2,get,2,,,"), "", "FAIL if a request did not happen where zq is 0"},
		{table("client,op,value,zq", "1,put,1,abc-def 2,put,2,bcd-efa 1,get,1,cde-fab"), "", "FAIL: "},
		{table("client,op,value,attempt", "1,put,1,1 1,put,2,2 2,get,,2"), "", "FAIL: "},
		{`{"zq":[{"op":"put","value":2,"call":1,"return":2}]}`, "", "--field list=zq"},
	} {
		out, _ := stalemate(t, c.text, strings.Fields("check - "+c.flags)...)
		if !strings.Contains(strings.Join(strings.Fields(out), " "), c.want) {
			t.Errorf("%s\nwant %s, got\n%s", c.text, c.want, out)
		}
	}
}
