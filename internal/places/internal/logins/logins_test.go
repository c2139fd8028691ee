package logins

import (
	"errors"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/systems"
)

func TestALoginIsNamedAndNeverShown(t *testing.T) {
	denied := &systems.DeniedError{Err: errors.New("no")}
	for _, test := range []struct{ variables, command, want string }{
		{"POSTGRES_USER=secret|POSTGRES_PASSWORD=secret|POSTGRESQL_REPLICATION_PASSWORD=secret", "", "POSTGRES_PASSWORD, POSTGRES_USER"},
		{"KAFKA_LISTENER_NAME_IN_PLAIN_SASL_JAAS_CONFIG=secret|KAFKA_SSL_KEYSTORE_PASSWORD=secret", "", "KAFKA_LISTENER_NAME_IN_PLAIN_SASL_JAAS_CONFIG"},
		{"KAFKA_LISTENER_NAME_SASL__SSL_PLAIN_SASL_JAAS_CONFIG=secret", "", "KAFKA_LISTENER_NAME_SASL__SSL_PLAIN_SASL_JAAS_CONFIG"},
		{"KAFKA_CLIENT_PASSWORDS=|KAFKA_CLIENT_USERS=secret", "", "KAFKA_CLIENT_PASSWORDS, KAFKA_CLIENT_USERS"},
		{"REDIS_PASSWORD_FILE=/secret", "", "REDIS_PASSWORD_FILE"},
		{"REDIS_ARGS=--save 1 --requirepass secret", "", "--requirepass of REDIS_ARGS"},
		{"JVMFLAGS=-Djava.security.auth.login.config=/secret", "", "-Djava.security.auth.login.config of JVMFLAGS"},
		{"", "nats-server --user a --pass=secret", "--pass of its command"},
		{"ALLOW_EMPTY_PASSWORD=yes|ETCD_INITIAL_CLUSTER_TOKEN=a|ETCD_CLIENT_CERT_AUTH=true|APP_USER=a", "etcd --auth-token simple", ""},
	} {
		containers := []Settings{{Container: "a"}, {"b", strings.Split(test.variables, "|"), strings.Fields(test.command)}}
		err := Explain(denied, containers)
		_, got, _ := strings.Cut(err.Error(), "\nthe container b has a login in ")
		if got != test.want || !errors.Is(err, denied) {
			t.Errorf("got %q, want %q", err, test.want)
		}
		if err := Explain(denied.Err, containers); err != denied.Err {
			t.Errorf("another error has become %q", err)
		}
	}
}
