package helper

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"syscall"
)

// logCommandFor returns a command that prints what the server at a port logs from now on.
func logCommandFor(port int) ([]string, error) {
	table, err := readSocketTable()
	if err != nil {
		return nil, err
	}
	server := table.serverAt(port)
	if file := logFileOf(server.PID); file != "" {
		return []string{"tail", "-n", "0", "-F", file}, nil
	}
	if unit := table.withOwnUnit(server).Unit; unit != "" {
		return []string{"journalctl", "--follow", "--lines=0", "--quiet", "--output=cat", "--unit=" + unit}, nil
	}
	return nil, errors.New("its server writes to no log file, and is no unit of systemd")
}

var (
	// sideLog matches the names of logs that say nothing about a server's work.
	sideLog   = regexp.MustCompile(`(?i)gc\b|audit|access`)
	openFlags = regexp.MustCompile(`(?m)^flags:\s+(\d+)`)
)

// logFileOf returns the main log among the files that a process has open, or "".
func logFileOf(process int) string {
	var logs []string
	for _, descriptor := range numbersIn(fmt.Sprintf("/proc/%d/fd", process)) {
		file := regularFileAt(process, descriptor)
		// Kafka's data is in .log files too, but it does not open these for appending.
		if filepath.Ext(file) == ".log" && !sideLog.MatchString(filepath.Base(file)) && isAppending(process, descriptor) {
			logs = append(logs, file)
		}
	}
	if i := slices.IndexFunc(logs, func(file string) bool { return filepath.Base(file) == "server.log" }); i >= 0 {
		return logs[i]
	}
	if len(logs) > 0 {
		return logs[0]
	}
	return regularFileAt(process, syscall.Stdout)
}

// regularFileAt returns the path of a descriptor, or "" unless that is a regular file.
func regularFileAt(process, descriptor int) string {
	path, _ := os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", process, descriptor))
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return ""
	}
	return path
}

func isAppending(process, descriptor int) bool {
	info, _ := os.ReadFile(fmt.Sprintf("/proc/%d/fdinfo/%d", process, descriptor))
	match := openFlags.FindSubmatch(info)
	if match == nil {
		return false
	}
	flags, _ := strconv.ParseInt(string(match[1]), 8, 64)
	return flags&syscall.O_APPEND != 0
}

// copyOutput runs a command until a client closes its connection, or until this helper ends.
func copyOutput(command []string, client io.ReadWriter) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Stdout = client
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	// The kernel sends that signal when the thread ends that has started the command.
	go inOwnThread(func() { _ = cmd.Run() })
	_, _ = io.Copy(io.Discard, client)
}
