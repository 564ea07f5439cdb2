package main

import (
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A flushGate delays each fsync and fdatasync of a member; see seccomp_unotify(2). A slow flush of the volume isn't the same: the kernel
// queues those, and ext4 needs one or two for each call, so that the two systems would see different delays.
type flushGate struct{ delay atomic.Pointer[delayRange] }

type delayRange struct{ least, most time.Duration }

// install puts the gate in front of all processes that the calling thread starts from now on.
func (g *flushGate) install() {
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // Loads the number of the system call.
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_FSYNC, Jt: 2},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_FDATASYNC, Jt: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_USER_NOTIF},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	// Without the second flag, each signal would start the delay again.
	const flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV
	listener, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		panic(fmt.Sprint("needs seccomp's notifications, as in Linux 5.19 or newer: ", errno))
	}
	background(func() { g.serve(listener) })
}

func (g *flushGate) serve(listener uintptr) {
	for {
		var call struct {
			id uint64
			_  [72]byte
		}
		_, _, errno := unix.Syscall(unix.SYS_IOCTL, listener, unix.SECCOMP_IOCTL_NOTIF_RECV, uintptr(unsafe.Pointer(&call)))
		if errno == unix.EINTR || errno == unix.ENOENT {
			continue
		} else if errno != 0 {
			panic(errno)
		}
		if d := g.delay.Load(); d != nil {
			time.AfterFunc(d.least+rand.N(d.most-d.least+1), func() { resumeCall(listener, call.id) })
		} else {
			resumeCall(listener, call.id)
		}
	}
}

// resumeCall ignores errors, which mean that the member has exited.
func resumeCall(listener uintptr, id uint64) {
	answer := struct {
		id, _    uint64
		_, flags uint32
	}{id: id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}
	for errno := unix.EINTR; errno == unix.EINTR; {
		_, _, errno = unix.Syscall(unix.SYS_IOCTL, listener, unix.SECCOMP_IOCTL_NOTIF_SEND, uintptr(unsafe.Pointer(&answer)))
	}
}
