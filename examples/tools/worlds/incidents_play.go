package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"
)

const (
	quietSeconds    = 30 // How long a mild fault is watched for a finding.
	clearingSeconds = hangSeconds
)

const (
	named    verdict = "ok"
	quiet    verdict = "quiet"    // A mild fault has caused no finding.
	unasked  verdict = "unasked"  // The clients can reach no member.
	wrong    verdict = "WRONG"    // Some member hasn't named the cause first.
	unclean  verdict = "UNCLEAN"  // There were findings before the fault.
	stuck    verdict = "STUCK"    // Findings, or a world's outage, have outlasted the fault.
	unstaged verdict = "UNSTAGED" // The cluster or the fault couldn't be built.
)

// memories are the causes that describe the recent past, and so rightly outlast a fault.
var memories = []string{"member-restarted", "leader-unstable"}

// An incidentResult is what the members have reported about one incident.
type incidentResult struct {
	Name           string   `json:"name"`
	Planted        string   `json:"planted"`
	Verdict        verdict  `json:"verdict"`
	NamedSeconds   float64  `json:"namedSeconds,omitempty"`
	ClearedSeconds float64  `json:"clearedSeconds,omitempty"`
	First          []string `json:"first,omitempty"`   // The members' first findings, without duplicates.
	Earlier        []string `json:"earlier,omitempty"` // Other findings that came first meanwhile.
	Failure        string   `json:"failure,omitempty"`
}

func (in incident) dir(o options) string { return filepath.Join(o.out, "incidents", in.name) }

// playIncidents stages the job's incidents one after the other, as long as they can share the cluster, and saves their results.
func playIncidents(j job, o options) {
	pending := o.incidents[j.Incident:]
	s := pending[0].setup.open(j)
	for n, in := range pending {
		if n > 0 && (in.setup != pending[0].setup || !s.isReusable()) {
			return
		}
		check(os.MkdirAll(in.dir(o), 0o755))
		if n > 0 {
			check(os.Symlink(must(filepath.Rel(in.dir(o), j.Logs)), in.dir(o)+"/logs"))
		}
		showProgress("incident %d of %d, %s", j.Incident+n+1, len(o.incidents), in.name)
		r := in.play(s, o)
		clearProgress()
		check(os.WriteFile(in.dir(o)+"/result.json", must(json.MarshalIndent(r, "", "  ")), 0o644))
	}
}

func isClean(as answers) bool { return as.haveOnly() }

func (s *stage) isReusable() bool {
	if rootPassword == "" { // The stubs can't log in.
		s.lead(0)
	}
	_, isMet := s.poll(5, isClean)
	return isMet
}

func (in incident) play(s *stage, o options) incidentResult {
	r := incidentResult{Name: in.name, Planted: in.text}
	if last, isMet := s.poll(clearingSeconds, isClean); !isMet {
		last.save(in.dir(o), "unclean")
		r.Verdict, r.Failure = unclean, fmt.Sprint(last)
		return r
	}
	timeline.Println("incident:", in.name)
	heal := in.plant(s)
	timeline.Println("planted")
	if last := in.diagnose(s, in.dir(o), &r); len(last) > 0 {
		s.portray(last[len(last)-1].asked, in.dir(o), o.screenshots)
	}
	heal()
	timeline.Println("healed")
	healed := time.Now()
	if last, isMet := s.poll(clearingSeconds, func(as answers) bool { return as.haveOnly(memories...) }); isMet {
		r.ClearedSeconds = time.Since(healed).Seconds()
	} else if last.save(in.dir(o), "stuck"); r.Failure == "" {
		r.Verdict, r.Failure = stuck, fmt.Sprint(last)
	}
	return r
}

// diagnose waits until all members name the cause at once. Then balsactl must name it too, so a finding that flickers fails.
func (in incident) diagnose(s *stage, dir string, r *incidentResult) answers {
	planted := time.Now()
	limit := float64(hangSeconds)
	if in.isMild {
		limit = quietSeconds
	}
	last, isNamed := s.poll(limit, func(as answers) bool {
		r.Earlier = addFirstFindings(r.Earlier, slices.DeleteFunc(slices.Clone(as), in.isNamedIn))
		return as.all(in.isNamedIn)
	})
	last.save(dir, "status")
	if isNamed {
		r.NamedSeconds = time.Since(planted).Seconds()
	}
	if isNamed || in.isMild {
		last = s.askAll(s.askDoctor)
		last.save(dir, "doctor")
	}
	switch r.First = addFirstFindings(nil, last); {
	case len(last) == 0:
		r.Verdict = unasked
	case isNamed && last.all(in.isNamedIn):
		r.Verdict = named
	case in.isMild && last.all(func(a answer) bool { return a.hasOnly() || in.isNamedIn(a) }):
		r.Verdict = quiet
	default:
		r.Verdict, r.Failure = wrong, fmt.Sprintf("after %.0f s: %v", time.Since(planted).Seconds(), last)
	}
	return last
}

func addFirstFindings(known []string, as answers) []string {
	for _, a := range as {
		if len(a.Findings) > 0 && !slices.Contains(known, a.Findings[0].String()) {
			known = append(known, a.Findings[0].String())
		}
	}
	return known
}
