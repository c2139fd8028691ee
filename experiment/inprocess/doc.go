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
package inprocess
