package checkcmd

import (
	"cmp"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/histories"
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
sets, and only strings as keys. EDN writes the steps of transactions as Elle does.`,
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
			file, err := historyFile(c, args[0], o)
			if err != nil {
				return err
			}
			o.Keyed = &read.keyed // other tools expect the pairs
			return convertFile(c, file, o, out, target)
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

func convertFile(c *cobra.Command, path string, o convert.Options, out string, to histories.Format) error {
	in, err := cli.OpenInput(c, path)
	if err != nil {
		return err
	}
	defer in.Close()
	if out == "" {
		return convertTo(c, in, o, inert.Raw(c.OutOrStdout()), to)
	}
	code := cli.ExitUsage // for a file that cannot even be created
	var conversionErr error
	err = cli.WriteOutputFile(c, out, func(w io.Writer) error {
		code = cli.ExitFailed
		conversionErr = convertTo(c, in, o, w, to)
		return conversionErr
	})
	return cmp.Or(conversionErr, cli.ExitOnError(code, err))
}

func convertTo(c *cobra.Command, in *cli.Input, o convert.Options, out io.Writer, to histories.Format) error {
	w, err := histories.NewWriter(out, to)
	if err != nil {
		return cli.ExitWith(cli.ExitUsage, err)
	}
	source := in.AsSource(func(name string) (*cli.Input, error) { return cli.OpenInput(c, name) })
	notes, warnings, err := formats.Events(o, source, formats.Checking(c.Context(), checker.Options{}), func(e *histories.Event) error {
		return cli.ExitOnError(cli.ExitFailed, w.Write(e))
	})
	if err != nil {
		return err
	}
	if err := w.Close(); err != nil {
		return cli.ExitWith(cli.ExitFailed, err)
	}
	for _, note := range notes {
		_ = cli.PrintMessage(c.ErrOrStderr(), in.Name+": "+note)
	}
	for _, warning := range warnings {
		_ = cli.PrintMessage(c.ErrOrStderr(), in.Name+": warning: "+warning)
	}
	return nil
}
