package checkcmd

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/formats"
	"github.com/stalemate-io/stalemate/internal/text/inert"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

func NewConvert() *cobra.Command {
	var to, from, out string
	var read readFlags
	c := &cobra.Command{
		Use:   "convert HISTORY",
		Short: "Convert a history to another format",
		Long: `convert reads a history in any format that "stalemate check" reads, and writes it as JSONL,
EDN or JSON.

JSONL and EDN keep everything. JSON is the format of elle-cli, which has no keywords, no
sets, and only strings as keys. EDN writes the steps of transactions as Elle does.

If the history is known to be incomplete, for example because its file is cut off, the last
line of JSONL says so, and the result cannot pass. EDN and JSON cannot say that, so convert
then fails.`,
		Example: `  stalemate convert history.edn -o history.jsonl
  stalemate convert store/latest/history.jsonl --to edn | less
  zcat old.txt.gz | stalemate convert - --to json > old.json`,
		Args: cli.ExpectArguments(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			target, err := histories.ParseFormat(to)
			if err != nil || target == histories.Auto || target == histories.Text {
				return cli.ExitWith(cli.ExitUsage, fmt.Errorf("--to %s: %s", to, suggest.Among(to, []string{"jsonl", "edn", "json"})))
			}
			o, err := read.options(from)
			if err != nil {
				return cli.ExitWith(cli.ExitUsage, err)
			}
			if err := cli.CheckOutputFile(c, out); err != nil {
				return err
			}
			file, doubts, err := historyFile(c, args[0], o)
			if err != nil {
				return err
			}
			o.Keyed = &read.keyed // other tools expect the pairs
			return conversion{file: file, options: o, doubts: doubts, to: target}.writeFile(c, out)
		},
	}
	c.Flags().StringVar(&to, "to", "jsonl", "format to write: jsonl, edn or json")
	c.Flags().StringVar(&from, "format", "auto", "format to read: "+historyFormats)
	c.Flags().StringVarP(&out, "output", "o", "", "file to write (default: standard output)")
	cli.SetFlagGroup(c.Flags(), cli.GroupInput, "format")
	cli.SetFlagGroup(c.Flags(), cli.GroupOutput, "to", "output")
	read.bind(c.Flags())
	c.Flags().Lookup("keyed").Usage = "read each value as a pair [key value]"
	return c
}

// A conversion is a history in a file, and the format to write it in.
type conversion struct {
	file    string
	options convert.Options
	// doubts are what the file's folder shows to be missing.
	doubts []histories.Note
	to     histories.Format
}

// writeFile converts the history into the file out, or to the standard output if that is "".
func (v conversion) writeFile(c *cobra.Command, out string) error {
	in, err := cli.OpenInput(c, v.file)
	if err != nil {
		return err
	}
	defer in.Close()
	if out == "" {
		return v.write(c, in, inert.Raw(c.OutOrStdout()))
	}
	code := cli.ExitUsage // for a file that cannot even be created
	var conversionErr error
	err = cli.WriteOutputFile(c, out, func(w io.Writer) error {
		code = cli.ExitFailed
		conversionErr = v.write(c, in, w)
		return conversionErr
	})
	return cmp.Or(conversionErr, cli.ExitOnError(code, err))
}

func (v conversion) write(c *cobra.Command, in *cli.Input, out io.Writer) error {
	w, err := histories.NewWriter(out, v.to)
	if err != nil {
		return cli.ExitWith(cli.ExitUsage, err)
	}
	source := in.AsSource(func(name string) (*cli.Input, error) { return cli.OpenInput(c, name) })
	notes, warnings, err := formats.Events(v.options, source, formats.Checking(c.Context(), checker.Options{}), func(e *histories.Event) error {
		return cli.ExitOnError(cli.ExitFailed, w.Write(e))
	})
	outside := slices.Concat(v.doubts, judge.DoubtsOfRunHistory(v.file, warnings))
	if err == nil {
		err = v.end(w, in.Name, warnings, outside)
	}
	if err != nil {
		w.Abort()
		return err
	}
	for _, note := range notes {
		_ = cli.PrintMessage(c.ErrOrStderr(), in.Name+": "+note)
	}
	for _, warning := range slices.Concat(warnings, outside) {
		_ = cli.PrintMessage(c.ErrOrStderr(), in.Name+": warning: "+warning.Text)
	}
	return nil
}

// end ends the output so that it claims to be no more complete than its source. warnings are those from reading the
// file, and outside has the doubts that the file itself does not show.
func (v conversion) end(w *histories.Writer, name string, warnings, outside []histories.Note) error {
	isDoubt := func(n histories.Note) bool { return histories.IsDoubt(n.Code) }
	if doubts := slices.Concat(xslices.Filter(warnings, isDoubt), outside); len(doubts) > 0 {
		why := strings.Join(histories.Texts(doubts), "; ")
		if err := w.CloseIncomplete(why); err != nil {
			return cli.ExitWith(cli.ExitFailed, fmt.Errorf("%s: %s\n%w", name, why, err))
		}
		return nil
	}
	mayBeCutOff := slices.ContainsFunc(warnings, func(n histories.Note) bool { return n.Code == histories.CodeCutOff })
	if mayBeCutOff && v.to == histories.JSONL {
		return cli.ExitOnError(cli.ExitFailed, w.Leave())
	}
	return cli.ExitOnError(cli.ExitFailed, w.Close())
}
