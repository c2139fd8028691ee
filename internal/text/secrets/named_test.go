package secrets

import (
	"encoding/json"
	"html"
	"strings"
	"testing"
)

// textsWithSecrets have each secret between ‹ and ›.
var textsWithSecrets = []string{
	"dial host=db1 user=app password=‹SEKRET123abc›: timeout",
	"password=‹swordfish› user=app", "DB_PASSWORD=‹12345678›", "passwd = ‹a<b>&c›", "Server=a;Pwd=‹x;y›;Database=b", "requirepass=‹$ecret›",
	`password='‹two words›' user=a`, `password="‹a \" b›" user=a`, `found "password=\"‹two words›\" user=a"`, `found "password=‹abcd›", which`,
	`{"password":"‹swordfish›","user":"a"}`, `{\"apiKey\": \"‹swordfish›\"}`, `{'client_secret': '‹swordfish›'}`, `{:password "‹swordfish›"}`,
	`{"dsn":"host=a password=‹abcd›","node":"n1"}`, `"password"=>"‹swordfish›"`, `password="‹it was cut…›`,
	"password: ‹swordfish›", "password: ‹hunter2› was refused", "password: ‹swordfish›\nuser: a", "{User:app Password:‹hunter2›}",
	"Authorization: Bearer ‹eyJhbGciOi.J9x.y_z›", "authorization=Basic ‹YWRtaW46aHVudGVyMg==›", "sent Bearer ‹s3cr3tXYZ› to a", "X-Api-Key: ‹k-93jf82ls›",
	"token=‹SEKRET123abc›", "invalid token ‹ghp_A1b2C3d4E5f6›", "access_token=‹9f86d081884c7d659a2feaa0c55ad015›&user=a", "credential=‹swordfish›",
	"mysql --password ‹hunter2› failed", "AUTH ‹hunter2›", "CREATE USER a PASSWORD '‹swordfish›'", "PASS=‹hunter2›", "(passphrase=‹a›) and secret=‹b›.",
}

func TestAValueAfterTheNameOfASecretIsHidden(t *testing.T) {
	for _, marked := range textsWithSecrets {
		text := strings.NewReplacer("‹", "", "›", "").Replace(marked)
		want := marked
		for strings.Contains(want, "‹") {
			before, rest, _ := strings.Cut(want, "‹")
			_, after, _ := strings.Cut(rest, "›")
			want = before + Hidden + after
		}
		if got := Hide(text); got != want || Hide(got) != got {
			t.Errorf("expected %s, found %s", want, got)
		}
		if got := HideInHTML(`<a title="` + html.EscapeString(text) + `">`); got != `<a title="`+html.EscapeString(want)+`">` {
			t.Errorf("in HTML, expected %s, found %s", want, got)
		}
		var got []string
		inJSON, _ := json.Marshal([]string{"a\\", text})
		if err := json.Unmarshal(HideInJSON(inJSON), &got); err != nil || got[1] != want {
			t.Errorf("in JSON, expected %s, found %q: %v", want, got, err)
		}
	}
}

func TestEvidenceAndAdviceStayReadable(t *testing.T) {
	for _, text := range []string{
		"PASS: kafka1x7f3a9 served no stale read", "token 17 follows token=4294967298123, token: 0x1f00000003 and token=a3f9c2e1",
		"--function 'got lease with token ttl=FUNCTION'", "--field token=fencingToken,key=lock", "token: lease.fencing_token", "--function rotate_secret=FUNCTION --word bad_password=fail,wrong_secret=unknown",
		`--pattern 'token=(?P<token>\d+) password=\S+ secret=[^\s,]+,x'`, "--set 'requirepass=${PASSWORD}'", "password=$PGPASSWORD", "password=… secret=<nil> password=[hidden]",
		`ssl.keystore.password=PASSWORD_IF_ANY clientSecret="SECRET";`, "--user a needs a password: set\nZK_PASSWORD", "open db_password: no such file",
		`password authentication failed for user "app"`, "(using password: YES)", "set secret:42 7", "password_encryption=md5 bypass=proxy1x", `password=""`,
		"--word 'write:error:wrong password=fail,write:error:bad password: ***=unknown'", "pass --seed=123456789012", "auth=scram-sha-256", "--password-file /run/secrets/a1b2c3d4",
	} {
		if got := Hide(text); got != text {
			t.Errorf("%s became %s", text, got)
		}
	}
}
