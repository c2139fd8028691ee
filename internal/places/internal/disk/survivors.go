//go:build linux && (amd64 || arm64)

package disk

import (
	"fmt"
	"os"
	"strconv"
	"strings"
)

// describeSurvivors names the processes that may keep a disk in use. These are processes that have one more
// seccomp filter than this one, and either have one of the disk's folders open or have left our session
// and become our children.
func describeSurvivors(disk *Config) string {
	own := statusOf("self")
	control, _ := os.Stat(disk.Control)
	processes, _ := os.ReadDir("/proc")
	var found []string
	for _, p := range processes {
		if _, err := strconv.Atoi(p.Name()); err != nil {
			continue
		}
		status := statusOf(p.Name())
		if status == nil || status["Seccomp_filters"] == own["Seccomp_filters"] {
			continue
		}
		ours := status["PPid"] == own["Pid"] && status["NSsid"] != own["NSsid"]
		links := []string{"cwd"}
		descriptors, _ := os.ReadDir("/proc/" + p.Name() + "/fd")
		for _, fd := range descriptors {
			links = append(links, "fd/"+fd.Name())
		}
		for _, link := range links {
			link = "/proc/" + p.Name() + "/" + link
			path, _ := os.Readlink(link)
			ours = ours || disk.containsPath(path) || (path != "" && path == disk.Log)
			if link == "/proc/"+p.Name()+"/fd/3" && control != nil {
				file, err := os.Stat(link)
				ours = ours || (err == nil && os.SameFile(file, control))
			}
		}
		if ours {
			found = append(found, fmt.Sprintf("%s (process %s)", status["Name"], p.Name()))
		}
	}
	if len(found) == 0 {
		return "one that cannot be seen in /proc, or has ended and was not reaped"
	}
	return strings.Join(found, ", ")
}

// statusOf returns the fields of a process's status, or nil if it has ended.
func statusOf(process string) map[string]string {
	text, err := os.ReadFile("/proc/" + process + "/status")
	if err != nil {
		return nil
	}
	fields := map[string]string{}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(line, ":")
		fields[name] = strings.TrimSpace(value)
	}
	return fields
}
