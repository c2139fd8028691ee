package secrets

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAConcealedSettingHasNoSecretAndExpandsToItself(t *testing.T) {
	for _, setting := range []string{
		"tls-key-file-pass=hunter2", "requirepass=hunter2", "requirepass=hunter2 again", "user=app on >hunter2 ~*", "user=app >hunter2 on",
		"user=app on >/hunter2 ~*", "user=app on >&hunter2",
		"authorization={user: a, password: hunter2}", `authorization={token: "hunter2"}`, "initial-cluster-token=hunter2",
		"basic.auth.user.info=a:hunter2", "primary_conninfo=host=a password=hunter2", "url=https://a:hunter2@host/", "ssl.key.password=/hunter2",
	} {
		stored := Conceal(setting)
		if strings.Contains(stored, "hunter2") || Expand(stored) != setting || Conceal(stored) != stored || CheckSet(stored) != nil {
			t.Errorf("%s is stored as %s", setting, stored)
		}
		args := strings.Join(ConcealArguments([]string{"--set", setting, "--set=" + setting, "-X" + setting}), "|")
		if want := "--set|" + stored + "|--set=" + stored + "|-X" + stored; args != want {
			t.Errorf("expected %s, found %s", want, args)
		}
		if hidden := (Texts{Settings: []string{stored}}).Mask().Hide("bad line: " + setting); strings.Contains(hidden, "hunter2") {
			t.Errorf("%s is printed as %s", setting, hidden)
		}
	}
}

func TestTheFlagsOfAnotherProgramAreConcealed(t *testing.T) {
	got := ConcealArguments(strings.Fields("load -password=a --token b -db postgres://u:c@host/?x=1 --no-password --time 1s"))
	if want := "load -password=*** --token *** -db postgres://***@host/?x=1 --no-password --time 1s"; strings.Join(got, " ") != want {
		t.Errorf("expected %s, found %s", want, got)
	}
}

func TestOtherSettingsStay(t *testing.T) {
	for _, setting := range []string{
		"snapCount=100", "password_encryption=md5", "ssl.ca.location=/secrets/ca", "archive_command=cat %p >copy", "requirepass=",
		"requirepass=${GIVEN}", "listeners=A://host:1,B://host:2", "a=${file:/etc/a:b}", "a=x ${NOT_SET}",
	} {
		if got := Expand(Conceal(setting)); Conceal(setting) != setting || got != setting {
			t.Errorf("%s became %s", setting, Conceal(setting))
		}
	}
}

func TestAMissingSecretIsAnError(t *testing.T) {
	for setting, isMissing := range map[string]bool{"requirepass=a${NOT_SET}": true, "user=${NOT_SET}": true, "user=a on >${NOT_SET}": true, "a=x ${NOT_SET}": false} {
		if err := CheckSet(setting); (err != nil) != isMissing {
			t.Errorf("%s: %v", setting, err)
		}
	}
}

func ofCommand(command string) Mask { return Texts{Commands: []string{command}}.Mask() }

func TestTheArgumentsOfACommandAreHiddenWhateverTheirNames(t *testing.T) {
	t.Setenv("KEY", "hunter2")
	for _, command := range []string{
		"PW=hunter2 psql", "redis-server --requirepass hunter2", "mysql -phunter2", "b --credentials=hunter2", "b --unheard-of hunter2",
		"b redis://:hunter2@host", "b redis://u:/hunter2@host", "b redis://u:1a/hunter2@host", "b 'http://host/?k=hunter2'",
		"redis-server --user app on '>hunter2' +@all", "redis-cli AUTH hunter2hunter2", "redis-cli \\\n  -a hunter2",
		"curl -fsSu 'admin:hunter2' host", "curl -uadmin:hunter2 host", "curl --user ${NAME}:hunter2 host", `curl -d '{"k":"hunter2"}' host`,
		`sh -c "etcdctl --user root:hunter2 get k"`, `psql "host=a pw=hunter2"`, "java -Dk=hunter2 Main", "b $KEY", "b ${KEY}",
	} {
		echo := strings.Join(shellWords(strings.ReplaceAll(Expand(command), "$KEY", "hunter2")), "\n")
		if hidden := ofCommand(command).Hide(echo); strings.Contains(hidden, "hunter2") {
			t.Errorf("%s is repeated as %q", command, hidden)
		}
	}
}

