package kafka

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestAPasswordFromAConfigProvider(t *testing.T) {
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "secret.properties"), []byte("password=from-a-file\n"), 0o600))
	must(t, os.WriteFile(filepath.Join(dir, "password"), []byte("from-a-folder"), 0o600))
	t.Setenv("TEST_PASSWORD", "from-the-environment")
	const classes = "org.apache.kafka.common.config.provider."
	settings := []string{
		"security.protocol=SASL_PLAINTEXT", "sasl.mechanism=PLAIN", "config.providers=f, d,e,vault", "schema.registry.token=${vault:unused}",
		"config.providers.f.class=" + classes + "FileConfigProvider", "config.providers.d.class=" + classes + "DirectoryConfigProvider",
		"config.providers.e.class=" + classes + "EnvVarConfigProvider", "config.providers.e.param.allowlist.pattern=TEST_.*",
		"config.providers.d.param.allowed.paths=" + dir, "config.providers.vault.class=com.example.Vault",
	}
	for variable, want := range map[string]string{
		"${f:" + dir + "/secret.properties:password}": "from-a-file",
		"${d:" + dir + ":password}":                   "from-a-folder",
		"a${e:TEST_PASSWORD}z":                        "afrom-the-environmentz",
		"${other:text}":                               "${other:text}",
		"${f:" + dir + "/secret.properties:user}":     "the file lacks this key",
		"${f:" + dir + "/missing:password}":           "no such file",
		"${d:" + dir + ":../password}":                "config.providers.d.param.allowed.paths does not allow",
		"${e:TEST_UNSET}":                             "sasl.jaas.config: ${e:TEST_UNSET}: this environment variable is not set",
		"${e:HOME}":                                   "allowlist.pattern does not allow",
		"${vault:kafka:password}":                     "config.providers.vault.class is not supported",
	} {
		access, err := ReadAccess("", append(settings, `sasl.jaas.config=M required username="alice" password="`+variable+`";`))
		got := fmt.Sprint(err)
		if err == nil {
			got = firstMessage(t, access)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", variable, got, want)
		}
	}
}

func firstMessage(t *testing.T, access *Access) string {
	t.Helper()
	_, message, err := access.login.Authenticate(t.Context(), "broker:9092")
	must(t, err)
	return string(message)
}

func TestOnlyADelegationTokenSaysThatItIsOne(t *testing.T) {
	for _, isToken := range []bool{true, false} {
		jaas := fmt.Sprintf(`sasl.jaas.config=M required username="id" password="hmac" tokenauth="%t";`, isToken)
		access, err := ReadAccess("", []string{"security.protocol=SASL_PLAINTEXT", "sasl.mechanism=SCRAM-SHA-512", jaas})
		must(t, err)
		if got := firstMessage(t, access); strings.Contains(got, "tokenauth=true") != isToken {
			t.Errorf("token: %t: got %q", isToken, got)
		}
	}
}

func TestALoginThatNeedsJavaIsRefusedByItsSetting(t *testing.T) {
	for _, setting := range []string{
		"sasl.login.callback.handler.class=io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler",
		"sasl.oauthbearer.assertion.file=jwt", "sasl.oauthbearer.token.endpoint.url=file:/token",
	} {
		name, _, _ := strings.Cut(setting, "=")
		_, err := ReadAccess("", []string{"security.protocol=SASL_PLAINTEXT", "sasl.mechanism=OAUTHBEARER", setting})
		if text := fmt.Sprint(err); !strings.HasPrefix(text, name) || !strings.Contains(text, "not supported") {
			t.Errorf("%s: got %v", setting, err)
		}
	}
}

func TestTheAddressesInAClientsSettings(t *testing.T) {
	access, err := ReadAccess("", []string{"bootstrap.servers=SASL_SSL://a:9093, b:9093,"})
	must(t, err)
	if got := access.BootstrapServers(); !slices.Equal(got, []string{"a:9093", "b:9093"}) {
		t.Errorf("got %q", got)
	}
}
