// Command evict removes the files under a directory from the page cache, even where a process has mapped them: evict PID DIRECTORY.
// It needs root and Linux 5.10.
package main

import (
	"fmt"
	"io/fs"
	"log"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// One call covers less than 2 GiB.
const stepBytes = 1 << 30

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: evict PID DIRECTORY")
	}
	pid, directory := must(strconv.Atoi(os.Args[1])), os.Args[2]
	process := must(unix.PidfdOpen(pid, 0))
	for line := range strings.Lines(string(must(os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid))))) {
		if !strings.Contains(line, " "+directory+"/") {
			continue
		}
		var start, end uintptr
		must(fmt.Sscanf(line, "%x-%x", &start, &end))
		for ; start < end; start += stepBytes {
			span := [2]uintptr{start, min(stepBytes, end-start)}
			_, _, errno := unix.Syscall6(unix.SYS_PROCESS_MADVISE, uintptr(process), uintptr(unsafe.Pointer(&span)), 1, unix.MADV_PAGEOUT, 0, 0)
			if errno != 0 {
				log.Fatalf("process_madvise: %v", errno)
			}
		}
	}
	must(0, filepath.WalkDir(directory, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		file := must(os.Open(path))
		defer file.Close()
		return unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED)
	}))
}
