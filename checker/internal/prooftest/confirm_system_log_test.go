package prooftest

import "github.com/stalemate-io/stalemate/internal/histories"

var ofSystemLogs = []confirmer{
	claim("log-lost", "acknowledged the write|the read returned", func(p *proof) bool {
		op := p.shown[0]
		return p.log.Complete && op.happened() && op.isRead() == p.says("the read") && len(p.entriesOf(op)) == 0
	}),
	claim("log-failed", "", func(p *proof) bool {
		op := p.shown[0]
		return op.failed() && len(p.entriesOf(op)) > len(filter(p.writesOf(op.key, op.state()), (*operation).isUpdate))
	}),
	claim("log-twice", `holds it (\d+) times`, func(p *proof) bool {
		op := p.shown[0]
		asked := len(p.writesOf(op.key, op.state()))
		isCounted := p.says("asked for %d times", asked) || (asked == 1 && p.says("asked for once"))
		return isCounted && len(p.entriesOf(op)) == p.saidNumber(1) && p.saidNumber(1) > asked
	}),
	claim("log-version", `another version than the (\d+)`, func(p *proof) bool {
		op := p.shown[0]
		logged := int64(p.saidNumber(1))
		return op.Version != noVersion && op.Version != logged && p.entriesOf(op)[0].Version == histories.At(logged)
	}),
	claim("log-version", "another value", func(p *proof) bool {
		op := p.shown[0]
		return some(p.log.Writes, func(w histories.LogWrite) bool {
			return w.Key == op.key && w.Version == histories.At(op.Version) && w.Value != op.state()
		})
	}),
	claim("log-unwritten", "", func(p *proof) bool {
		return some(p.log.Writes, func(w histories.LogWrite) bool {
			return keyName(w.Key) == p.Key && p.says("holds %v (version %v)", w.Value, w.Version) && len(p.writesOf(w.Key, w.Value)) == 0
		})
	}),
}

func (in input) entriesOf(op *operation) []histories.LogWrite {
	return filter(in.log.Writes, func(w histories.LogWrite) bool { return w.Key == op.key && w.Value == op.state() })
}

// missingWrites returns how many writes of an operation are certainly not in the log. For lists, the final reads are the log.
func (in input) missingWrites(op *operation, all []*operation) int {
	if in.log == nil {
		return len(filter(op.writes(), func(write step) bool {
			return !some(allSteps(filter(all, in.isFinal)), func(read step) bool { return read.sees(write) })
		}))
	}
	if op.isUpdate() && in.log.Complete && len(in.entriesOf(op)) == 0 {
		return 1
	}
	return 0
}

// failLostWrites lets the acknowledged writes that the log lacks count as failed, as a verdict says that it does.
func (in input) failLostWrites(all []*operation) {
	for _, op := range all {
		if op.happened() && in.missingWrites(op, all) > 0 {
			op.Outcome = histories.Failed
		}
	}
}

// settledByLog returns the operations with the outcomes that they have if the log is right.
func (in input) settledByLog() []*operation {
	p := proof{input: in, all: operationsOf(in.history)}
	in.failLostWrites(p.all)
	for _, op := range filter(p.all, (*operation).isUnknown) {
		if in.missingWrites(op, p.all) >= max(1, len(op.writes())) {
			op.Outcome = histories.Failed
		} else if in.log != nil && len(in.entriesOf(op)) == 1 && len(p.writesOf(op.key, op.state())) == 1 {
			op.Outcome = histories.Happened
			op.Version, _ = in.entriesOf(op)[0].Version.Get()
		}
	}
	return p.all
}
