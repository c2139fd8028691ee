package bubble

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"regexp"
	"runtime"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/kernel"
)

// goroutine is an entry in a dump of all stacks. A dump is the only way to learn what a goroutine waits for:
//
//	goroutine 7 [sync.Mutex.Lock, synctest bubble 1 labels:{"stalemate.node": "n1", "stalemate.start": "3"}]:
//	example.com/store.(*Node).Put(0xc000123456)
//		/src/store/node.go:17 +0x45
//
// Go 1.27 has the labels behind the brackets, and quotes them only where it must.
type goroutine struct {
	id       uint64
	state    string
	inBubble bool
	start    virtual.IncarnationID // zero if it belongs to no node
	// frames have a function and its line each. The last one says where the goroutine was created.
	frames []string
}

var (
	goroutineHeader = regexp.MustCompile(`(?m)^goroutine \d+ .*?\[([^,\]]+)(.*)[\]}]:$`)
	nodeLabel       = regexp.MustCompile(regexp.QuoteMeta(virtual.NodeLabel) + `"?: "?([^",}]+)`)
	numberLabel     = regexp.MustCompile(regexp.QuoteMeta(virtual.NumberLabel) + `"?: "?(\d+)`)
	frameText       = regexp.MustCompile(`(?m)^(\S.*?)(?:\([^()]*\)| in goroutine \d+)?\n\t(.*?)(?: \+0x[0-9a-f]+)?(?: fp=.*)?$`)
)

// parseGoroutine reads the first goroutine in a text.
func parseGoroutine(text string) (g goroutine) {
	header := goroutineHeader.FindStringSubmatchIndex(text)
	if header == nil {
		return g
	}
	_, _ = fmt.Sscanf(text[header[0]:header[1]], "goroutine %d", &g.id) // which has matched
	g.state = text[header[2]:header[3]]
	details := text[header[4]:header[5]]
	g.inBubble = strings.Contains(details, "synctest bubble")
	node := nodeLabel.FindStringSubmatch(details)
	number := numberLabel.FindStringSubmatch(details)
	if node != nil && number != nil {
		g.start.Node = node[1]
		g.start.Number, _ = strconv.ParseInt(number[1], 10, 64) // it has only digits
	}
	stack, _, _ := strings.Cut(text[header[1]:], "\n\n")
	for _, frame := range frameText.FindAllStringSubmatch(stack, -1) {
		g.frames = append(g.frames, frame[1]+"\n\t"+frame[2])
	}
	return g
}

// checkDumps returns an error unless the dumps of this Go can be read. It is called within the bubble.
func checkDumps() error {
	want := virtual.IncarnationID{Node: "n1", Number: 1}
	dump := make([]byte, 4096)
	pprof.Do(context.Background(), pprof.Labels(virtual.NodeLabel, want.Node, virtual.NumberLabel, "1"), func(context.Context) {
		dump = dump[:runtime.Stack(dump, false)]
	})
	if g := parseGoroutine(string(dump)); !g.inBubble || g.start != want {
		return fmt.Errorf("stalemate cannot read the stacks of %s, so it cannot tell the goroutines of nodes apart; use Go 1.26 or 1.27", runtime.Version())
	}
	return nil
}

// allGoroutines returns the goroutines of the synctest bubble.
func allGoroutines() []goroutine { return parseDump(seeded.AllStacks(), virtual.IncarnationID{}) }

// parseDump returns the goroutines of a bubble. In the dump of a program they have no labels, and get its start.
func parseDump(dump string, program virtual.IncarnationID) (all []goroutine) {
	for text := range strings.SplitSeq(dump, "\n\n") {
		if g := parseGoroutine(text); g.inBubble && !g.isCourier() {
			g.start = cmp.Or(program, g.start)
			all = append(all, g)
		}
	}
	return all
}

// guestPackage is ours within a program.
const guestPackage = "internal/seeded"

// isCourier reports whether the goroutine only connects a program with the kernel. One that is stuck in a real call does more.
func (g goroutine) isCourier() bool {
	creator := seeded.PackageOf(g.creatorFrame())
	return creator == guestPackage || (creator == reflect.TypeFor[kernel.Kernel]().PkgPath() && g.letsTimePass())
}

// isInSystemCall reports whether a goroutine of a program waits for the answer to one.
func (g goroutine) isInSystemCall() bool {
	return len(g.frames) > 0 && seeded.PackageOf(g.ownFrames()[0]) == "syscall"
}

// letsTimePass reports whether the goroutine waits for something within the bubble.
func (g goroutine) letsTimePass() bool {
	if w := waitOf(g); seeded.Active() && (w == onMutex || w == onForeignChannel) {
		return true
	}
	return strings.HasSuffix(g.state, "(durable)")
}

// creatorFrame returns the frame that has started the goroutine, or "".
func (g goroutine) creatorFrame() string {
	if len(g.frames) == 0 {
		return ""
	}
	return strings.TrimPrefix(g.frames[len(g.frames)-1], "created by ")
}

// plumbing are the packages through which every wait goes.
var plumbing = []string{"runtime", "internal/sync", "internal/poll", "sync", "time", guestPackage}

// ownFrames returns the frames from the first one that is not plumbing.
func (g goroutine) ownFrames() []string {
	first := slices.IndexFunc(g.frames, func(frame string) bool { return !slices.Contains(plumbing, seeded.PackageOf(frame)) })
	return g.frames[max(0, first):]
}

func (g goroutine) String() string {
	const maxFrames = 8
	frames := g.ownFrames()
	if len(frames) > maxFrames {
		frames = slices.Concat(frames[:maxFrames-1], frames[len(frames)-1:])
	}
	title := "a goroutine"
	if g.start.Node != "" {
		title += " of " + g.start.Node
	}
	text := fmt.Sprintf("%s, in %s:\n%s", title, strings.TrimSuffix(g.state, " (durable)"), strings.Join(frames, "\n"))
	return strings.ReplaceAll(text, "\n", "\n    ")
}

// distinctGoroutines describes the first few goroutines that differ in their frames.
func distinctGoroutines(all []goroutine) string {
	const maxStacks = 3
	var texts, seen []string
	for _, g := range all {
		if stack := strings.Join(g.frames, "\n"); !slices.Contains(seen, stack) && len(texts) < maxStacks {
			seen = append(seen, stack)
			texts = append(texts, "  "+g.String())
		}
	}
	return strings.Join(texts, "\n")
}

// whatDidNotStop describes the goroutines that nodes have left, or returns "". A library may start one
// goroutine for the whole process. So they count only if the same statement has left some for two starts.
func whatDidNotStop(all []goroutine) string {
	firstStart := map[string]virtual.IncarnationID{} // by the frame that created a goroutine
	var left []goroutine
	for _, g := range all {
		if g.start.Node == "" || len(g.frames) == 0 {
			continue
		}
		creator := g.creatorFrame()
		if first, seen := firstStart[creator]; !seen {
			firstStart[creator] = g.start
		} else if first != g.start {
			left = append(left, g)
		}
	}
	if left == nil {
		return ""
	}
	return fmt.Sprintf("%s did not stop: goroutines were left %v of virtual time after the context of Start was over.\n%s",
		left[0].start.Node, nodeStopTimeout, distinctGoroutines(left))
}
