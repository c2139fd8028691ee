package plan

import "github.com/stalemate-io/stalemate/internal/systems"

// Named returns the settings that every place has, under the names of their flags.
func (s *Settings) Named() []systems.Setting {
	return []systems.Setting{
		{Name: "seed", To: &s.Seed},
		{Name: "workload", To: &s.Workload},
		{Name: "time", To: &s.Load, Given: &s.LoadChosen},
		{Name: "settle", To: &s.Settle},
		{Name: "read", To: &s.Read},
		{Name: "rate", To: &s.Rate},
		{Name: "clients", To: &s.Clients},
		{Name: "spare-clients", To: &s.SpareClients},
		{Name: "keys", To: &s.Keys},
		{Name: "op-timeout", To: &s.Timeout},
		{Name: "write-once", To: &s.WriteOnce},
		{Name: "faults", To: &s.Faults},
		{Name: "schedule", To: &s.Schedule},
		{Name: "fault-every", To: &s.FaultEvery},
		{Name: "fault-for", To: &s.FaultFor},
		{Name: "fault-rest", To: &s.Healthy},
		{Name: "faults-at-once", To: &s.FaultsAtOnce},
		{Name: "depose-within", To: &s.DeposeWithin},
		{Name: "restart-within", To: &s.RestartWithin},
		{Name: "delay", To: &s.Delay},
	}
}
