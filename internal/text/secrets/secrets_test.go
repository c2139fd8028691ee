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

func TestPasswordsOfClients(t *testing.T) {
	for _, command := range []string{
		"redis-cli -a hunter2 ping", "docker exec db /usr/bin/redis-cli -p $(cat port | head -1) 2>&1 -a 'hunter2' ping", "redis-cli \\\n  -a hunter2",
		"curl -u admin:hunter2 http://host", "curl -fsSu 'admin:hunter2' host", "curl -uadmin:hunter2 host", "curl --user ${NAME}:hunter2 host",
		"etcdctl --user root:hunter2 get k", "etcdctl get k --user=root:hunter2", `sh -c "etcdctl --user root:hunter2 get k"`,
	} {
		text := "ready: |\n  " + strings.ReplaceAll(command, "\n", "\n  ")
		if hidden := OfLiterals(text).Hide(text); strings.Contains(hidden, "hunter2") || Expand(hidden) != text {
			t.Errorf("%s became %s", text, hidden)
		}
	}
}

func TestTextWithoutASecretStays(t *testing.T) {
	for _, text := range []string{
		"works: ran job token=[0-9]+", "leads: elected token=a1[0-9a-f]* now", "ready: grep -E 'token=[0-9]+' log", `ready: sed 's/x/y/' log | grep 'token=.*'`,
		"ready: psql --no-password shop", "ready: redis-cli --askpass ping", "ready: redis-cli ping; ls -a /data", "ready: |\n  redis-cli ping\n  ls -a /data",
		"ready: redis-cli -a $PASSWORD ping", `ready: curl -u "admin:$PASSWORD" host`, "ready: curl -u admin host", "ready: docker run --user 1000:1000 curl host",
		"ready: etcdctl --user root get k",
	} {
		if mask := OfLiterals(text); !mask.IsZero() {
			t.Errorf("%s became %s", text, mask.Hide(text))
		}
	}
}

func TestAnOrdinaryWordIsMaskedOnlyWhereItStandsAlone(t *testing.T) {
	t.Setenv("DB_PASSWORD", "postgres")
	for _, source := range []string{"n1: DB_PASSWORD=postgres /usr/lib/postgresql/99/bin/postgres", "n1: psql password=${DB_PASSWORD}"} {
		mask := Of(source)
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
		if got := Of(embedded).Hide(Expand(embedded)); got != embedded {
			t.Errorf("expected %s, found %s", embedded, got)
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
