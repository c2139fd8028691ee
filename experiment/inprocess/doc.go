// Package inprocess tests a whole cluster inside go test, in virtual time. Start here if your store is written in Go.
//
// You name the server's main package, and give a function that does an operation at a node. It then runs clients,
// cuts the network, crashes nodes and breaks their disks, and checks what the clients saw:
//
//	func TestStore(t *testing.T) {
//		cluster := inprocess.Cluster[string]{
//			Programs: []inprocess.Program{{
//				Main: "../cmd/server",
//				Args: func(n *inprocess.Node) []string { return []string{"-id", n.Name} },
//			}},
//			Do: func(ctx context.Context, node string, op inprocess.Op) (string, error) {
//				if op.F == "read" {
//					return get(ctx, "http://"+node+":8000/"+op.Key)
//				}
//				return "", put(ctx, "http://"+node+":8000/"+op.Key, op.Value)
//			},
//		}
//		cluster.Hunt(t, 30*time.Second)
//	}
//
// Each node is then a process of its own. For a library, or to check an invariant, let [Cluster.Start] start the nodes
// within one process.
//
// The clock of the nodes jumps forward whenever all goroutines wait. So an election costs only the work that
// it takes.
//
// Runs happen in further processes of the test's program. Each runs the test from its beginning, up to
// the call. Where it can, the test builds these processes with the seeded runtime: a seed then repeats
// a run exactly, and nodes may use packages net and os as they would on machines of their own.
// docs/go-test.md is the manual.
//
// # Flags of go test
//
//	-stalemate.time=10m        replaces the budget of each hunt; raise -timeout too
//	-stalemate.seed=7          sets the seed; a hunt also depends on the number of processors and on the setting date
//	-stalemate.shrink=false    neither shrinks nor replays a finding
//	-stalemate.shrink-for=10m  shrinks a finding for that long beyond the budget, also a saved one
//	-stalemate.schedule=FILE   replays that schedule in place of each hunt
//	-stalemate.debug=FILE      with -stalemate.schedule, writes a script that replays the finding under Delve
//	-stalemate.seeded=false    uses testing/synctest in place of the seeded runtime, as other platforms do
//
// # Limits
//
// Nodes in one process, and the clients of programs, share package variables. So two nodes cannot register the same path
// with http.DefaultServeMux. A shared mutex stays locked if its holder is killed, which looks like a cluster that does not
// recover. A goroutine that an init function has started belongs to no node, and has no network.
//
// Replays differ if nodes use or print statistics of the runtime, dumps of all stacks, weak pointers, or the order of a
// sync.Map whose keys are pointers. Finalizers never run. A system call in a library's own assembly goes to the real kernel,
// and no note says so.
//
// The whole cluster waits until a call of C returns. So C code must not wait for a goroutine, and its own threads must not
// call Go. It also cannot use a descriptor that Go has opened.
//
// Without the seeded runtime, nothing is preempted, clocks have no faults, and a pause does not hold a node's timers.
package inprocess
