package secrets

import (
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
		if hidden := Of(stored).Hide("bad line: " + setting); strings.Contains(hidden, "hunter2") {
			t.Errorf("%s is printed as %s", setting, hidden)
		}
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

func TestSecretsThatAFileWritesOut(t *testing.T) {
	for _, text := range []string{"a: PGPASSWORD=hunter2 psql", "a: redis-server --requirepass hunter2", `{Authorization: "Bearer hunter2"}`, "a: b redis://:hunter2@host",
		"a: b redis://u:/hunter2@host", "a: b redis://u:1a/hunter2@host",
		"a: redis-server --user app on '>/hunter2' +@all", `a: redis-server --user "app on >/hunter2"`, `a: redis-cli ACL SETUSER app on \>hunter2`} {
		if hidden := OfLiterals(text).Hide(text); strings.Contains(hidden, "hunter2") {
			t.Error(hidden)
		}
	}
	for _, text := range []string{`works: token=(\d+)`, `works: 'token: (\d+)'`, "a: b --password ${PW} --skip-password --next", "# the token: never stored", "password-file: secret.txt",
		"a: curl http://host:80/users/a@b", "a: b --user app >/dev/null 2>&1", "a: sudo --user app sh -c 'b >/dev/null'",
		"a: sudo --user app bash -lc 'b >/dev/null'"} {
		if !OfLiterals(text).IsZero() {
			t.Errorf("%s became %s", text, OfLiterals(text).Hide(text))
		}
	}
}

func TestOnlyTextFilesInTheFolderAreChanged(t *testing.T) {
	t.Setenv("PW", "hunter2")
	dir := t.TempDir()
	outside := filepath.Join(t.TempDir(), "outside")
	files := map[string][2]string{
		filepath.Join(dir, "conf"): {"a\npass hunter2", "a\npass ${PW}"}, filepath.Join(dir, "data"): {"\x00hunter2", "\x00hunter2"}, outside: {"hunter2", "hunter2"},
	}
	for path, texts := range files {
		if err := os.WriteFile(path, []byte(texts[0]), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(os.Symlink(outside, filepath.Join(dir, "link")), Of("${PW}").HideInFiles(dir)); err != nil {
		t.Fatal(err)
	}
	for path, texts := range files {
		if got, _ := os.ReadFile(path); string(got) != texts[1] {
			t.Errorf("%s has %q", path, got)
		}
	}
}
