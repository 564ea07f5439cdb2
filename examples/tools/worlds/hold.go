package main

import (
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const briefing = `Something is wrong with the cluster of n0, n1 and n2. Find it and mend it. In another terminal:

  cd %s
  ./balsactl ...                    knows the endpoints, and the password if there is one
  less n0.log                       a member's log
  vi n0.conf                        its environment variables, which it reads at its start
  ./service status n0               also start, stop and restart
  ./on n0 COMMAND...                runs a command on its machine
  ./renew-certificates              asks the CA for new certificates, and installs them
  ./check                           tells whether the cluster is healed; if so, reveals the incident and ends it

Don't read timeline.txt, which gives the answer away. Ctrl-C gives up.`

// hold stages one of the chosen incidents without naming it, and returns when an operator has mended it.
func hold(j job, o options) {
	note("Staging an incident. This takes about a minute.")
	in := o.incidents[rand.IntN(len(o.incidents))]
	s := in.setup.open(j)
	if last, isMet := s.poll(clearingSeconds, isClean); !isMet {
		panic(fmt.Sprint("there are findings before the fault: ", last))
	}
	timeline.Println("incident:", in.name)
	in.plant(s)
	if _, isMet := s.poll(clearingSeconds, func(as answers) bool { return as.all(in.isNamedIn) }); !isMet {
		panic("the report doesn't name the incident, so it couldn't tell when it is healed")
	}
	for _, m := range s.m {
		m.isHalted.Store(false) // A healed cluster answers through all members.
	}
	socket, began, solved := j.Scratch+"/operator", time.Now(), make(chan string, 1)
	s.writeTools(socket)
	var oneAtATime sync.Mutex
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		oneAtATime.Lock()
		defer oneAtATime.Unlock()
		text, isDone := s.operate(r.FormValue("verb"), r.FormValue("member"))
		if !isDone {
			w.WriteHeader(http.StatusConflict)
		} else if r.FormValue("verb") == "check" {
			text = fmt.Sprintf("HEALED after %v. The incident was %s: %s.", time.Since(began).Round(time.Second), in.name, in.text)
			solved <- text
		}
		fmt.Fprintln(w, text)
	})}
	go server.Serve(must(net.Listen("unix", socket)))
	note(briefing, must(filepath.Abs(j.Logs)))
	note("%s", <-solved)
	server.Shutdown(within(5))
}

// writeTools writes the scripts that lead into the sandbox's namespaces.
func (s *stage) writeTools(socket string) {
	enter := func(site int) (command string) {
		s.sites[site].inside(func() { command = fmt.Sprintf(`exec nsenter -t %d --mount --net --wdns="$PWD"`, syscall.Gettid()) })
		return command
	}
	on := "member=$1; shift\ncase $member in\n"
	for i := range s.m {
		on += fmt.Sprintf("  n%d) %s \"$@\" ;;\n", i, enter(i))
		s.configure(i, s.configuration(i)...)
	}
	// Set the variable only without --endpoints, because balsactl refuses both together.
	client := `case "$*" in *--endpoints*) ;; *) export ETCDCTL_ENDPOINTS=` + strings.Join(s.endpoints(), ",") + " ;; esac\n"
	if rootPassword != "" {
		client += "export ETCDCTL_USER=root:" + rootPassword + "\n"
	}
	call := fmt.Sprintf("exec curl -s --fail-with-body --noproxy '*' --unix-socket %q localhost -d ", socket)
	for name, script := range map[string]string{
		"balsactl":           fmt.Sprintf(`%s%s %q "$@"`, client, enter(clientSite), s.balsactl()),
		"on":                 on + "esac\necho 'The members are n0, n1 and n2.' >&2; exit 2",
		"service":            call + `"verb=$1&member=$2"`,
		"renew-certificates": call + "verb=renew",
		"check":              call + "verb=check",
	} {
		check(os.WriteFile(filepath.Join(s.Logs, name), []byte("#!/bin/sh\n"+script+"\n"), 0o755))
	}
}

func (s *stage) operate(verb, name string) (text string, isDone bool) {
	i := slices.Index(memberNames(allVoters.members), name)
	switch {
	case verb == "check":
		return s.checkHealed()
	case verb == "renew" && s.security.issuePeerCertificate == nil:
		return "This cluster has no certificates.", false
	case verb == "renew":
		s.security.issuePeerCertificate(year)
		return "Replaced the certificate file of all members.", true
	case i < 0 || !slices.Contains([]string{"status", "start", "stop", "restart"}, verb):
		return "Usage: service status|start|stop|restart n0|n1|n2", false
	}
	m := s.m[i]
	if verb == "stop" || verb == "restart" {
		m.process.Load().Signal(syscall.SIGTERM)
		m.process.Load().Signal(syscall.SIGCONT) // As systemd does.
		until(30, m.hasExited)
		m.stop(syscall.SIGKILL)
	}
	if (verb == "start" || verb == "restart") && m.hasExited() {
		s.start(i)
	}
	if m.hasExited() {
		return name + " is stopped.", true
	}
	return fmt.Sprintf("%s has the process %d.", name, m.process.Load().Pid), true
}

func (s *stage) checkHealed() (text string, isHealed bool) {
	for i := range s.m {
		client, err := clientv3.New(withLogin(clientv3.Config{Endpoints: []string{s.endpoint(i)}, DialTimeout: patience, Logger: zap.NewNop()}))
		if err == nil {
			_, err = client.Put(within(patience.Seconds()), "/check", "")
			client.Close()
		}
		if err != nil {
			return "NOT HEALED: some writes fail.", false
		}
	}
	if _, isMet := s.poll(15, func(as answers) bool { return as.haveOnly(memories...) }); !isMet {
		return "NOT HEALED: writes work, but the cluster still has a problem.", false
	}
	return "", true
}
