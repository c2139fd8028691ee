package nodefiles

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// copyFlag, as the first argument, makes any program that imports this package copy the folder in its second argument
// to that in its third. It reads the mask from its input.
const copyFlag = "--stalemate-copy-masked"

// watchdogScript waits for the end of its input, which comes with the end of this program. It is a shell script, so
// that it survives a user who kills every process named stalemate. The mask stays in its memory, and reaches no file.
// It removes the folder twice, since the nodes may still write for a moment.
const watchdogScript = `program=$1 nodes=$2 final=$3 temporary=$4 journal=$5
mask=$(cat)
printf '%s\n' "$mask" | "$program" ` + copyFlag + ` "$nodes" "$final"
rm -rf "$temporary" && rm -f "$journal"
sleep 1
rm -rf "$temporary"`

func (f *Folder) startWatchdog() (stop func(), err error) {
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	cmd := exec.Command("/bin/sh", "-c", watchdogScript, "sh", program, f.Path, f.Final, filepath.Dir(f.Path), f.journal.Name())
	cmd.SysProcAttr = background.DetachedProcAttr()
	f.journal.Share(cmd)
	input, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	stop = func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // which closes the input, and so ends cat
	}
	if _, err := io.WriteString(input, f.mask.Encode()); err != nil {
		stop()
		return nil, err
	}
	return stop, nil
}

// The copy is made here and not by a command, so that it also works in tests and in users' programs.
func init() {
	if len(os.Args) != 4 || os.Args[1] != copyFlag {
		return
	}
	if copyAfterDeath(os.Args[2], os.Args[3]) != nil {
		os.Exit(1)
	}
	os.Exit(0)
}

func copyAfterDeath(nodes, final string) error {
	mask, err := secrets.DecodeMask(os.Stdin)
	if err != nil {
		return err
	}
	return mask.CopyFolder(final, nodes)
}
