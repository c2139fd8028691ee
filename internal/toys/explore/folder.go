package explore

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/machine/outfile"
	"github.com/stalemate-io/stalemate/internal/toys"
)

// SummaryFile is the file with the summary in a folder of results.
const SummaryFile = "summary.json"

// Summary is the result of a search, or of some of its shards.
type Summary struct {
	System   string   `json:"system"`
	Workload string   `json:"workload"`
	Off      []string `json:"guards_off,omitempty"`
	On       []string `json:"guards_on,omitempty"`
	// FirstSeed and Seeds are the range of the whole search. Shards lists the shards in
	// this summary.
	FirstSeed uint64  `json:"first_seed"`
	Seeds     int     `json:"seeds"`
	Shards    []Shard `json:"shards"`
	// Runs is the number of runs, and Failed how many of them failed.
	Runs   int     `json:"runs"`
	Failed int     `json:"failed"`
	Kinds  []Kind  `json:"kinds"`
	Found  []Found `json:"found"`
}

// Shard is one part of a search.
type Shard struct {
	Number int `json:"shard"`
	Of     int `json:"of"`
}

// Kind counts the runs that showed a kind of anomaly.
type Kind struct {
	Failure
	Runs int `json:"runs"`
}

// Found is a failure with the file of its case.
type Found struct {
	Failure
	File       string `json:"file"`
	Seed       uint64 `json:"seed"`
	Faults     int    `json:"faults"`
	Operations int    `json:"operations"`
	Nodes      int    `json:"nodes"`
	DurationMS int64  `json:"duration_ms"`
	// Guarded is as in Finding.
	Guarded bool `json:"prevented_by_guards,omitempty"`
	text    string
}

// Summary returns the summary of a search.
func (s *Search) Summary(r *Result, findings []Finding) *Summary {
	d := s.withDefaults()
	out := &Summary{
		System: d.System, Workload: d.Workload, Off: d.Off, On: d.On, FirstSeed: d.First, Seeds: d.Runs, Shards: []Shard{{d.Shard, d.Shards}},
		Runs: r.Runs, Failed: r.Failed,
	}
	for f, n := range r.Seen {
		out.Kinds = append(out.Kinds, Kind{f, n})
	}
	for _, f := range findings {
		out.Found = append(out.Found, Found{
			Failure: f.Failure, File: d.fileName(f.Failure), Seed: f.Case.Seed, Faults: len(f.Case.Faults), Operations: len(f.Case.Ops),
			Nodes: f.Case.Controllers + f.Case.Brokers, DurationMS: f.Case.End.Milliseconds(), Guarded: f.Guarded, text: f.Case.String(),
		})
	}
	out.sort()
	return out
}

func (s *Search) fileName(f Failure) string {
	name := s.System
	if s.Workload == toys.Data {
		name += "-data"
	}
	for _, off := range s.Off {
		name += "-no-" + off
	}
	slug := f.Slug()
	return name + "-" + slug[:min(len(slug), 100)] + ".txt"
}

func (s *Summary) sort() {
	slices.SortFunc(s.Kinds, func(a, b Kind) int { return a.Failure.Compare(b.Failure) })
	slices.SortFunc(s.Found, func(a, b Found) int { return a.Failure.Compare(b.Failure) })
	slices.SortFunc(s.Shards, func(a, b Shard) int { return cmp.Compare(a.Number, b.Number) })
}

// CheckFolder returns an error if results must not be written to a folder, because its summary is one of the
// inputs, or is some other file of that name.
func CheckFolder(dir string, inputs outfile.Inputs) error { return summaryIn(dir, inputs).Check() }

func summaryIn(dir string, inputs outfile.Inputs) outfile.File {
	return outfile.Unnamed(filepath.Join(dir, SummaryFile), inputs, isSummary)
}

func isSummary(content []byte) bool {
	var s Summary
	return json.Unmarshal(content, &s) == nil && s.System != "" && len(s.Shards) > 0
}

func isCase(content []byte) bool {
	_, err := ParseCase("", string(content))
	return err == nil
}