func TestAnOrdinaryArgumentIsHiddenOnlyAfterItsFlag(t *testing.T) {
	mask := ofCommand("server --login swordfish -pSECRET --mode=fast")
	const echo = "unknown: --login swordfish -pSECRET ['--login', 'swordfish'] --mode=fast; a fast start"
	if got, want := mask.Hide(echo), "unknown: --login *** -p*** ['--login', '***'] --mode=***; a fast start"; got != want {
		t.Errorf("expected %s, found %s", want, got)
	}
}

func TestUsualCommandsHaveNoSecrets(t *testing.T) {
	for _, command := range []string{
		"exec myserver2 --port ${port} --dir ${dir} --config ./conf/Node1.yaml --ttl 2000ms --debug=true --peers ${n1.ip}:2380",
		"psql --no-password --file /tmp/Test123456/a.sql", "curl -fsS http://host:80/users/a@b", "java -cp app.jar org.example.KafkaServer",
		"python3 client.py ${address} >/dev/null 2>&1", "grep -c $HOME log",
	} {
		if mask := ofCommand(command); !mask.IsZero() {
			t.Errorf("%s became %s", command, mask.Hide(command))
		}
	}
}

func TestThePartsOfHeadersAndRequestsAreHidden(t *testing.T) {
	mask := Texts{
		Headers:  []string{"Basic YWRtaW46aHVudGVyMg==", "a=one-cookie; b=another", "plain", "Bearer ${NOT_SET}"},
		Requests: []string{`POST /bot1aB2cD3eF4/${key}?sig=In-Query7x {"k":"In_Body7x","v":${value}}`},
	}.Mask()
	for _, secret := range []string{"YWRtaW46aHVudGVyMg==", "hunter2", "one-cookie", "another", "plain", "bot1aB2cD3eF4", "In-Query7x", "In_Body7x"} {
		if got := mask.Hide("no Bearer " + secret); got != "no Bearer "+Hidden {
			t.Errorf("%s is repeated as %s", secret, got)
		}
	}
}

func TestCredentialsOfURLs(t *testing.T) {
	for text, want := range map[string]string{
		"at redis://user:hunter2@host:1/0, a@b": "at redis://***@host:1/0, a@b",
		"nats://hunter2@a,nats://u:hu/n@t,r@b":  "nats://***@a,nats://***@t,r@b",
		"amqp://u:hun@ter@host":                 "amqp://***@host",
		"a://host:1,a://u:hunter2@other":        "a://host:1,a://***@other",
		"jdbc:x://h/db?user=a&password=hunter2": "jdbc:x://h/db?user=a&password=***",
		"dial root:hunter2@tcp(db:3306)/shop":   "dial ***@tcp(db:3306)/shop",
		"node admin:hunter2@db:5432 is stale":   "node ***@db:5432 is stale",
		`found "redis://user:hun…"`:             `found "redis://***…"`,
		"found redis://user:hunter2hunt":        "found redis://***…",
	} {
		if got := HideInURLs(text); got != want || HideInURLs(got) != got {
			t.Errorf("expected %s, found %s", want, got)
		}
	}
	for _, text := range []string{
		"http://host:80/users/a@b", "http://[::1]:80/@me", "http://host:80,bob@example.com", "http://HOST:PORT,…", "redis://u:${PW}@host:1",
		"voters=1@a:9093,2@b:9093", "[main:Leader@64]", "http://host/?key=k1", `{"url":"http://host","by":"a@b"}`,
	} {
		if got := HideInURLs(text); got != text {
			t.Errorf("%s became %s", text, got)
		}
	}
	if got := HideInJSON([]byte(`{"a://u:\"hunter2@h":["a://u:h\u0026@h", "a@b"]}`)); !json.Valid(got) || strings.Contains(string(got), "u0026") {
		t.Errorf("found %s", got)
	}
}

