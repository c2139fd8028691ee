package load

import (
	"cmp"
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

// This file makes sure that a run leaves no data in a cluster that outlives it:
//
//  1. Before the run creates its keys or its topic, recordKeysAsLeftover writes their name to a journal, LeftoverFile.
//  2. At the end, removeRunData removes the data, and then the journal.
//  3. If that fails, or the run is killed, the journal remains. From it, stalemate clean can find the cluster and the data.

// Leftover describes the data that a run creates in a cluster that somebody else runs, and how to reach that
// cluster. It is the content of LeftoverFile, which the run keeps locked.
type Leftover struct {
	Version  int                 `json:"version"`  // see migrate.LeftoverVersion
	System   string              `json:"system"`   // the name of the system
	Settings map[string][]string `json:"settings"` // the values of its settings, with which to connect again
	Name     string              `json:"name"`     // the name of the run's keys: see KeysName
	Data     string              `json:"data"`     // the data as named for people: see systems.ClusterAbilities.DataOf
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
	// Containers has the ids of the nodes' containers.
	Containers []string `json:"containers,omitempty"`
	// Pods is a kubernetes.Choice as JSON.
	Pods json.RawMessage `json:"pods,omitempty"`
	// SSH has the hosts as ssh takes them.
	SSH []string `json:"ssh,omitempty"`
	// AreTemporary is true if the hosts and all their data are removed at the end of the run.
	AreTemporary bool `json:"-"`
}

// LeftoverFile is the file in a run's folder that holds its Leftover.
const LeftoverFile = "to-remove.json"

const (
	// readAndRemoveTimeout is how long a run may take to read back all that it wrote and to remove it.
	readAndRemoveTimeout = time.Minute
	// RemoveTimeout is how long a removal may take if nothing has to be read back first.
	RemoveTimeout = 10 * time.Second
)

// recordKeysAsLeftover returns the name of the run's keys, after it has recorded them as a leftover. It records
// nothing if the run has started the cluster itself, or if the system cannot name the data of a run.
func (e *Env) recordKeysAsLeftover() (name string, err error) {
	name = cmp.Or(e.ResumedKeys, KeysName(e.Run))
	dataOf := e.Cluster.Can.DataOf
	if dataOf == nil || !e.Connected {
		return name, nil
	}
	l := Leftover{
		Version:  migrate.LeftoverVersion,
		System:   e.System.Describe().Name,
		Settings: e.settingsToReconnect(),
		Name:     name,
		Data:     dataOf(name),
	}
	if e.Hosts != nil {
		l.Hosts = *e.Hosts
	}
	e.leftover, err = journal.Create(e.Run.Path(LeftoverFile), &l)
	return name, err
}

// settingsToReconnect returns the settings with which stalemate clean can connect to the cluster again. In a setting
// that may be repeated, each secret is replaced by a ${NAME}.
func (e *Env) settingsToReconnect() map[string][]string {
	settings := map[string][]string{}
	for _, s := range e.System.Settings() {
		appliesWhenConnected := s.Places == nil || slices.Contains(s.Places, systems.Connected)
		if repeated, ok := s.To.(*systems.Repeated); ok {
			settings[s.Name] = repeated.Concealed()
		} else if s.String() != "" && appliesWhenConnected {
			settings[s.Name] = []string{s.String()}
		}
	}
	return settings
}

// removeRunData removes what the run has created in a cluster that outlives it. can has the abilities of that data,
// and wasUsed says whether any operation on it succeeded.
//
// A failure to remove the data is not returned as an error. It becomes a warning, as do the system's remarks about the data.
func (e *Env) removeRunData(can systems.DataAbilities, wasUsed bool) error {
	var warnings []verdicts.Note
	if can.Remarks != nil {
		warnings = folder.Notes(verdicts.CodeSystemRemark, can.Remarks()...)
	}
	var removeErr error
	if e.hasDataToRemove(can) {
		removeErr = RemoveKeys(e.Cluster, can.Remove, KeysName(e.Run), readAndRemoveTimeout, wasUsed)
	}
	journalErr := e.closeLeftover(removeErr == nil)
	if removeErr != nil {
		text := removeErr.Error()
		if cleanMayHelp := e.leftover != nil && !errors.Is(removeErr, errors.ErrUnsupported); cleanMayHelp {
			text += "; try again with: stalemate clean --store " + e.Store
		}
		e.Say("%v", text) // at once, since there may be no verdict to show the warning
		warnings = append(warnings, verdicts.Note{Code: verdicts.CodeLeftovers, Text: text})
	}
	return errors.Join(journalErr, folder.Warn(e.Run, warnings))
}

// hasDataToRemove reports whether the run has to remove its data itself. can has the abilities of that data.
func (e *Env) hasDataToRemove(can systems.DataAbilities) bool {
	if e.Hosts != nil && e.Hosts.AreTemporary {
		return false // the data goes with the hosts
	}
	return e.leftover != nil || (e.Connected && can.Remove != nil)
}

// closeLeftover closes the run's journal, if there is one. It deletes the file if the data is gone, and otherwise
// leaves it for stalemate clean.
func (e *Env) closeLeftover(isDataGone bool) error {
	switch {
	case e.leftover == nil:
		return nil
	case isDataGone:
		return e.leftover.Remove()
	}
	return e.leftover.Close()
}

// removeTopic is like removeRunData for the topic that a workload on brokers has used.
func (e *Env) removeTopic() error {
	can := e.Cluster.Can
	return e.removeRunData(systems.DataAbilities{Remarks: can.TopicRemarks, Remove: can.RemoveTopic}, true)
}

// RemoveKeys removes the keys of a run from a cluster. The error names what remains.
//
// It first calls remove, which is the keys' own Remove function, and timeout limits that call. If remove fails or is
// nil, it falls back on the cluster's RemoveData, which finds the keys by name. wasUsed says whether any operation
// on the keys succeeded.
func RemoveKeys(from systems.ClusterWithAbilities, remove func(context.Context) error, name string, timeout time.Duration, wasUsed bool) (err error) {
	if remove != nil {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		if err = remove(ctx); err == nil {
			return nil
		}
	}
	data := "the keys with " + name + " in their names"
	if from.Can.RemoveData != nil {
		data = from.Can.DataOf(name)
		err = removeByName(from, name, err)
	}
	// If the server denies access and no operation ever succeeded, the keys could not be created either.
	wereNeverCreated := !wasUsed && errors.As(err, new(*systems.DeniedError))
	if err == nil || wereNeverCreated {
		return nil
	}
	return fmt.Errorf("%s could not be removed: %w", data, oneLine{err})
}

// removeByName retries the cluster's RemoveData for up to RemoveTimeout. It returns nil if an attempt succeeds.
//
// Otherwise it returns the last error, but prefers an earlier one to an error that the timeout caused, which says
// little. earlierErr counts as the first of these errors. It comes from the keys' own Remove function, and may be nil.
func removeByName(from systems.ClusterWithAbilities, name string, earlierErr error) error {
	ctx, cancel := context.WithTimeout(context.Background(), RemoveTimeout)
	defer cancel()
	lastErr := earlierErr
	_ = systems.Await(ctx, from, "", func() error { // the system's own error says more than that of Await
		_, err := from.Can.RemoveData(ctx, name)
		wasCutShort := err != nil && ctx.Err() != nil
		if !wasCutShort || lastErr == nil {
			lastErr = err
		}
		return err
	})
	return lastErr
}

// oneLine is an error without line breaks.
type oneLine struct{ error }

func (e oneLine) Error() string { return strings.ReplaceAll(e.error.Error(), "\n", "; ") }
func (e oneLine) Unwrap() error { return e.error }