// Write writes the cases and the summary to a folder, and creates that if necessary. It replaces only earlier
// cases and summaries.
func (s *Summary) Write(dir string) error {
	if err := CheckFolder(dir, outfile.Inputs{}); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return err
	}
	var failed error
	for _, f := range s.Found {
		file := outfile.Unnamed(filepath.Join(dir, f.File), outfile.Inputs{}, isCase)
		failed = errors.Join(failed, file.Write([]byte(f.text)))
	}
	if failed != nil {
		return failed
	}
	text, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return err
	}
	return summaryIn(dir, outfile.Inputs{}).Write(append(text, '\n'))
}

// Read reads a folder written by Write.
func Read(dir string) (*Summary, error) {
	path := filepath.Join(dir, SummaryFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s has no %s; expected a folder written by explore", dir, SummaryFile)
	}
	if err != nil {
		return nil, err
	}
	s := &Summary{}
	if err := json.Unmarshal(text, s); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	for i := range s.Found {
		f := &s.Found[i]
		if f.File != filepath.Base(f.File) {
			return nil, fmt.Errorf("%s: case %q must be a file in the same folder", path, f.File)
		}
		text, err := os.ReadFile(filepath.Join(dir, f.File))
		if err != nil {
			return nil, err
		}
		f.text = string(text)
	}
	return s, nil
}

// Merge joins the results of shards of one search. For each failure, it keeps the case with
// the lowest seed.
func Merge(parts ...*Summary) (*Summary, error) {
	if len(parts) == 0 {
		return nil, errors.New("nothing to merge")
	}
	out := *parts[0]
	out.Runs, out.Failed, out.Shards, out.Kinds, out.Found = 0, 0, nil, nil, nil
	kinds, found := map[Failure]int{}, map[Failure]Found{}
	for _, p := range parts {
		if p.System != out.System || p.Workload != out.Workload || !slices.Equal(p.Off, out.Off) || !slices.Equal(p.On, out.On) ||
			p.FirstSeed != out.FirstSeed || p.Seeds != out.Seeds {
			return nil, fmt.Errorf("expected shards of one search, found two: %s and %s", &out, p)
		}
		for _, sh := range p.Shards {
			if i := slices.IndexFunc(out.Shards, func(o Shard) bool { return o.Of != sh.Of || o.Number == sh.Number }); i >= 0 {
				return nil, fmt.Errorf("shards %d/%d and %d/%d; expected each shard once, with the same number of shards",
					out.Shards[i].Number, out.Shards[i].Of, sh.Number, sh.Of)
			}
		}
		out.Shards = append(out.Shards, p.Shards...)
		out.Runs += p.Runs
		out.Failed += p.Failed
		for _, k := range p.Kinds {
			kinds[k.Failure] += k.Runs
		}
		for _, f := range p.Found {
			if other, ok := found[f.Failure]; !ok || f.Seed < other.Seed {
				found[f.Failure] = f
			}
		}
	}
	for f, n := range kinds {
		out.Kinds = append(out.Kinds, Kind{f, n})
	}
	out.Found = slices.Collect(maps.Values(found))
	out.sort()
	return &out, nil
}

// Missing lists the shards that are not in a summary.
func (s *Summary) Missing() (missing []Shard) {
	if len(s.Shards) == 0 {
		return nil
	}
	for n := range s.Shards[0].Of {
		if sh := (Shard{n, s.Shards[0].Of}); !slices.Contains(s.Shards, sh) {
			missing = append(missing, sh)
		}
	}
	return missing
}

// String returns what was searched.
func (s *Summary) String() string {
	text := s.System
	if s.Workload == toys.Data {
		text += " with workload data"
	}
	if len(s.Off) > 0 {
		text += " without " + strings.Join(s.Off, ", ")
	}
	if len(s.On) > 0 {
		text += " with " + strings.Join(s.On, ", ")
	}
	return fmt.Sprintf("%s, seeds %d to %d", text, s.FirstSeed, s.FirstSeed+uint64(max(s.Seeds, 1))-1)
}
