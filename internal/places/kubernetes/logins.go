package kubernetes

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/places/internal/logins"
)

// explainLogin adds to a refusal of clients where the servers' settings have a login.
func (a *Adopted) explainLogin(err error) error {
	var all []logins.Settings
	for _, name := range a.pods.Names() {
		server := a.all[name].server
		s := logins.Settings{Container: server.Name + " of " + name, Command: slices.Concat(server.Command, server.Args)}
		for _, variable := range server.Env {
			s.Variables = append(s.Variables, variable.Name+"="+variable.Value)
		}
		all = append(all, s)
	}
	return logins.Explain(err, all)
}
