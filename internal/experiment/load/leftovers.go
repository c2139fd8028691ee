package load

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/machine/journal"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Leftover is what a run creates in a cluster that somebody else runs. From before it is created
// until it is removed, it is recorded in a file of the run's folder, which the run has locked.
type Leftover struct {
	Version  int                 `json:"version"`
	System   string              `json:"system"`
	Settings map[string][]string `json:"settings"`
	Name     string              `json:"name"`
	Data     string              `json:"data"` // see systems.ClusterAbilities.DataOf
	Hosts
}

// UnmarshalJSON reads a record of any version.
func (l *Leftover) UnmarshalJSON(text []byte) error {
	text, err := migrate.UpgradeLeftover(text)
	if err != nil {
		return err
	}
	type withoutMethods Leftover
	return json.Unmarshal(text, (*withoutMethods)(l))
}

// Hosts says where to find the nodes again, if the system's settings have no addresses.
type Hosts struct {
	// Containers are ids.
	Containers []string `json:"containers,omitempty"`
	// Pods is a kubernetes.Choice.
	Pods json.RawMessage `json:"pods,omitempty"`
	// AreTemporary is true if the hosts and all their data are removed at the end of the run.
	AreTemporary bool `json:"-"`
}

// LeftoverFile is that file.
const LeftoverFile = "to-remove.json"

// readAndRemoveTimeout is how long a run has to read back all that it wrote and to remove it, and
// RemoveTimeout how long removing alone is tried.
const (
	readAndRemoveTimeout = time.Minute
	RemoveTimeout        = 10 * time.Second
)

// recordKeysAsLeftover returns the name of the run's keys, after it has recorded them as a leftover.
func (e *Env) recordKeysAsLeftover() (name string, err error) {
	name = KeysName(e.Run)
	dataOf := e.Cluster.Can.DataOf
	if dataOf == nil || !e.Connected {
		return name, nil
	}
	l := Leftover{Version: migrate.LeftoverVersion, System: e.System.Describe().Name, Settings: map[string][]string{}, Name: name, Data: dataOf(name)}
	for _, s := range e.System.Settings() {
		if repeated, ok := s.To.(*systems.Repeated); ok {
			l.Settings[s.Name] = repeated.Concealed()
		} else if s.String() != "" && (s.Places == nil || slices.Contains(s.Places, systems.Connected)) {
			l.Settings[s.Name] = []string{s.String()}
		}
	}
	if e.Hosts != nil {
		l.Hosts = *e.Hosts
	}
	e.leftover, err = journal.Create(e.Run.Path(LeftoverFile), &l)
	return name, err
}

// remove removes what the run has created in a cluster that outlives it, and adds to the run's
// warnings what remains, and the remarks of the data, whose abilities are in can. used reports whether an operation succeeded.
func (e *Env) remove(can systems.DataAbilities, used bool) (err error) {
	var warnings []verdicts.Note
	if can.Remarks != nil {
		warnings = folder.Notes(verdicts.CodeSystemRemark, can.Remarks()...)
	}
	var left error
	goesWithHosts := e.Hosts != nil && e.Hosts.AreTemporary
	if !goesWithHosts && ((can.Remove != nil && e.Connected) || e.leftover != nil) {
		left = RemoveKeys(e.Cluster, can.Remove, KeysName(e.Run), readAndRemoveTimeout, used)
	}
	if e.leftover != nil {
		if left == nil {
			err = e.leftover.Remove()
		} else {
			err = e.leftover.Close()
		}
		if left != nil && !errors.Is(left, errors.ErrUnsupported) {
			left = fmt.Errorf("%w; try again with: stalemate clean --store %s", left, e.Store)
		}
	}
	if left != nil {
		e.Say("%v", left) // there may be no verdict
		warnings = append(warnings, verdicts.Note{Code: verdicts.CodeLeftovers, Text: left.Error()})
	}
	return errors.Join(err, folder.Warn(e.Run, warnings))
}

// removeTopic is like remove for the topic of brokers.
func (e *Env) removeTopic() error {
	can := e.Cluster.Can
	return e.remove(systems.DataAbilities{Remarks: can.TopicRemarks, Remove: can.RemoveTopic}, true)
}

// RemoveKeys calls remove, with which keys remove themselves. If that fails or is nil, it removes them
// by their name. The error names what remains.
func RemoveKeys(from systems.ClusterWithAbilities, remove func(context.Context) error, name string, patience time.Duration, used bool) (err error) {
	if remove != nil {
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		if err = remove(ctx); err == nil {
			return nil
		}
	}
	data := "the keys with " + name + " in their names"
	if from.Can.RemoveData != nil {
		ctx, cancel := context.WithTimeout(context.Background(), RemoveTimeout)
		defer cancel()
		data = from.Can.DataOf(name)
		_ = systems.Await(ctx, from, "", func() error { // the system's own error says more
			_, failed := from.Can.RemoveData(ctx, name)
			if failed == nil || err == nil || ctx.Err() == nil {
				err = failed
			}
			return failed
		})
	}
	if err == nil || (!used && errors.As(err, new(*systems.DeniedError))) { // nor could they be created
		return nil
	}
	return fmt.Errorf("%s could not be removed: %w", data, oneLine{err})
}

// oneLine is an error without line breaks.
type oneLine struct{ error }

func (e oneLine) Error() string { return strings.ReplaceAll(e.error.Error(), "\n", "; ") }
func (e oneLine) Unwrap() error { return e.error }
