package split

import (
	"runtime"
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// A readAhead lets the parser of a long text run on one core, while the receiver of its records runs on another.
type readAhead struct {
	take  func(Record) error
	count int

	// These are set once it runs ahead. failed is closed after the receiver has set err.
	filling    *batch
	full, free chan *batch
	failed     chan struct{}
	err        error
	receiver   sync.WaitGroup
}

// A batch is some records, whose fields lie in one list.
type batch struct {
	records []Record
	fields  []histories.Field
}

// newBatch has room for the record that fills the batch too.
func newBatch() *batch { return &batch{fields: make([]histories.Field, 0, fieldsPerBatch+maxColumns)} }

const (
	// recordsBeforeReadingAhead spares a small file the goroutine and the batches.
	recordsBeforeReadingAhead = 4096
	// With smaller batches, the two cores spend more time on waiting for each other.
	fieldsPerBatch = 1 << 15
	batchesAhead   = 2
)

func (a *readAhead) add(rec Record) error {
	a.count++
	if a.count == recordsBeforeReadingAhead && runtime.GOMAXPROCS(0) > 1 {
		a.start()
	}
	if a.filling == nil {
		return a.take(rec)
	}
	b := a.filling
	b.fields = append(b.fields, rec.Fields...)
	b.records = append(b.records, Record{Line: rec.Line, Fields: slices.Clip(b.fields[len(b.fields)-len(rec.Fields):])})
	if len(b.fields) < fieldsPerBatch && len(b.records) < fieldsPerBatch {
		return nil
	}
	a.full <- b
	select {
	case a.filling = <-a.free:
		return nil
	case <-a.failed:
		a.filling = new(batch)
		return a.err
	}
}

func (a *readAhead) start() {
	a.filling = newBatch()
	a.full = make(chan *batch, batchesAhead+2)
	a.free = make(chan *batch, batchesAhead+2)
	a.failed = make(chan struct{})
	for range batchesAhead {
		a.free <- newBatch()
	}
	take := a.take // the parser writes to a for each record, so the other core must not touch it as often
	a.receiver.Go(func() {
		for b := range a.full {
			for _, rec := range b.records {
				if err := take(rec); err != nil {
					a.err = err
					close(a.failed)
					return
				}
			}
			b.records = b.records[:0]
			b.fields = b.fields[:0]
			a.free <- b
		}
	})
}

// finish waits until the receiver has all records, and returns its error.
func (a *readAhead) finish() error {
	if a.filling == nil {
		return nil
	}
	a.full <- a.filling
	close(a.full)
	a.receiver.Wait()
	return a.err
}
