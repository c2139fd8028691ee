package sockets

import (
	"bytes"
	"encoding/binary"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// process is what does not have to be read again while a process lives.
type process struct {
	// folder is the inode of its folder in /proc, which a later process with its id does not share.
	folder uint64
	// lineage is its id and its group's, followed by the ids of its ancestors when it was first seen.
	lineage []int
}

// processes has the processes of this machine, by their ids.
type processes map[int]process

// refreshed returns the processes that exist now. It reads only the new processes.
func (old processes) refreshed() (processes, error) {
	dir, err := unix.Open("/proc", unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, os.NewSyscallError("open /proc", err)
	}
	defer unix.Close(dir)
	all := make(processes, len(old))
	eachNumber(dir, func(name string, folder uint64) {
		pid, _ := strconv.Atoi(name)
		all[pid] = old[pid]
		if old[pid].folder != folder {
			all[pid] = process{folder: folder}
		}
	})
	for pid := range all {
		all.lineageOf(pid)
	}
	return all, nil
}

// lineageOf returns the lineage of a process, and reads it if it is not known.
func (all processes) lineageOf(pid int) []int {
	p, ok := all[pid]
	if !ok || p.lineage != nil {
		return p.lineage
	}
	// pid (name) state parent group …, where a name may contain anything
	text, _ := os.ReadFile(procPath(pid, "stat"))
	fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
	if len(fields) < 3 {
		return nil // it has just ended
	}
	parent, _ := strconv.Atoi(fields[1])
	group, _ := strconv.Atoi(fields[2])
	p.lineage = []int{pid, group}
	all[pid] = p // ends the recursion if ids were reused meanwhile
	p.lineage = append(p.lineage, all.lineageOf(parent)...)
	all[pid] = p
	return p.lineage
}

func (all processes) nodeOf(pid int, nodes Nodes) string {
	for _, id := range all[pid].lineage {
		if name, ok := nodes[id]; ok {
			return name
		}
	}
	return ""
}

// Ours returns the inodes of the sockets that this program has.
func Ours() map[uint32]bool {
	ours := map[uint32]bool{}
	eachSocket(os.Getpid(), func(inode uint32) { ours[inode] = true })
	return ours
}

// eachSocket calls do with the inode of each socket that a process has, if it may be inspected.
func eachSocket(pid int, do func(inode uint32)) {
	dir, err := unix.Open(procPath(pid, "fd"), unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return
	}
	defer unix.Close(dir)
	var link [32]byte
	eachNumber(dir, func(name string, _ uint64) {
		n, err := unix.Readlinkat(dir, name, link[:])
		if err != nil {
			return
		}
		if rest, ok := bytes.CutPrefix(link[:n], []byte("socket:[")); ok {
			if inode, err := strconv.ParseUint(strings.TrimSuffix(string(rest), "]"), 10, 32); err == nil {
				do(uint32(inode))
			}
		}
	})
}

// eachNumber calls do for each entry of a folder in /proc whose name is a number.
func eachNumber(dir int, do func(name string, inode uint64)) {
	var buffer [8192]byte
	for {
		n, err := unix.Getdents(dir, buffer[:])
		if err == unix.EINTR {
			continue
		}
		if err != nil || n == 0 {
			return
		}
		// The kernel's struct linux_dirent64: inode, offset, length, type, name.
		for b := buffer[:n]; len(b) > 0; b = b[binary.NativeEndian.Uint16(b[16:]):] {
			if name := b[19:]; '0' <= name[0] && name[0] <= '9' {
				do(unix.ByteSliceToString(name), binary.NativeEndian.Uint64(b))
			}
		}
	}
}

func procPath(pid int, name string) string { return "/proc/" + strconv.Itoa(pid) + "/" + name }