func TestAnOrdinaryWordIsMaskedOnlyWhereItStandsAlone(t *testing.T) {
	t.Setenv("DB_PASSWORD", "postgres")
	for _, source := range []string{"DB_PASSWORD=${DB_PASSWORD} /usr/lib/postgresql/99/bin/postgres", "psql password=${DB_PASSWORD}"} {
		mask := ofCommand(source)
		for _, want := range []string{
			"DB_PASSWORD=${DB_PASSWORD} /usr/lib/postgresql/99/bin/postgres -D data", "postgres://app:${DB_PASSWORD}@db/postgres", "postgres.conf of postgres-17",
			`{"password":"${DB_PASSWORD}"}`, "wrong password ${DB_PASSWORD}.", "password%3D${DB_PASSWORD}&a", `AUTH\r\n${DB_PASSWORD}\r\n`,
		} {
			if got := mask.Hide(Expand(want)); got != want || mask.Hide(got) != want {
				t.Errorf("expected %s, found %s", want, got)
			}
		}
	}
	for _, embedded := range []string{"mysql -p${DB_PASSWORD}", "GET /${DB_PASSWORD}/key"} {
		if got := ofCommand(embedded).Hide(Expand(embedded)); got != embedded {
			t.Errorf("expected %s, found %s", embedded, got)
		}
	}
}

func TestACopyOfAFolderHasNoSecret(t *testing.T) {
	t.Setenv("PW", "hunter2")
	zeros := strings.Repeat("\x00", 3*partSize)
	longLine := strings.Repeat("a", partSize-3)
	files := map[string][2]string{
		"conf":      {"a\npass hunter2\npassword=unknown1", "a\npass ${PW}\npassword=***"},
		"long line": {longLine + "hunter2\n", longLine + "${PW}\n"},
		"binary":    {"\x00hunter2 password=a1b2" + zeros + "hunter2" + zeros, "\x00******* password=a1b2" + zeros + "*******" + zeros},
		"replica1":  {"", ""},
		"replica2":  {"", ""},
	}
	from := filepath.Join(t.TempDir(), "hunter2")
	failures := errors.Join(os.Mkdir(from, 0o700), os.Symlink("/outside/hunter2", filepath.Join(from, "link")))
	for name, texts := range files {
		failures = errors.Join(failures, os.WriteFile(filepath.Join(from, name), []byte(texts[0]), 0o600))
	}
	mask, err := DecodeMask(strings.NewReader(ofCommand("b ${PW} --peers replica1 replica2").Encode()))
	to := t.TempDir()
	if err := errors.Join(failures, err, mask.CopyFolder(to, filepath.Dir(from))); err != nil {
		t.Fatal(err)
	}
	for name, texts := range files {
		if got, err := os.ReadFile(filepath.Join(to, "${PW}", name)); err != nil || string(got) != texts[1] {
			t.Errorf("%s has %.60q: %v", name, got, err)
		}
	}
	if target, err := os.Readlink(filepath.Join(to, "${PW}", "link")); target != "/outside/${PW}" {
		t.Errorf("the link leads to %q: %v", target, err)
	}
}

func TestAMaskThatWasCutOffIsRefused(t *testing.T) {
	t.Setenv("PW", "two \"lines\"\n\xff and more")
	encoded := ofCommand("b ${PW} --token hunter2").Encode()
	for end := range len(encoded) {
		mask, err := DecodeMask(strings.NewReader(encoded[:end]))
		if hidden := mask.Hide("\xff and more, hunter2"); err == nil && hidden != "${PW}, ***" {
			t.Errorf("%q gives a mask that leaves %q", encoded[:end], hidden)
		}
	}
}
