package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// An incident is a fault whose cause the health report must name.
type incident struct {
	name, text string
	setup      *setup
	plant      func(s *stage) (heal func()) // Returns when the fault is in effect.
	right      func(asked int) []diagnosis
	isMild     bool // See variant.
	isMendable bool // An operator can end the fault with the tools of --hold.
}

// Consecutive incidents with the same setup share a cluster. The report remembers a crash, so crashes come last.
var incidents = []incident{
	borrowed("slow-flushes", plain, slowFlushes(500, 1500), aFollower),
	borrowed("slow-volume", plain, slowVolume(20), aFollower),
	borrowed("little-space", plain, littleSpace(100), aFollower).mendable(),
	borrowed("slow-links", plain, slowLinks(600, 0), aFollower),
	borrowed("lossy-links", plain, slowLinks(50, 10), aFollower),
	borrowed("cut-link", plain, cutFromOnePeer, theSecondFollower),
	borrowed("isolated", plain, cutFromPeers, aFollower),
	staged("closed-peer-port", plain, "a firewall before the peer port of MEMBERS", closePeerPort, aFollower, atMembers("peer-port-closed")),
	staged("frozen", plain, "SIGSTOP for MEMBERS", freeze, aFollower, atMembers("member-hung")),
	staged("flood", plain, "a client that lists and writes as fast as it can", flood, allVoters,
		anywhere("client-flood", siteAddress(floodSite))),
	borrowed("full-volume", plain, fullVolume, aFollower),
	borrowed("stalled-leader", plain, slowFlushes(2000, 6000), theLeader),
	staged("stopped", plain, "SIGTERM for MEMBERS", shutDown, aFollower, atMembers("member-down")),
	borrowed("starved", plain, starve(50), aFollower),
	staged("lost-majority", plain, "SIGKILL for MEMBERS", kill, bothFollowers, lostMajority),

	staged("expired-certificates", equipped, "expired peer certificates at MEMBERS", expire, allVoters, atMembers("certificate-expired")),
	staged("failing-backup", equipped, "a read-only archive", protectArchive, allVoters, anywhere("backup-failing", "")),
	staged("exceeded-quota", equipped, "an import beyond the quota", exceedQuota, allVoters, anywhere("quota-exceeded", "")),
	borrowed("crowd", equipped, repeated(crowd(700)), allVoters),
	staged("differing-settings", equipped, "another request limit at MEMBERS", misconfigure, aFollower, atMembers("settings-differ")),
	staged("clock-skew", equipped, "a clock that is 90 s ahead at MEMBERS", skewClock, theSecondFollower, atMembers("clock-skew")),
	staged("power-failure", equipped, "a power failure, after which MEMBERS stay off", cutPower, bothFollowers, lostMajority),

	staged("lost-majority-auth", guarded, "SIGTERM for MEMBERS, with authentication", shutDown, bothFollowers, lostMajority),
	staged("power-failure-auth", guarded, "the power failure, with authentication", cutPower, bothFollowers, lostMajority),

	borrowed("crash", supervised(world{}), crashes, theLeader),
}

// staged returns an incident with a fault that the drawn worlds lack.
func staged(name string, on *setup, text string, plant func(*stage, []int) func(), at scope, expect oracle) incident {
	return incident{
		name: name, text: strings.ReplaceAll(text, "MEMBERS", at.text), setup: on, isMendable: true,
		plant: func(s *stage) func() { return plant(s, at.members) },
		right: func(asked int) []diagnosis { return expect(at.members, asked) },
	}
}

// borrowed returns an incident with a fault of the drawn worlds, which must be named even if it is mild there.
func borrowed(name string, on *setup, v variant, at scope) incident {
	in := incidentOf(name, world{faults: []fault{{variant: v, scope: at}}})
	in.setup, in.isMild = on, false
	return in
}

func (in incident) mendable() incident {
	in.isMendable = true
	return in
}

// incidentOf returns the incident of a world. If it has two faults, either may come first.
func incidentOf(name string, w world) incident {
	return incident{
		name: name, text: w.String(), setup: supervised(w),
		isMild: !slices.ContainsFunc(w.faults, func(f fault) bool { return !f.isMild }),
		plant: func(s *stage) func() {
			ctx, cancel := context.WithCancel(context.Background())
			var faults sync.WaitGroup
			for _, f := range w.faults {
				time.Sleep(f.delay)
				faults.Add(1)
				background(func() { f.inject(ctx, s, f.scope.members); faults.Done() })
			}
			return func() { cancel(); faults.Wait() }
		},
		right: func(asked int) (right []diagnosis) {
			for _, f := range w.faults {
				right = append(right, f.expect(f.scope.members, asked)...)
			}
			return right
		},
	}
}

// findIncident returns the incident with this name. The names seed-1 and so on stand for the randomly drawn worlds.
func findIncident(name string) (incident, error) {
	if i := slices.IndexFunc(incidents, func(in incident) bool { return in.name == name }); i >= 0 {
		return incidents[i], nil
	}
	number, isDrawn := strings.CutPrefix(name, "seed-")
	if seed, err := strconv.ParseUint(number, 10, 64); isDrawn && err == nil {
		return incidentOf(name, draw(seed)), nil
	}
	return incident{}, fmt.Errorf("there is no incident '%s' (incidents --list prints them)", name)
}

func (in incident) isNamedIn(a answer) bool {
	return slices.ContainsFunc(in.right(a.asked), func(d diagnosis) bool { return d.leads(a.healthReport) })
}
