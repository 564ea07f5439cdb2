package main

// The three ways to get the health report: the JSON gateway, balsactl, and the console.

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
)

// operatorSite gives the operator a separate address, because the clients can use up all connections that their address may
// have.
const operatorSite = floodSite - 1

// An answer is the report that one member has given, or the reason why there is none.
type answer struct {
	healthReport
	asked int
	raw   []byte
	err   error
}

type answers []answer

func (a answer) String() string {
	switch {
	case a.err != nil:
		return fmt.Sprintf("n%d: no report (%.200v)", a.asked, a.err)
	case len(a.Findings) == 0:
		return fmt.Sprintf("n%d: no finding", a.asked)
	}
	return fmt.Sprintf("n%d: %q", a.asked, a.Findings)
}

// all reports whether there is at least one answer, and each has a report and fulfils the condition.
func (as answers) all(holds func(answer) bool) bool {
	return len(as) > 0 && !slices.ContainsFunc(as, func(a answer) bool { return a.err != nil || !holds(a) })
}

func (as answers) haveOnly(causes ...string) bool {
	return as.all(func(a answer) bool { return a.hasOnly(causes...) })
}

func (as answers) save(dir, name string) {
	for _, a := range as {
		check(os.WriteFile(fmt.Sprintf("%s/%s-n%d.json", dir, name, a.asked), a.raw, 0o644))
	}
}

func parseReport(data []byte) (r healthReport, err error) {
	if json.Unmarshal(data, &r) != nil || r.Summary == "" {
		err = fmt.Errorf("not a health report: %q", data)
	}
	return r, err
}

// askAll asks each member that should answer: those that the incident hasn't halted or cut off from the clients.
func (s *stage) askAll(ask func(i int) answer) (as answers) {
	for i, m := range s.m {
		if !m.isHalted.Load() && !s.sites[clientSite].to[i].isCut.Load() {
			as = append(as, answer{asked: i})
		}
	}
	var calls sync.WaitGroup
	for n := range as {
		calls.Go(func() { as[n] = ask(as[n].asked) })
	}
	calls.Wait()
	timeline.Println("reports:", as)
	return as
}

// poll repeats the question each second until the answers fulfil a condition. It returns the last ones.
func (s *stage) poll(limit float64, condition func(answers) bool) (last answers, isMet bool) {
	ask := s.askGateway // It needs no JVM.
	if rootPassword != "" {
		ask = s.askDoctor // The login is part of what is checked.
	}
	for ctx := within(limit); ; {
		last = s.askAll(ask)
		if isMet = condition(last); isMet || !pause(ctx, seconds(1)) {
			return last, isMet
		}
		if slices.ContainsFunc(last, func(a answer) bool { return os.IsTimeout(a.err) }) {
			ask = s.askDoctor // It spares a starved member the conversion to JSON.
		}
	}
}

// askGateway gets a member's report through the JSON gateway. It falls back on the public report, which is the only one of a
// member that has had no quorum since its start.
func (s *stage) askGateway(i int) answer {
	if a := s.post(i, "status"); a.err == nil || a.raw == nil {
		return a
	}
	return s.post(i, "public-status")
}

func (s *stage) post(i int, call string) answer {
	response, err := (&http.Client{Timeout: 2 * patience}).Post(s.clientURL(i)+"/v3/balsa/"+call, "application/json", nil)
	if err != nil {
		return answer{asked: i, err: err}
	}
	defer response.Body.Close()
	a := answer{asked: i}
	var status struct{ Health json.RawMessage }
	if a.raw, err = io.ReadAll(response.Body); err != nil || json.Unmarshal(a.raw, &status) != nil || status.Health == nil {
		a.err = cmp.Or(err, fmt.Errorf("%s: %q", response.Status, a.raw))
	} else {
		a.healthReport, a.err = parseReport(status.Health)
	}
	return a
}

func (s *stage) balsactl() string {
	return filepath.Join(filepath.Dir(must(filepath.EvalSymlinks(s.System.Program))), "balsactl")
}

func (s *stage) doctor(i int, arguments ...string) *exec.Cmd {
	if rootPassword != "" {
		arguments = append(arguments, "--user=root:"+rootPassword)
	}
	return s.tool(s.balsactl(), append([]string{"doctor", "--endpoints=" + s.endpoint(i)}, arguments...)...)
}

// tool returns an operator's command, which runs in a separate cgroup. In the sandbox's, it would slow down the links and
// volumes, and so cause findings.
func (s *stage) tool(program string, arguments ...string) *exec.Cmd {
	var network string
	s.sites[operatorSite].inside(func() { network = fmt.Sprintf("--net=/proc/%d/ns/net", syscall.Gettid()) })
	return s.Group.child("operator").command("nsenter", append([]string{network, "timeout", "60", program}, arguments...)...)
}

// askDoctor gets a member's report with balsactl doctor, and checks that the exit code agrees with the report.
func (s *stage) askDoctor(i int) answer {
	var complaint strings.Builder
	a, command := answer{asked: i}, s.doctor(i, "-w", "json")
	command.Stderr = &complaint
	a.raw, _ = command.Output()
	a.healthReport, a.err = parseReport(a.raw)
	if code := command.ProcessState.ExitCode(); code < 0 || code > 2 || (code == 0) != a.hasOnly() {
		a.err = fmt.Errorf("exit code %d: %q", code, complaint.String())
	}
	return a
}

// portray saves what an operator sees through a member.
func (s *stage) portray(i int, dir string, withScreenshot bool) {
	text, _ := s.doctor(i).CombinedOutput()
	check(os.WriteFile(dir+"/doctor.txt", text, 0o644))
	if withScreenshot {
		err := s.tool("sh", "-ec", `browser=$(command -v chromium || command -v chromium-browser || command -v google-chrome)
			"$browser" --headless --no-sandbox --disable-gpu --no-proxy-server --hide-scrollbars --user-data-dir="$1" \
				--window-size=1280,1100 --virtual-time-budget=1500 --screenshot="$2" "$3"
			test -s "$2"`, "sh", s.Scratch+"/browser", dir+"/console.png", s.clientURL(i)+"/console/").Run()
		if err != nil {
			note("There is no screenshot in %s: %v", dir, err)
		}
	}
}
