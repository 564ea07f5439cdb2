package main

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// A result has the rounds of one world so far. It is saved after each round.
type result struct {
	Seed     uint64   `json:"seed"`
	World    string   `json:"world"`
	Verdict  verdict  `json:"verdict"`
	Losses   []string `json:"losses,omitempty"`
	Failure  string   `json:"failure,omitempty"` // Why the next round couldn't be run.
	Rounds   []round  `json:"rounds"`
	Programs string   `json:"programs"` // The fingerprint of the programs that ran the rounds.
}

// compareWorlds runs each chosen world until it has a verdict. One that can't be built doesn't stop the others, but the
// command fails.
func compareWorlds(ctx context.Context, o options, systems []system) (passed bool, err error) {
	lock, err := lockDirectory(o.out)
	if err != nil {
		return false, err
	}
	defer lock.Close()
	programs, err := fingerprint(systems, o.settings)
	if err != nil {
		return false, err
	}
	if !o.json {
		printHeader(systems)
	}
	var results []result
	for i, seed := range o.seeds {
		r, dir := result{Seed: seed, World: draw(seed).String(), Programs: programs}, filepath.Join(o.out, fmt.Sprint("seed-", seed))
		if !o.fresh {
			r.resume(dir)
		}
		failure := r.decide(dir, o.rounds, func(logs string) ([]outcome, error) {
			showProgress("world %d of %d, seed %d, round %d", i+1, len(o.seeds), seed, len(r.Rounds)+1)
			defer clearProgress()
			return runSideBySide(ctx, systems, seed, logs)
		})
		if ctx.Err() != nil {
			return false, ctx.Err()
		}
		if failure != nil {
			r.Failure, err = failure.Error(), errors.Join(err, fmt.Errorf("seed %d: %w", seed, failure))
		}
		if !o.json {
			printResult(r, dir)
		}
		results = append(results, r)
	}
	if o.json {
		printJSON(results)
	} else {
		printSummary(results)
	}
	return len(failedSeeds(results)) == 0, err
}

// resume takes over the saved rounds, if they were run with the same programs.
func (r *result) resume(dir string) {
	var saved result
	if data, err := os.ReadFile(dir + "/result.json"); err == nil && json.Unmarshal(data, &saved) == nil && saved.Programs == r.Programs {
		r.Rounds = saved.Rounds
	}
}

// decide runs rounds until the world has a verdict.
func (r *result) decide(dir string, roundsMax int, run func(logs string) ([]outcome, error)) error {
	for {
		var err error
		if r.Verdict = judge(r.Rounds, roundsMax); len(r.Rounds) == 0 {
			err = errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o755))
		} else {
			r.Losses = losses(r.Rounds)
			err = os.WriteFile(dir+"/result.json", must(json.MarshalIndent(r, "", "  ")), 0o644)
		}
		if err != nil || r.Verdict != undecided {
			return err
		}
		outcomes, err := run(fmt.Sprint(dir, "/round-", len(r.Rounds)+1))
		if err != nil {
			return err
		}
		r.Rounds = append(r.Rounds, round{Etcd: outcomes[0], Balsa: outcomes[1]})
	}
}

// fingerprint identifies this tool and its settings, the servers, and Balsa's libraries and JVM options.
func fingerprint(systems []system, settings map[string]string) (string, error) {
	files := []string{"/proc/self/exe"}
	for _, s := range systems {
		program, err := filepath.EvalSymlinks(s.Program)
		if err != nil {
			return "", err
		}
		jars, _ := filepath.Glob(filepath.Join(program, "../../lib/*.jar"))
		files = append(append(files, program), jars...)
	}
	hash := sha256.New()
	fmt.Fprintln(hash, settings, os.Getenv("JAVA_HOME"), os.Getenv("JAVA_OPTS"), os.Getenv("BALSA_HEAP"))
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			return "", err
		}
		hash.Write(data)
	}
	return fmt.Sprintf("%.8x", hash.Sum(nil)), nil
}

func lockDirectory(dir string) (*os.File, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	file, err := os.Open(dir)
	if err == nil && syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) != nil {
		file.Close()
		return nil, fmt.Errorf("another run uses %s; wait for it, or choose another --out", dir)
	}
	return file, err
}
