package patience

import (
	"runtime"
	"testing"
	"testing/synctest"
)

// recorder notes that a test has failed, and ends its goroutine as testing.T does.
type recorder struct {
	testing.TB
	hasFailed bool
}

func (r *recorder) Fatal(...any) {
	r.hasFailed = true
	runtime.Goexit()
}

func (r *recorder) Fatalf(string, ...any) { r.Fatal() }

func TestOnlyAWaitThatNeverEndsFails(t *testing.T) {
	closed := make(chan int)
	close(closed)
	for _, test := range []struct {
		name  string
		wait  func(testing.TB)
		fails bool
	}{
		{"a true condition", func(t testing.TB) { Until(t, "it", func() bool { return true }) }, false},
		{"a false condition", func(t testing.TB) { Until(t, "it", func() bool { return false }) }, true},
		{"a closed channel", func(t testing.TB) { Receive(t, closed) }, false},
		{"a silent channel", func(t testing.TB) { Receive(t, make(chan int)) }, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := &recorder{TB: t}
			done := make(chan struct{})
			go func() {
				defer close(done)
				test.wait(r)
			}()
			<-done
			if r.hasFailed != test.fails {
				t.Errorf("%s: failed is %v, want %v", test.name, r.hasFailed, test.fails)
			}
		})
	}
}
