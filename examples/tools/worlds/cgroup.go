package main

import (
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

const cgroupRoot = "/sys/fs/cgroup"

// A cgroup is a control group, given by the directories of its two controllers. With cgroup v2, they are the same.
type cgroup struct{ CPU, Memory string }

// newSandboxGroup creates the group of one sandbox. All have the same CPU weight, so a busy system can't starve the other one.
func newSandboxGroup(name string) cgroup {
	g := parentGroup().child(name)
	// Turn this process's niceness into the group's weight, because the scheduler ignores niceness between groups. The system
	// call returns 20 - niceness.
	g.weigh(math.Pow(1.25, float64(must(syscall.Getpriority(syscall.PRIO_PROCESS, 0))-20)))
	return g
}

// parentGroup returns this process's group with cgroup v1. With v2 it returns the root, as no other group may have both processes
// and limited children.
func parentGroup() (g cgroup) {
	if _, err := os.Stat(cgroupRoot + "/cgroup.controllers"); err == nil {
		return cgroup{cgroupRoot, cgroupRoot}
	}
	for line := range strings.Lines(string(must(os.ReadFile("/proc/self/cgroup")))) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		for controller, dir := range map[string]*string{"cpu": &g.CPU, "memory": &g.Memory} {
			if slices.Contains(strings.Split(fields[1], ","), controller) {
				*dir = filepath.Join(cgroupRoot, controller, fields[2])
			}
		}
	}
	if g.CPU == "" || g.Memory == "" {
		panic("needs the cgroup controllers cpu and memory in " + cgroupRoot)
	}
	return g
}

func (g cgroup) isV2() bool { return g.CPU == g.Memory }

func (g cgroup) child(name string) cgroup {
	if g.isV2() {
		control(g.CPU, "cgroup.subtree_control", "+cpu +memory")
	}
	child := cgroup{filepath.Join(g.CPU, name), filepath.Join(g.Memory, name)}
	check(os.MkdirAll(child.CPU, 0o755))
	check(os.MkdirAll(child.Memory, 0o755))
	return child
}

// command returns a command that enters the group before its program starts, so that the program sees its limits.
func (g cgroup) command(program string, arguments ...string) *exec.Cmd {
	const script = `echo $$ >"$1/cgroup.procs"; echo $$ >"$2/cgroup.procs"; shift 2; exec "$@"`
	return exec.Command("sh", append([]string{"-ec", script, "sh", g.CPU, g.Memory, program}, arguments...)...)
}

// weigh sets the CPU weight to a multiple of the default.
func (g cgroup) weigh(factor float64) {
	if g.isV2() {
		control(g.CPU, "cpu.weight", int(100*factor))
	} else {
		control(g.CPU, "cpu.shares", int(1024*factor))
	}
}

// limitCPU works like a pod's CPU limit, with the default period of 100 ms. Zero removes the limit.
func (g cgroup) limitCPU(millicores int) {
	file, quota := "cpu.cfs_quota_us", "-1"
	if g.isV2() {
		file, quota = "cpu.max", "max"
	}
	if millicores > 0 {
		quota = fmt.Sprint(100 * millicores)
	}
	control(g.CPU, file, quota)
}

func (g cgroup) limitMemory(bytes int64) {
	if g.isV2() {
		control(g.Memory, "memory.max", bytes)
	} else {
		control(g.Memory, "memory.limit_in_bytes", bytes)
	}
}

// remove deletes the group and its children, as soon as their processes have exited.
func (g cgroup) remove() {
	for _, dir := range []string{g.CPU, g.Memory} {
		until(5, func() bool { return os.RemoveAll(dir) == nil })
	}
}

func control(dir, file string, value any) {
	if err := os.WriteFile(filepath.Join(dir, file), fmt.Append(nil, value), 0o644); err != nil {
		panic(fmt.Sprint("needs writable cgroup controllers cpu and memory: ", err))
	}
}
