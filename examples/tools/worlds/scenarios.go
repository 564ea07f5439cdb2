package main

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
)

// A scenario is a fixed measurement. It runs with one system after the other, and reports rows of a table.
type scenario struct {
	name, about string
	play        func(*cluster)
	target      *target
}

// A target bounds Balsa's number in a row by a multiple of etcd's.
type target struct {
	row      string
	ratioMax float64
	kind     targetKind
}

type targetKind int

const (
	amount targetKind = iota // Bytes or events. A miss fails the command.
	speed                    // A time, which depends on the machine. A miss is only reported.
)

var scenarios = []scenario{
	{"round-trips", "the round trips of each call, with members in three regions", roundTrips, nil},
	{"far-upload", "writes from another region", farUpload, &target{farUploadRow, 1, speed}},
	{"far-download", "lists, a watch and a snapshot from another region", farDownload, &target{farDownloadRow, 1, speed}},
	{"greedy-clients", "a member of 128 MiB must survive far uploads and stalled downloads; use --only balsa", greedyClients, nil},
	{"thin-link", "small calls while large values fill the links", thinLink, &target{thinLinkRow, 1, speed}},
	{"join", "a learner catches up in another region", join, &target{joinRow, 1.05, speed}},
	{"catch-up", "a far follower returns, while writes take half of its link", catchUp, &target{catchUpRow, 1.05, speed}},
	{"peer-bytes", "the bytes between members for each put", peerBytes, &target{peerBytesRow, 1.05, amount}},
	{"thin-puts", "the rate of puts on links of 20 Mbit/s", thinPuts, &target{thinPutsRow, 1.05, speed}},
	{"far-member", "a far member wins an election: after 30 s, puts should take a tenth of etcd's time", farMember, &target{farMemberRow, 0.1, speed}},
	{"far-successor", "a leader that stops must not choose the far member", farSuccessor, &target{farSuccessorRow, 0, amount}},
	{"equal-members", "changing load on equal members must not move the leader", equalMembers, &target{equalMembersRow, 0, amount}},
	{"three-sites", "three zones, then three regions: each row has the result, the physical limit and the failed calls", threeSites, nil},
	{"one-way", "links that fail in one direction", oneWay, nil},
	{"cost", "bytes, packets and I/Os for each call", cost, nil},
	{"busy-disk", "small puts beside updates, a snapshot and a compaction", busyDisk, nil},
	{"cold-list", "the start and the first list after a reboot", coldList, &target{coldListRow, 0.5, speed}},
	{"cold-writes", "updates of old keys after a reboot", coldWrites, nil},
	{"beyond-memory", "the same with data of four times the memory limit: unrelated events should take less than 100 ms", beyondMemory, nil},
	{"many-keys", "what grows with the number of small keys", manyKeys, nil},
	{"slow-leader", "the leader's volume gets slower in steps", slowLeader, nil},
	{"hand-over", "300 ms per flush at the leader: after 15 s, puts should take a tenth of etcd's time", handOver, &target{handOverRow, 0.1, speed}},
	{"shell", "your own commands, with ETCDCTL_ENDPOINTS and VOLUMES set", shell, nil},
}

type row struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// The settings of the sandbox, and the results of its scenario.
var (
	settings     map[string]string
	usedSettings sync.Map
	reporting    sync.Mutex
	rows         []row
)

func playScenario(j job, o options) {
	o.scenario.play(newCluster(j))
	for name := range settings {
		if _, isUsed := usedSettings.Load(name); !isUsed {
			panic(fmt.Sprintf("--%s has no effect on this scenario; leave it out", name))
		}
	}
}

// textSetting returns the value of an option, or the scenario's usual one.
func textSetting(name, usual string) string {
	if text, isGiven := settings[name]; isGiven {
		usedSettings.Store(name, true)
		return text
	}
	return usual
}

func setting(name string, usual float64) float64 {
	if text := textSetting(name, ""); text != "" {
		return must(strconv.ParseFloat(text, 64))
	}
	return usual
}

// report adds a row to the scenario's table.
func report(name, format string, values ...any) {
	reporting.Lock()
	defer reporting.Unlock()
	r := row{name, fmt.Sprintf(format, values...)}
	if !slices.Contains(rows, r) {
		rows = append(rows, r)
		timeline.Printf("%s: %s", r.Name, r.Value)
	}
}

func reportedRows() []row {
	reporting.Lock()
	defer reporting.Unlock()
	return slices.Clone(rows)
}

const inMemory, onVolumes = 0, usualVolumeBytes

// up starts a scenario's cluster and warms it up. Member 0 leads.
func (c *cluster) up(size float64, volumeBytes int64) {
	c.volumeBytes, c.flags = volumeBytes, append(c.flags, strings.Fields(textSetting("flags", ""))...)
	c.bootstrap(int(setting("members", size)))
	loop(8, func() error {
		m := c.m[rand.IntN(len(c.m))]
		m.gets()
		return m.put("k", 256)
	}).end(setting("warm", 2*float64(len(c.m))))
	c.lead(0)
}

// shell runs a command at the clients' site.
func shell(c *cluster) {
	c.up(3, onVolumes)
	c.spread(pathOf(2, 1000))
	c.throttle(modelOf("gp3"))
	p := exec.Command("bash", "-c", textSetting("run", "bash"))
	p.Env = append(os.Environ(), "ETCDCTL_ENDPOINTS="+strings.Join(c.endpoints(), ","), "VOLUMES="+c.Scratch)
	p.Env = append(p.Env, c.security.environment...)
	// The sandbox's own input and output carry messages, so launch passes the user's input as file 3.
	p.Stdin, p.Stdout, p.Stderr = os.NewFile(3, "input"), os.Stderr, os.Stderr
	p.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	c.sites[clientSite].inside(func() { check(p.Run()) })
}
