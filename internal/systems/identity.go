package systems

import (
	"maps"
	"slices"
	"sync"
)

// Identity is what a cluster was given by chance at its first start. Servers write such things into their files, as
// etcd does with the addresses of its members. So another cluster can start from these files only with the same identity,
// and only one such cluster can run at a time.
//
// The zero value is an identity in which nothing is chosen yet. Its methods may be called from any goroutine.
type Identity struct {
	// Ports has the ports of this machine by their purpose. IDs has what a system has noted with SetID.
	Ports map[string][]int  `json:"ports,omitempty"`
	IDs   map[string]string `json:"ids,omitempty"`

	mu       sync.Mutex
	reserved map[string]func() // the functions that release the ports, by purpose
}

// A PortReserver reserves ports until release is called: those in numbers, or any if that is nil.
type PortReserver func(numbers []int) (reserved []int, release func(), err error)

// PortsFor returns the ports for a purpose. They stay reserved until Release, also while no cluster runs.
func (i *Identity) PortsFor(purpose string, reserve PortReserver) ([]int, error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.reserved[purpose] != nil {
		return slices.Clone(i.Ports[purpose]), nil
	}
	numbers, release, err := reserve(i.Ports[purpose])
	if err != nil {
		return nil, err
	}
	if i.Ports == nil {
		i.Ports = map[string][]int{}
	}
	if i.reserved == nil {
		i.reserved = map[string]func(){}
	}
	i.Ports[purpose] = numbers
	i.reserved[purpose] = release
	return slices.Clone(numbers), nil
}

// Release gives up the ports, and keeps their numbers. i may be nil.
func (i *Identity) Release() {
	if i == nil {
		return
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	for _, release := range i.reserved {
		release()
	}
	i.reserved = nil
}

// WithOtherPorts returns an identity with the same ids, whose ports are not chosen yet.
func (i *Identity) WithOtherPorts() *Identity {
	i.mu.Lock()
	defer i.mu.Unlock()
	return &Identity{IDs: maps.Clone(i.IDs)}
}

// SetID notes an id that the cluster has chosen, or another fact that a later cluster cannot find out while it is stopped.
// i may be nil.
func (i *Identity) SetID(name, id string) {
	if i == nil {
		return
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.IDs == nil {
		i.IDs = map[string]string{}
	}
	i.IDs[name] = id
}

// ID returns what SetID has noted, or "".
func (i *Identity) ID(name string) string {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.IDs[name]
}
