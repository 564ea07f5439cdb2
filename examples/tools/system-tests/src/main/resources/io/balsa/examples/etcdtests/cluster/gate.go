package integration

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"

	"go.etcd.io/etcd/client/pkg/v3/testutil"
)

// linkTable contains the processes of all members, and the pairs of members that can't reach each other.
type linkTable struct {
	mu        sync.Mutex
	processes map[int]*Member
	cut       map[[2]*Member]bool
}

func newLinkTable() *linkTable {
	return &linkTable{processes: map[int]*Member{}, cut: map[[2]*Member]bool{}}
}

func (l *linkTable) addProcess(id int, m *Member) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.processes[id] = m
}

func (l *linkTable) isCut(one, other *Member) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.cut[[2]*Member{one, other}]
}

func (l *linkTable) set(one, other *Member, cut bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cut[[2]*Member{one, other}] = cut
	l.cut[[2]*Member{other, one}] = cut
}

// InjectPartition discards all data between the member and the others. Their connections remain open. If the others are a
// majority, waits until they have a leader. Tests expect this within a second, because members in the process of a test
// have a shorter election timeout.
func (m *Member) InjectPartition(t testutil.TB, others ...*Member) {
	t.Helper()
	if _, err := os.Stat("/proc/self/net/tcp"); err != nil {
		t.Skip("only Linux shows which member has opened a connection")
	}
	m.setPartition(others, true)
	if len(others) > len(m.cluster.Members)/2 {
		m.cluster.WaitMembersForLeader(t, others)
	}
}

// RecoverPartition resets the connections between the member and the others, so that they connect again.
func (m *Member) RecoverPartition(_ testutil.TB, others ...*Member) {
	m.setPartition(others, false)
}

func (m *Member) setPartition(others []*Member, cut bool) {
	for _, other := range others {
		m.cluster.links.set(m, other, cut)
		for _, g := range append(append([]*gate(nil), m.gates...), other.gates...) {
			g.update()
		}
	}
}

// gate forwards connections from other members to a port of a member, unless the two are separated.
type gate struct {
	member   *Member
	target   string
	listener net.Listener
	running  sync.WaitGroup

	mu     sync.Mutex
	links  map[*link]bool
	closed bool
}

// link is a connection through a gate.
type link struct {
	from    *Member
	in, out net.Conn
	cut     atomic.Bool
}

func openGate(m *Member, port, target string) (*gate, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:"+port)
	if err != nil {
		return nil, err
	}
	g := &gate{member: m, target: target, listener: listener, links: map[*link]bool{}}
	g.running.Add(1)
	go g.accept()
	return g, nil
}

func (g *gate) port() string {
	_, port, _ := net.SplitHostPort(g.listener.Addr().String())
	return port
}

func (g *gate) accept() {
	defer g.running.Done()
	for {
		in, err := g.listener.Accept()
		if err != nil {
			return
		}
		out, err := portDialer(g.target).Dial()
		if err != nil {
			in.Close()
			continue
		}
		l := &link{from: g.member.cluster.links.sender(in), in: in, out: out}
		if !g.add(l) {
			return
		}
		l.cut.Store(g.member.cluster.links.isCut(l.from, g.member))
		go g.forward(l, l.in, l.out)
		go g.forward(l, l.out, l.in)
	}
}

// add registers a link, or closes it if the gate was closed in the meantime.
func (g *gate) add(l *link) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		l.in.Close()
		l.out.Close()
		return false
	}
	g.links[l] = true
	g.running.Add(2)
	return true
}

func (g *gate) forward(l *link, from, to net.Conn) {
	defer g.running.Done()
	buffer := make([]byte, 32<<10)
	for {
		n, err := from.Read(buffer)
		if l.cut.Load() {
			if err != nil {
				return // The receiver doesn't notice the end of the connection.
			}
			continue
		}
		if n > 0 {
			_, writeErr := to.Write(buffer[:n])
			if err == nil {
				err = writeErr
			}
		}
		if err != nil {
			g.remove(l)
			return
		}
	}
}

func (g *gate) remove(l *link) {
	l.in.Close()
	l.out.Close()
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.links, l)
}

// update applies a change of the partitions. Links that were cut have lost data, so they are closed.
func (g *gate) update() {
	for _, l := range g.all() {
		cut := g.member.cluster.links.isCut(l.from, g.member)
		if l.cut.Swap(cut) && !cut {
			g.remove(l)
		}
	}
}

func (g *gate) all() []*link {
	g.mu.Lock()
	defer g.mu.Unlock()
	var links []*link
	for l := range g.links {
		links = append(links, l)
	}
	return links
}

func (g *gate) close() {
	g.mu.Lock()
	g.closed = true
	g.mu.Unlock()
	g.listener.Close()
	for _, l := range g.all() {
		g.remove(l)
	}
	g.running.Wait()
}

// sender returns the member whose process has opened a connection, or nil.
func (l *linkTable) sender(connection net.Conn) *Member {
	l.mu.Lock()
	defer l.mu.Unlock()
	socket := socketOf(connection)
	for id, m := range l.processes {
		files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", id))
		for _, file := range files {
			if target, _ := os.Readlink(file); target == socket {
				return m
			}
		}
	}
	return nil
}

// socketOf returns the name of the other end of a local connection, as in /proc/PID/fd.
func socketOf(connection net.Conn) string {
	local := connection.LocalAddr().(*net.TCPAddr).Port
	remote := connection.RemoteAddr().(*net.TCPAddr).Port
	for _, table := range []string{"/proc/self/net/tcp", "/proc/self/net/tcp6"} {
		text, _ := os.ReadFile(table)
		for _, line := range strings.Split(string(text), "\n") {
			// The columns are: number, local address, remote address, state, and others up to the inode.
			columns := strings.Fields(line)
			if len(columns) > 9 &&
				strings.HasSuffix(columns[1], fmt.Sprintf(":%04X", remote)) &&
				strings.HasSuffix(columns[2], fmt.Sprintf(":%04X", local)) {
				return "socket:[" + columns[9] + "]"
			}
		}
	}
	return "unknown"
}
