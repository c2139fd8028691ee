package messages_test

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
)

func TestADeliveryCountsForTheRetryOfItsEnqueue(t *testing.T) {
	t.Parallel()
	o := checker.Options{Model: checker.MessageQueue, Promise: checker.AtLeastOnce}
	checktest.CheckScripts(t, []checktest.Case{
		{Script: "enqueue 1 info; dequeue 1; enqueue 1; drain []", Options: o, Want: "holds"},
		{Script: "enqueue 1 info; dequeue 1; enqueue 1; dequeue 1; drain []", Options: o, Want: "holds"},
		{Script: "enqueue 1 info; enqueue 1; drain []", Options: o, Want: "violated"},
		{Script: "enqueue 1; dequeue 1; enqueue 1; drain []", Options: o, Want: "violated"},
		{Script: "enqueue 1; dequeue 1; enqueue 1 info; dequeue 1; enqueue 1; drain []", Options: o, Want: "violated"},
	})
}
