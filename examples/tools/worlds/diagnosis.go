package main

import (
	"fmt"
	"slices"
	"strings"
)

// A healthReport has the fields of Balsa's HealthReport that the verdict needs.
type healthReport struct {
	Summary  string
	Findings []finding
}

type finding struct {
	Cause                   string
	Members                 []string
	Summary, Detail, Remedy string
}

func (f finding) String() string {
	return strings.TrimSpace(f.Cause + " " + strings.Join(f.Members, ","))
}

// A diagnosis is a finding that the health report may correctly list first. It follows from the injected fault, never from
// what Balsa has reported.
type diagnosis struct {
	cause   string
	members []int  // Nil if the fault lies at no particular member.
	mention string // A text that the finding must contain, such as the address of a client.
	symptom string // A cause that must follow.
}

// An oracle returns the diagnoses that are right if a fault has hit some members, and one member is asked.
type oracle func(hit []int, asked int) []diagnosis

// atMembers expects a cause at exactly the members that were hit.
func atMembers(causes ...string) oracle {
	return func(hit []int, _ int) (right []diagnosis) {
		for _, cause := range causes {
			right = append(right, diagnosis{cause: cause, members: hit})
		}
		return right
	}
}

// lostMajority expects member-down for the stopped members, followed by quorum-lost.
func lostMajority(hit []int, _ int) []diagnosis {
	return []diagnosis{{cause: "member-down", members: hit, symptom: "quorum-lost"}}
}

// anywhere expects a cause that clients or the archive have, whichever members notice it.
func anywhere(cause, mention string) oracle {
	return func([]int, int) []diagnosis { return []diagnosis{{cause: cause, mention: mention}} }
}

// onLinks expects a network cause at the member that was hit. If two of the three voters are hit, all links are affected, so
// it expects no particular member.
func onLinks(cause string) oracle {
	return func(hit []int, _ int) []diagnosis {
		if len(hit) > 1 {
			hit = nil
		}
		return []diagnosis{{cause: cause, members: hit}}
	}
}

// partition expects what follows from dropped packets. TCP needs both directions, so a link fails as a whole. The others can't
// tell a member without any link from a machine that is off.
func partition(senders func(i int) []int) oracle {
	return func(hit []int, asked int) []diagnosis {
		var ends, isolated []int
		drops := func(from, to int) bool { return slices.Contains(hit, to) && slices.Contains(senders(to), from) }
		for i := range voters {
			for j := range voters {
				if drops(i, j) || drops(j, i) {
					if slices.Contains(ends, i) {
						isolated = append(isolated, i)
					}
					ends = append(ends, i)
				}
			}
		}
		switch {
		case len(ends) == 0:
			return nil
		case len(isolated) == 0:
			return []diagnosis{{cause: "link-down", members: ends}}
		case len(isolated) == voters:
			return []diagnosis{{cause: "member-isolated", members: []int{asked}}}
		case asked == isolated[0]:
			return atMembers("member-isolated")(isolated, asked)
		}
		return atMembers("member-isolated", "member-unreachable")(isolated, asked)
	}
}

func memberNames(members []int) (names []string) {
	for _, i := range members {
		names = append(names, fmt.Sprint("n", i))
	}
	return names
}

// leads reports whether the report begins with the diagnosis. Each member may have a finding of its own, and a finding without
// members stands for all voters.
func (d diagnosis) leads(r healthReport) bool {
	if len(r.Findings) == 0 || d.symptom != "" && !slices.ContainsFunc(r.Findings, func(f finding) bool { return f.Cause == d.symptom }) {
		return false
	}
	if f := r.Findings[0]; f.Cause != d.cause || f.Remedy == "" || !strings.Contains(f.Summary+f.Detail+f.Remedy, d.mention) {
		return false
	}
	var named []string
	for _, f := range r.Findings {
		if f.Cause != d.cause {
			break
		}
		named = append(named, f.Members...)
	}
	slices.Sort(named)
	return d.members == nil || slices.Equal(slices.Compact(named), memberNames(d.members)) || named == nil && len(d.members) == voters
}

// hasOnly reports whether all findings have one of these causes.
func (r healthReport) hasOnly(causes ...string) bool {
	return !slices.ContainsFunc(r.Findings, func(f finding) bool { return !slices.Contains(causes, f.Cause) })
}
