package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

// restartDelay is the time from a member's exit until the supervisor starts it again.
const restartDelay = 2 * time.Second

// A member is a server with its own site, volume and control group.
type member struct {
	*stubs  // Connected at the member's own site, so that no fault of a link affects them.
	id      atomic.Uint64
	disk    *volume // Nil if the data lies in memory.
	group   cgroup
	flushes flushGate
	process atomic.Pointer[process]

	isHalted atomic.Bool // An incident has stopped or frozen the process.
}

type process struct {
	*os.Process
	exited chan struct{}
}

// add prepares the next member, and returns its index.
func (c *cluster) add() int {
	i := len(c.m)
	name := fmt.Sprint("n", i)
	m, dir := &member{stubs: c.dial(i, i), group: c.Group.child(name)}, filepath.Join(c.Scratch, name)
	if c.volumeBytes > 0 {
		m.disk = newVolume(dir, c.volumeBytes)
	} else {
		sh(`mkdir "$1"; mount -t tmpfs -o size=16g worlds "$1"`, dir)
	}
	if c.memoryBytes > 0 {
		m.group.limitMemory(c.memoryBytes)
	}
	if c.gatesFlushes {
		c.sites[i].inside(m.flushes.install)
	}
	c.m = append(c.m, m)
	return i
}

// start starts the process of a member. Both systems get the same flags.
func (c *cluster) start(i int) {
	var all []string
	for j := range max(c.founders, i+1) {
		all = append(all, fmt.Sprintf("n%d=%s", j, c.peerURL(j)))
	}
	flags := []string{fmt.Sprint("--name=n", i), fmt.Sprint("--data-dir=", c.Scratch, "/n", i, "/data"),
		"--listen-client-urls=" + c.clientURL(i), "--advertise-client-urls=" + c.clientURL(i),
		"--listen-peer-urls=" + c.peerURL(i), "--initial-advertise-peer-urls=" + c.peerURL(i),
		"--initial-cluster=" + strings.Join(all, ",")}
	flags = append(flags, c.security.flags...)
	if hasObjects() && c.System.Name == "balsa" {
		flags = append(flags, "--balsa-peer-compression=auto")
	}
	if i >= c.founders {
		flags = append(flags, "--initial-cluster-state=existing")
	}
	log := must(os.OpenFile(fmt.Sprint(c.Logs, "/n", i, ".log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644))
	defer log.Close()
	m := c.m[i]
	words := slices.Concat(c.wrapper, []string{c.System.Program}, flags, c.flags)
	command := m.group.command(words[0], words[1:]...)
	command.Env = append(os.Environ(), c.configuration(i)...)
	command.Stdout, command.Stderr = log, log
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setpgid: true}
	acquire(func(atEnd func(func())) {
		c.sites[i].inside(func() { check(command.Start()) })
		timeline.Printf("n%d starts", i)
		p := &process{command.Process, make(chan struct{})}
		m.process.Store(p)
		atEnd(func() { m.stop(syscall.SIGKILL) })
		go func() {
			command.Wait()
			state := command.ProcessState
			timeline.Printf("n%d has exited (%v) after %.1f s of CPU time", i, state, (state.UserTime() + state.SystemTime()).Seconds())
			close(p.exited)
		}()
	})
}

// configure sets the environment variables for a member's next start. They are in a file, which an operator can edit.
func (c *cluster) configure(i int, variables ...string) {
	check(os.WriteFile(c.configurationFile(i), []byte(strings.Join(variables, "\n")+"\n"), 0o644))
}

func (c *cluster) configuration(i int) []string {
	data, err := os.ReadFile(c.configurationFile(i))
	if os.IsNotExist(err) {
		return nil
	}
	return strings.FieldsFunc(string(must(data, err)), func(r rune) bool { return r == '\n' })
}

func (c *cluster) configurationFile(i int) string { return fmt.Sprint(c.Logs, "/n", i, ".conf") }

func (m *member) hasExited() bool {
	select {
	case <-m.process.Load().exited:
		return true
	default:
		return false
	}
}

// stop sends a signal, and waits until the process has exited.
func (m *member) stop(signal syscall.Signal) {
	p := m.process.Load()
	p.Signal(signal)
	<-p.exited
}

// await waits until a member serves.
func (c *cluster) await(i int) {
	m := c.m[i]
	if !until(90, func() bool {
		if m.hasExited() {
			panic(fmt.Sprintf("n%d has exited during its start", i))
		}
		return m.serves()
	}) {
		panic(fmt.Sprintf("n%d doesn't serve", i))
	}
}

// serves reports whether a voter answers a linearizable read, or a learner knows the leader.
func (m *member) serves() bool {
	s := m.status()
	if s.GetLeader() == 0 {
		return false
	}
	m.id.Store(s.Header.MemberId)
	return s.IsLearner || m.gets() == nil
}

// supervise restarts a member whenever it exits, as systemd or a kubelet would.
func (c *cluster) supervise(i int) {
	for {
		<-c.m[i].process.Load().exited
		time.Sleep(restartDelay)
		c.start(i)
	}
}

// observe writes each change of a member's status to the timeline. It helps a diagnosis, and has no part in the verdict.
func (c *cluster) observe(i int) {
	for known := ""; ; time.Sleep(time.Second) {
		state := "doesn't answer"
		if s := c.m[i].status(); s != nil {
			leader := "none"
			for j, m := range c.m {
				if m.id.Load() == s.Leader {
					leader = fmt.Sprint("n", j)
				}
			}
			state = fmt.Sprintf("has term %d, leader %s, errors %q", s.RaftTerm, leader, s.Errors)
		}
		if state != known {
			timeline.Printf("n%d %s", i, state)
			known = state
		}
	}
}
