package main

// Results go to the standard output, and progress to the standard error.

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

var commandBegan = time.Now()

func note(format string, values ...any) { fmt.Fprintf(os.Stderr, format+"\n", values...) }

func isTerminal() bool {
	_, err := unix.IoctlGetTermios(unix.Stderr, unix.TCGETS)
	return err == nil
}

// showProgress prints a line, which clearProgress removes from a terminal.
func showProgress(format string, values ...any) {
	fmt.Fprintf(os.Stderr, "[%v] %s ...", time.Since(commandBegan).Round(time.Second), fmt.Sprintf(format, values...))
	if !isTerminal() {
		fmt.Fprintln(os.Stderr)
	}
}

func clearProgress() {
	if isTerminal() {
		fmt.Fprint(os.Stderr, "\r\033[K")
	}
}

func printJSON(value any) { fmt.Printf("%s\n", must(json.MarshalIndent(value, "", "  "))) }

func printList(o options) {
	if o.json {
		worlds, named := map[uint64]string{}, map[string]string{}
		for _, seed := range o.seeds {
			worlds[seed] = draw(seed).String()
		}
		for _, s := range scenarios {
			named[s.name] = s.about
		}
		printJSON(map[string]any{"worlds": worlds, "scenarios": named})
		return
	}
	fmt.Println("Worlds:")
	for _, seed := range o.seeds {
		fmt.Printf("%4d  %v\n", seed, draw(seed))
	}
	fmt.Println("\nScenarios:")
	for _, s := range scenarios {
		fmt.Printf("  %-13s %s\n", s.name, s.about)
	}
}

func printHeader(systems []system) {
	fmt.Printf("Balsa: %s\netcd:  %s\nEach cell is Balsa / etcd, and each line is a round. Gaps are seconds.\n\n",
		systems[1].Program, systems[0].Program)
	printLine("seed", "verdict", func(m measure) string { return m.name }, "world")
}

func printLine(seed any, v verdict, cellOf func(measure) string, world string) {
	line := fmt.Sprintf("%4v  %-9s", seed, v)
	for _, m := range measures {
		line += fmt.Sprintf(" %13s", cellOf(m))
	}
	fmt.Println(strings.TrimRight(line+"  "+world, " "))
}

// sumOf returns the cells for the sum of some rounds.
func sumOf(rounds ...round) func(measure) string {
	return func(m measure) string {
		if len(rounds) == 0 {
			return "-"
		}
		var balsa, etcd float64
		for _, r := range rounds {
			balsa, etcd = balsa+m.of(r.Balsa), etcd+m.of(r.Etcd)
		}
		return fmt.Sprintf("%.*f / %.*f", m.decimals, balsa, m.decimals, etcd)
	}
}

func (r result) firstRound() []round { return r.Rounds[:min(1, len(r.Rounds))] }

func printResult(r result, dir string) {
	printLine(r.Seed, r.Verdict, sumOf(r.firstRound()...), r.World)
	for _, further := range r.Rounds[len(r.firstRound()):] {
		printLine("", "", sumOf(further), "")
	}
	if r.Failure != "" {
		fmt.Println("      Can't run this world with", r.Failure)
	}
	if r.Verdict == stuck {
		fmt.Printf("      Balsa didn't serve again within %d s. Timelines and logs are in %s.\n", hangSeconds, dir)
	}
	if r.Verdict == lost || r.Verdict == slower {
		fmt.Printf("      Lost in: %s. Timelines and logs are in %s.\n", strings.Join(r.Losses, ", "), dir)
		printErrors(r.Rounds)
	}
}

// printErrors prints the failed calls of all rounds by their texts, Balsa's most frequent first.
func printErrors(rounds []round) {
	type counts struct{ balsa, etcd int }
	all := map[string]counts{}
	for _, r := range rounds {
		for text, n := range r.Balsa.Errors {
			all[text] = counts{all[text].balsa + n, all[text].etcd}
		}
		for text, n := range r.Etcd.Errors {
			all[text] = counts{all[text].balsa, all[text].etcd + n}
		}
	}
	for _, text := range slices.SortedFunc(maps.Keys(all), func(a, b string) int {
		return cmp.Or(all[b].balsa-all[a].balsa, cmp.Compare(a, b))
	}) {
		fmt.Printf("%29s  %s\n", fmt.Sprint(all[text].balsa, " / ", all[text].etcd), text)
	}
}

func failedSeeds(results []result) []string {
	return append(seedsWith(lost, results), seedsWith(stuck, results)...)
}

// printSummary prints the totals of the first rounds. Further rounds would skew them, because they run only where Balsa
// looked worse.
func printSummary(results []result) {
	var firsts []round
	for _, r := range results {
		firsts = append(firsts, r.firstRound()...)
	}
	printLine("all", "", sumOf(firsts...), "the sum of the first rounds")
	lostSeeds, open := failedSeeds(results), seedsWith(undecided, results)
	fmt.Printf("\n%s: %d ok, %d within the noise, %d slower, %d lost or stuck, %d undecided.\n", passedOrFailed(len(lostSeeds)+len(open) == 0),
		len(seedsWith(held, results)), len(seedsWith(noise, results)), len(seedsWith(slower, results)), len(lostSeeds), len(open))
	if len(lostSeeds) > 0 {
		fmt.Println("To repeat the lost worlds: examples/tools/run worlds --fresh --seed", strings.Join(lostSeeds, ","))
	}
}

func seedsWith(v verdict, results []result) (seeds []string) {
	for _, r := range results {
		if r.Verdict == v {
			seeds = append(seeds, fmt.Sprint(r.Seed))
		}
	}
	return seeds
}

func passedOrFailed(passed bool) string {
	if passed {
		return "PASSED"
	}
	return "FAILED"
}
