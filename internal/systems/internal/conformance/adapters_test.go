package conformance

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
)

// The types of running systems are not exported, and only servers could show them. So this test
// reads the source, and relies on the compiler for the assertions that it finds there.

// declaredElsewhere are the abilities that adapters.go only names.
var declaredElsewhere = []string{"nemesis.Faulting", "tree.System", "experiment.explaining", "simulator.simulatedSystem"}

// namesakes are methods that have the name of an ability's, and nothing to do with it.
var namesakes = []string{
	"docker.Engine.Remove", "kafka.abortLog.Log", "links.cableEnd.Reset", "links.tcpEnd.Reset", "own.System.Client", "places.Node.Client",
	"processes.Settings.Topic", "systems.Credentials.Explain", "systems.Equipment.Lacks", "toys.Trial.Explain",
	"docker.Member.Terminate", "local.Member.Terminate", "local.Process.Terminate",
}

// noAbilities are the types of package systems that code may assert.
var noAbilities = []string{"systems.System", "systems.Keys", "systems.Setting", "systems.Hardware", "systems.ClusterWithAbilities"}

// implementing matches the files with systems and places.
var implementing = regexp.MustCompile(`^(systems/|places/|toys/processes/|toys/[^/]+$)`)

// source is what the files declare. Types are named as in other packages, such as etcd.cluster.
type source struct {
	abilities map[string][]method
	methods   []method
	asserted  map[string][]string // the interfaces of each type
	embeds    map[string][]string // the types that each struct embeds
	sought    map[string]string   // where a type assertion looks for each interface of package systems
}

type method struct{ of, name, signature string }

func (m method) String() string { return m.of + "." + m.name }

// qualifier matches the package in a type. Signatures are compared without, since a package does not
// name itself. The assertions tell types of the same name apart.
var qualifier = regexp.MustCompile(`\b\w+\.`)

func signature(f *ast.FuncType) (text string) {
	for _, list := range []*ast.FieldList{f.Params, f.Results} {
		var all []string
		for i := 0; list != nil && i < len(list.List); i++ {
			name := qualifier.ReplaceAllString(types.ExprString(list.List[i].Type), "")
			all = append(all, slices.Repeat([]string{name}, max(1, len(list.List[i].Names)))...)
		}
		text += "(" + strings.Join(all, ", ") + ")"
	}
	return text
}

var typeInText = regexp.MustCompile(`[\w.]+`)

// typeIn returns the type in T, *T, T{} or (*T)(nil).
func typeIn(pkg string, e ast.Expr) string {
	name := typeInText.FindString(types.ExprString(e))
	if strings.Contains(name, ".") {
		return name
	}
	return pkg + "." + name
}

func (s *source) add(file string, f *ast.File) {
	pkg := f.Name.Name
	implements := implementing.MatchString(file) && !strings.HasPrefix(file, "places/internal/")
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			if n.Recv != nil && implements {
				s.methods = append(s.methods, method{typeIn(pkg, n.Recv.List[0].Type), n.Name.Name, signature(n.Type)})
			}
		case *ast.ValueSpec:
			if n.Names[0].Name == "_" && n.Type != nil && len(n.Values) == 1 {
				of := typeIn(pkg, n.Values[0])
				s.asserted[of] = append(s.asserted[of], typeIn(pkg, n.Type))
			}
		case *ast.TypeAssertExpr:
			if selector, ok := n.Type.(*ast.SelectorExpr); ok && types.ExprString(selector.X) == "systems" {
				s.sought[types.ExprString(selector)] = file
			}
		case *ast.TypeSpec:
			s.addType(pkg, n, file == "systems/adapters.go")
		}
		return true
	})
}

func (s *source) addType(pkg string, spec *ast.TypeSpec, isAbility bool) {
	name := pkg + "." + spec.Name.Name
	switch t := spec.Type.(type) {
	case *ast.StructType:
		for _, field := range t.Fields.List {
			if field.Names == nil {
				s.embeds[name] = append(s.embeds[name], typeIn(pkg, field.Type))
			}
		}
	case *ast.InterfaceType:
		for _, field := range t.Methods.List {
			if f, ok := field.Type.(*ast.FuncType); ok && (isAbility || slices.Contains(declaredElsewhere, name)) {
				s.abilities[name] = append(s.abilities[name], method{name, field.Names[0].Name, signature(f)})
			}
		}
	}
}

