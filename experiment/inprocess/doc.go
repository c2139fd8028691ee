// Package inprocess tests a whole cluster inside go test, in virtual time. Start here if your store is written in Go.
//
// You give it two functions: one starts a node, and one does an operation at a node. It then runs clients,
// cuts the network, crashes nodes and breaks their disks, and checks what the clients saw:
//
//	func TestStore(t *testing.T) {
//		cluster := inprocess.Cluster[*Store]{
//			Start: func(ctx context.Context, node *inprocess.Node) (*Store, error) {
//				return Open(ctx, node.Name, node.Peers, node.Listener, node.Dial, node.Files)
//			},
//			Do: func(ctx context.Context, s *Store, op inprocess.Op) (string, error) {
//				if !s.IsLeader() {
//					return "", inprocess.ErrRefused
//				}
//				if op.F == "read" {
//					return s.Get(ctx, op.Key)
//				}
//				return "", s.Put(ctx, op.Key, op.Value)
//			},
//		}
//		cluster.Hunt(t, 30*time.Second)
//	}
//
// The clock of the nodes jumps forward whenever all goroutines wait. So an election costs only the work that
// it takes.
//
// Runs happen in further processes of the test's program. Each runs the test from its beginning, up to the
// call. Where it can, the test builds those with the seeded runtime: a seed then repeats a run exactly, and
// nodes may use packages net and os as they would on machines of their own. docs/go-test.md is the manual.
package inprocess
