//go:build amd64 || arm64

package workers

import (
	"fmt"
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

// listAllowedSyscalls returns the system calls that the Go runtime and the JavaScript engine
// need, apart from those whose arguments buildFilter checks. None of them opens a file or a
// socket, starts a program, or reads another process.
func listAllowedSyscalls() []uint32 {
	return []uint32{
		// Allow the sandboxed worker to use descriptors that are already open: the pipes to its
		// parent process (the member), and the cgroup files that the Go runtime reads.
		unix.SYS_READ, unix.SYS_WRITE, unix.SYS_PREAD64, unix.SYS_CLOSE,
		unix.SYS_EPOLL_CREATE1, unix.SYS_EPOLL_CTL, unix.SYS_EPOLL_PWAIT, unix.SYS_EVENTFD2,
		// Allow the system calls for memory management.
		unix.SYS_MMAP, unix.SYS_MUNMAP, unix.SYS_MREMAP, unix.SYS_MPROTECT, unix.SYS_MADVISE, unix.SYS_BRK,
		// Allow the system calls for threads and signals. In a binary built with cgo, glibc also
		// needs rseq and set_robust_list.
		unix.SYS_FUTEX, unix.SYS_EXIT, unix.SYS_EXIT_GROUP, unix.SYS_GETPID, unix.SYS_GETTID,
		unix.SYS_SCHED_YIELD, unix.SYS_SCHED_GETAFFINITY, unix.SYS_SCHED_SETATTR,
		unix.SYS_RT_SIGACTION, unix.SYS_RT_SIGPROCMASK, unix.SYS_RT_SIGRETURN, unix.SYS_SIGALTSTACK, unix.SYS_RESTART_SYSCALL,
		unix.SYS_RSEQ, unix.SYS_SET_ROBUST_LIST,
		// Allow the system calls for clocks, sleeping and random numbers.
		unix.SYS_NANOSLEEP, unix.SYS_CLOCK_NANOSLEEP, unix.SYS_CLOCK_GETTIME, unix.SYS_GETTIMEOFDAY, unix.SYS_GETRUSAGE, unix.SYS_GETRANDOM,
	}
}

// confine installs a permanent seccomp filter on all threads of this process. A worker runs as
// the member's user, so without it a script that breaks out of the engine could read the cluster
// secret. If it returns an error, the process runs without a filter.
func confine() error {
	runtime.LockOSThread() // no_new_privs must be set on the thread that installs the filter
	defer runtime.UnlockOSThread()
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("set no_new_privs: %w", err)
	}
	filter := buildFilter(uint32(unix.Getpid()))                                                                                                        //nolint:gosec // a PID is positive
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}                                                                             //nolint:gosec // about 100 instructions
	thread, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_TSYNC, uintptr(unsafe.Pointer(&program))) //nolint:gosec // the system call takes a pointer
	switch {
	case errno != 0:
		return fmt.Errorf("install the seccomp filter: %w", errno)
	case thread != 0:
		return fmt.Errorf("install the seccomp filter: thread %d has another filter", thread)
	}
	return nil
}

// Offsets in the kernel's struct seccomp_data.
const (
	offsetNumber        = 0
	offsetArchitecture  = 4
	offsetFirstArgument = 16 // low 32 bits of the argument; both architectures are little-endian
)

// buildFilter returns the BPF program for the process pid. Other system calls fail with ENOSYS
// instead of killing the process: the Go runtime and glibc then do without optional ones.
func buildFilter(pid uint32) []unix.SockFilter {
	architecture := uint32(unix.AUDIT_ARCH_X86_64)
	if runtime.GOARCH == "arm64" {
		architecture = unix.AUDIT_ARCH_AARCH64
	}
	load := func(offset uint32) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: offset}
	}
	// jump returns a conditional BPF jump that skips ifTrue or ifFalse instructions.
	jump := func(test uint16, value uint32, ifTrue, ifFalse uint8) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_JMP | test | unix.BPF_K, K: value, Jt: ifTrue, Jf: ifFalse}
	}
	allow := unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW}
	deny := unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ERRNO | uint32(unix.ENOSYS)}

	filter := []unix.SockFilter{load(offsetArchitecture), jump(unix.BPF_JEQ, architecture, 1, 0), deny, load(offsetNumber)}
	for _, number := range listAllowedSyscalls() {
		filter = append(filter, jump(unix.BPF_JEQ, number, 0, 1), allow)
	}
	return append(filter,
		// Allow clone only for new threads, not for new processes.
		jump(unix.BPF_JEQ, unix.SYS_CLONE, 0, 4), load(offsetFirstArgument), jump(unix.BPF_JSET, unix.CLONE_THREAD, 0, 1), allow, deny,
		// Allow tgkill only for signals to the worker's own threads.
		jump(unix.BPF_JEQ, unix.SYS_TGKILL, 0, 3), load(offsetFirstArgument), jump(unix.BPF_JEQ, pid, 0, 1), allow,
		deny,
	)
}