func readSource(t *testing.T) *source {
	const root = "../../../"
	s := &source{abilities: map[string][]method{}, asserted: map[string][]string{}, embeds: map[string][]string{}, sought: map[string]string{}}
	for _, dir := range []string{"systems", "places", "toys", "nemesis", "experiment", "workloads", "cmd/internal/cli", "cmd/internal/runcmd", "cmd/internal/watchcmd", "cmd/internal/comparecmd", "internal/hunt", "internal/simfaults", "internal/driving/tree"} {
		err := filepath.WalkDir(root+dir, func(file string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
				return err
			}
			f, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
			if err == nil {
				s.add(filepath.ToSlash(file)[len(root):], f)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// asserts reports whether an ability is asserted for a type, or for one that embeds it.
func (s *source) asserts(of, ability string) bool {
	for outer, inner := range s.embeds {
		if outer != of && slices.Contains(inner, of) && s.asserts(outer, ability) {
			return true
		}
	}
	return slices.Contains(s.asserted[of], ability)
}

// complaint returns what is wrong with a method, or "".
func (s *source) complaint(m method) (text string) {
	for _, ability := range slices.Sorted(maps.Keys(s.abilities)) {
		for _, wanted := range s.abilities[ability] {
			switch {
			case wanted.name != m.name:
			case wanted.signature == m.signature && s.asserts(m.of, ability):
				return ""
			case wanted.signature == m.signature:
				text = fmt.Sprintf("no line asserts that %s is %s", m.of, ability)
			case text == "":
				text = fmt.Sprintf("%v is %s, and %v is %s", m, m.signature, wanted, wanted.signature)
			}
		}
	}
	return text
}

// promised returns the abilities that a system's description and settings promise, each with the reason.
func promised(s systems.System) map[string]string {
	d, need := s.Describe(), map[string]string{}
	for _, w := range d.Workloads {
		ability := map[string]string{
			"register": "systems.Registering", "list-append": "systems.Transacting", "log": "systems.Messaging",
			"leadership": "systems.Brokers", "data": "systems.Brokers", "mixed": "systems.Brokers", "coordination": "tree.System",
		}[w.Name]
		need[ability] = "the workload " + w.Name
	}
	for _, p := range d.Places {
		shape := s.Shape(p)
		for ability, needed := range map[string]bool{
			"systems.Dependent": shape.Servers > 0, "systems.Pushing": shape.Pushed > 0,
			"systems.Reconfiguring": shape.Reconfigurable, "simulator.simulatedSystem": p == systems.Simulator,
		} {
			if needed {
				need[ability] = "its shape --on " + string(p)
			}
		}
	}
	if slices.ContainsFunc(s.Settings(), func(s systems.Setting) bool { return s.Name == systems.UpgradeSetting(nil, "").Name }) {
		need["systems.Upgrading"] = "--upgrade-to"
	}
	if _, ok := s.(systems.Equipped); ok {
		need["systems.Machines"] = "systems.Equipped"
	}
	return need
}

func TestSystemsHaveTheirAbilities(t *testing.T) {
	s := readSource(t)
	for _, name := range declaredElsewhere {
		if s.abilities[name] == nil {
			t.Errorf("there is no interface %s", name)
		}
	}
	for name, file := range s.sought {
		if s.abilities[name] != nil {
			t.Errorf("%s looks for %s: use a struct of abilities.go", file, name)
		} else if !slices.Contains(noAbilities, name) {
			t.Errorf("%s looks for %s, which belongs in adapters.go", file, name)
		}
	}
	unused := slices.Clone(namesakes)
	for _, m := range s.methods {
		if why := s.complaint(m); why != "" && !slices.Contains(namesakes, m.String()) {
			t.Errorf("%s; if %v means something else, list it in namesakes", why, m)
		} else if why != "" {
			unused = slices.DeleteFunc(unused, func(name string) bool { return name == m.String() })
		}
	}
	if len(unused) > 0 {
		t.Errorf("namesakes needs no %v", unused)
	}
	for _, system := range experiment.Systems() {
		d, pkg := system.Describe(), path.Base(reflect.TypeOf(system).Elem().PkgPath())
		var has []string
		for of, abilities := range s.asserted {
			if in, _, _ := strings.Cut(of, "."); in == pkg || (pkg == "toys" && (in == "processes" || in == "simfaults")) {
				has = append(has, abilities...)
			}
		}
		for ability, why := range promised(system) {
			if !slices.Contains(has, ability) {
				t.Errorf("%s: %s needs the ability %q, which no type of package %s asserts", d.Name, why, ability, pkg)
			}
		}
		var own []string
		if faulting, ok := system.(nemesis.Faulting); ok {
			for _, f := range faulting.OwnFaults() {
				own = append(own, f.Name())
			}
		}
		slices.Sort(own)
		if !slices.Equal(own, slices.Sorted(maps.Keys(d.Faults))) {
			t.Errorf("%s has the faults %v, and describes %v", d.Name, own, d.Faults)
		}
		if _, ok := system.(systems.Installing); !ok && d.Places[0] == systems.Processes {
			t.Errorf("%s runs processes, and does not tell doctor of their software", d.Name)
		}
	}
}

func TestAWrongSignatureIsNoticed(t *testing.T) {
	s := &source{abilities: map[string][]method{}, asserted: map[string][]string{}, embeds: map[string][]string{}}
	for file, text := range map[string]string{
		"systems/adapters.go": "package systems; type Ticking interface{ Tick(context.Context) time.Duration }",
		"systems/x/x.go": `package x; var _ systems.Ticking = (*outer)(nil); type outer struct{ *good }
			func (*good) Tick(ctx context.Context) (d time.Duration)
			func (*silent) Tick(context.Context) time.Duration
			func (*wrong) Tick() time.Duration`,
	} {
		f, err := parser.ParseFile(token.NewFileSet(), file, text, 0)
		if err != nil {
			t.Fatal(err)
		}
		s.add(file, f)
	}
	var got []string
	for _, m := range s.methods {
		got = append(got, s.complaint(m))
	}
	want := []string{"", "no line asserts that x.silent is systems.Ticking", "x.wrong.Tick is ()(Duration), and systems.Ticking.Tick is (Context)(Duration)"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
