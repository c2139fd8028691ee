//go:build linux && (amd64 || arm64)

package disk

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// Writers share files and pages. A file is an array of slots, each of which belongs to one writer,
// who stores ever larger numbers in it. A slot must never go back behind its last synced number.
const writers, sharedFiles, slots, slotSize = 4, 3, 1500, 8

// writeAtRandom reports each write on standard output, and again when it is synced.
func writeAtRandom(cut, writer int) {
	rng := rand.New(rand.NewPCG(uint64(cut), uint64(writer)))
	unsynced := map[int][]string{}
	for value := uint64(cut+1) << 32; ; value++ {
		file, slot := rng.IntN(sharedFiles), rng.IntN(slots/writers)*writers+writer
		data, at := binary.LittleEndian.AppendUint64(nil, value), int64(slot*slotSize)
		how, flags := rng.IntN(120), unix.O_RDWR|unix.O_CREAT
		if how < 2 {
			flags |= []int{unix.O_SYNC, unix.O_DSYNC}[how]
		}
		fd := must(unix.Open(strconv.Itoa(file), flags, 0o644))
		must(unix.Seek(fd, at, 0))
		switch {
		case how == 2:
			must(unix.Pwritev2(fd, [][]byte{data}, -1, unix.RWF_DSYNC))
		case how%4 == 0:
			must(unix.Write(fd, data))
		case how%4 == 1:
			must(unix.Pwrite(fd, data, at))
		case how%4 == 2:
			must(unix.Writev(fd, [][]byte{nil, data}))
		default:
			must(unix.Pwritev(fd, [][]byte{data}, at))
		}
		write := fmt.Sprint(file, slot, value)
		fmt.Println(how <= 2, write)
		unsynced[file] = append(unsynced[file], write)
		if how := rng.IntN(20); how < 5 {
			syncs[how](fd, strconv.Itoa(file), writer)
			for _, write := range unsynced[file] {
				fmt.Println(true, write)
			}
			delete(unsynced, file)
		}
		unix.Close(fd)
	}
}

var syncs = []func(fd int, name string, writer int){
	func(fd int, _ string, _ int) { check(unix.Fsync(fd)) },
	func(fd int, _ string, _ int) { check(unix.Fdatasync(fd)) },
	func(fd int, _ string, _ int) {
		m := must(unix.Mmap(fd, 0, slots*slotSize, unix.PROT_WRITE, unix.MAP_SHARED))
		check(unix.Msync(m, unix.MS_SYNC))
	},
	func(_ int, name string, _ int) { check(must(os.Open(name)).Sync()) },
	func(_ int, name string, writer int) { // through a name outside of the disk
		link := fmt.Sprint("../link", writer)
		os.Remove(link)
		check(os.Link(name, link))
		check(must(os.Open(link)).Sync())
	},
}

func TestRandomCutsKeepWhatWasSynced(t *testing.T) {
	cuts := scale.Count(t, 1000)
	if _, err := os.Stat("/dev/shm"); err == nil {
		t.Setenv("TMPDIR", "/dev/shm") // real syncs would only take time
	}
	b := newBench(t)
	rng := rand.New(rand.NewPCG(1, 2))
	var durable [sharedFiles][slots]uint64
	var synced, dropping int
	for cut := range cuts {
		if file := rng.IntN(2 * sharedFiles); file < sharedFiles { // so that files keep growing
			os.Remove(filepath.Join(b.dir, strconv.Itoa(file)))
			clear(durable[file][:])
		}
		written := durable
		cmd, out := b.start("random", strconv.Itoa(cut))
		heal, left := func() {}, 1+rng.IntN(60)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			var isSynced bool
			var file, slot, value uint64
			must(fmt.Sscan(lines.Text(), &isSynced, &file, &slot, &value))
			written[file][slot] = max(written[file][slot], value)
			if isSynced {
				durable[file][slot] = max(durable[file][slot], value)
				synced++
			}
			if left--; left == 0 {
				_, heal = b.Break(systems.DiskFault{Off: cut%2 == 0})
				check(cmd.Process.Kill())
			}
		}
		err := cmd.Wait()
		if left > 0 {
			t.Fatalf("cut %d: the writers ended: %v", cut, err)
		}
		must(b.LosePower(t.Context(), systems.PowerCut{}))
		heal()
		dropped := false
		for file := range durable {
			data := slices.Concat([]byte(b.read(strconv.Itoa(file))), make([]byte, slots*slotSize))
			for slot, want := range durable[file] {
				got := binary.LittleEndian.Uint64(data[slot*slotSize:])
				if got < want {
					t.Fatalf("cut %d: slot %d of file %d has %x, but %x was durable", cut, slot, file, got, want)
				}
				dropped = dropped || got < written[file][slot]
				durable[file][slot] = got
			}
		}
		if dropped {
			dropping++
		}
	}
	t.Logf("%d cuts kept %d synced writes; %d dropped others", cuts, synced, dropping)
	if synced < cuts || dropping < cuts/20 {
		t.Error("too few to show anything")
	}
}
