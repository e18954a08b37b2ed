// Command slowdisk runs a program under the same process ID and delays each of its syncs: slowdisk DELAY PROGRAM [ARG...].
// If DELAY is an absolute path instead of a duration, syncs hang for as long as that file exists.
// It needs Linux 5.19. Other system calls run at full speed, unlike under strace, which stops at every call of a thread
// that has not synced yet, even with --seccomp-bpf.
package main

import (
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The supervisor's descriptor for the filter's notifications.
const listenerFd = 3

// The kernel's struct seccomp_notif and struct seccomp_notif_resp.
type notification struct {
	id uint64
	_  [72]byte
}

type response struct {
	id    uint64
	_     [12]byte
	flags uint32
}

// The filter, and the signal that ends the supervisor, belong to the thread that calls exec.
func init() { runtime.LockOSThread() }

func check(err error) {
	if err != nil {
		log.Fatal("slowdisk: ", err)
	}
}

func installFilter() *os.File {
	const ifEqual, verdict = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, unix.BPF_RET | unix.BPF_K
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS},
		{Code: ifEqual, K: unix.SYS_FSYNC, Jt: 3},
		{Code: ifEqual, K: unix.SYS_FDATASYNC, Jt: 2},
		{Code: ifEqual, K: unix.SYS_MSYNC, Jt: 1},
		{Code: verdict, K: unix.SECCOMP_RET_ALLOW},
		{Code: verdict, K: unix.SECCOMP_RET_USER_NOTIF},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	check(unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0))
	const flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV
	fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		check(errno)
	}
	return os.NewFile(fd, "listener")
}

// delaySyncs holds one sync at a time. A call fails only if it was interrupted or its thread has exited.
func delaySyncs(hold func()) {
	for {
		var sync notification
		_, _, errno := unix.Syscall(unix.SYS_IOCTL, listenerFd, unix.SECCOMP_IOCTL_NOTIF_RECV, uintptr(unsafe.Pointer(&sync)))
		if errno != 0 {
			continue
		}
		hold()
		resume := response{id: sync.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}
		unix.Syscall(unix.SYS_IOCTL, listenerFd, unix.SECCOMP_IOCTL_NOTIF_SEND, uintptr(unsafe.Pointer(&resume)))
	}
}

func parseDelay(text string) (hold func()) {
	if filepath.IsAbs(text) {
		return func() {
			for unix.Access(text, unix.F_OK) == nil {
				time.Sleep(10 * time.Millisecond)
			}
		}
	}
	delay, err := time.ParseDuration(text)
	check(err)
	pause := unix.NsecToTimespec(delay.Nanoseconds())
	return func() { unix.Nanosleep(&pause, nil) }
}

func main() {
	if len(os.Args) < 2 {
		log.Fatal("usage: slowdisk DELAY PROGRAM [ARG...]")
	}
	hold := parseDelay(os.Args[1])
	if len(os.Args) == 2 {
		// The supervisor. The WAL, the store, a new segment and a snapshot may sync at the same time.
		for range 3 {
			go delaySyncs(hold)
		}
		delaySyncs(hold)
	}
	supervisor := exec.Command("/proc/self/exe", os.Args[1])
	supervisor.ExtraFiles = []*os.File{installFilter()}
	supervisor.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	check(supervisor.Start())
	check(unix.Exec(os.Args[2], os.Args[2:], os.Environ()))
}
