package etcdraft

import (
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// This file has all that differs between the versions of the library. testdata has it for earlier ones.

type (
	message   = *raftpb.Message
	entry     = *raftpb.Entry
	hardState = *raftpb.HardState
	snapshot  = *raftpb.Snapshot
)

func newNode(c *raft.Config) (*raft.RawNode, error) { return raft.NewRawNode(c) }

func confStateOf(ids []uint64) *raftpb.ConfState { return &raftpb.ConfState{Voters: ids} }

func firstSnapshot(ids []uint64) snapshot {
	one := uint64(1)
	return &raftpb.Snapshot{Data: []byte("{}"), Metadata: &raftpb.SnapshotMetadata{Index: &one, Term: &one, ConfState: confStateOf(ids)}}
}

func addressOf(m message) (to uint64, isSnapshot bool) {
	return m.GetTo(), m.GetType() == raftpb.MsgSnap
}
func positionOf(e entry) (index, term uint64) { return e.GetIndex(), e.GetTerm() }
func indexOf(s snapshot) uint64               { return s.GetMetadata().GetIndex() }
func termOf(s hardState) uint64               { return s.GetTerm() }
