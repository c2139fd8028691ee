package netns

import (
	"strings"
	"testing"
)

func TestTheRemedyNamesTheSettingThatForbidsNamespaces(t *testing.T) {
	for want, settings := range map[string]map[string]string{
		"sysctl -w kernel.apparmor_restrict_unprivileged_userns=0": {"kernel.apparmor_restrict_unprivileged_userns": "1", "kernel.unprivileged_userns_clone": "1"},
		"sysctl -w kernel.unprivileged_userns_clone=1":             {"kernel.apparmor_restrict_unprivileged_userns": "0", "kernel.unprivileged_userns_clone": "0"},
		"sysctl -w user.max_user_namespaces=15000":                 {"user.max_user_namespaces": "0"},
		"seccomp=unconfined":                                       {"user.max_user_namespaces": "100"},
	} {
		if got := adviceToAllowNamespaces(func(name string) string { return settings[name] }); !strings.Contains(got, want) {
			t.Errorf("with %v: got %q, want %q in it", settings, got, want)
		}
	}
}
