package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"
)

const usageText = `Usage: worlds [OPTION...]            compares Balsa with etcd in worlds that are drawn from seeds
       worlds SCENARIO [OPTION...]   measures both in a named scenario
       worlds incidents [NAME...]    checks that "balsactl doctor" names the cause of each staged incident
       worlds healthy                checks that it reports nothing about a busy cluster without faults

A world has slow, full, starved, restarting or half reachable members. etcd's Go client writes, reads, watches, renews and locks.
A world fails if Balsa refuses calls that etcd serves, or never recovers. A loss of time is only reported.
Needs Linux and root; see docs/internals/worlds.md.

  --list            prints the chosen worlds and all scenarios, and runs nothing
  --out DIR         keeps results, timelines and logs (default: target/worlds); the same command resumes from there
  --json            prints JSON instead of a table
  --warm SECONDS    puts the members under load first, so that they aren't new (default for drawn worlds: 0)

Drawn worlds:
  --seeds N         the number of worlds (default: 40, which has every kind of fault at one, most and all members)
  --first S         the first seed (default: 1)
  --seed S,...      runs only these seeds
  --rounds N        how often a world must look lost to be lost (default: 4)
  --fresh           runs the chosen worlds again, even if they have results

Scenarios, which have their own defaults:
  --only SYSTEM     runs only etcd or balsa
  --limit DURATION  the time for each system (default: 10m)
  --seconds S       the duration of equal-members, which must be below --limit, or of a row of three-sites
  --members N       1, 3 or 5
  --tls             mutual TLS on the client and peer ports
  --rtt MS, --mbit N, --loss PERCENT, --tcp cubic|bbr
                    the links
  --keys N          the number of small keys
  --disk MODEL      the volumes: gp3, azure, hdd, sd or fast
  --mb N, --puts N, --writers N
                    the stored megabytes, the puts per second, and the puts in flight
  --values KIND     random, like encrypted objects (the default), or kubernetes
  --flags 'FLAG...' further flags for the members
  --run COMMAND     what the scenario "shell" runs instead of bash

Incidents, which accept --list, --out and --json too, and always start afresh:
  --seeds N         stages the drawn worlds 1 to N, whose names are seed-1 and so on
  --screenshots     saves a picture of the console for each
  --hold            stages one of them without naming it, for you to diagnose and mend

Healthy, which accepts --out and --json too:
  --minutes N       the duration of the load (default: 30)

BALSA_SERVER names another server than this checkout's, such as that of a package, or etcd itself.
Exits with 0 if Balsa has passed, with 1 if a world, an incident or a target other than a time has failed, and with 2 if there is no verdict.
`

var (
	commonOptions  = []string{"list", "out", "json", "warm"}
	worldOptions   = []string{"seeds", "first", "seed", "rounds", "fresh"}
	numberSettings = []string{"members", "rtt", "mbit", "loss", "mb", "keys", "puts", "writers", "seconds", "warm"}
	textSettings   = []string{"values", "tcp", "disk", "flags", "run"}
	choices        = map[string][]string{
		"values":  {"random", "kubernetes"},
		"members": {"1", "3", "5"}, "tcp": {"cubic", "bbr"}, "disk": {"gp3", "azure", "hdd", "sd", "fast"}, "only": {"etcd", "balsa"},
	}
)

type options struct {
	list, json, fresh bool
	out               string
	seeds             []uint64
	rounds            int

	scenario *scenario // Nil for drawn worlds.
	only     string
	limit    time.Duration
	settings map[string]string // They override the scenario's defaults.

	command           string // incidentsCommand, healthyCommand, or empty for a comparison with etcd.
	incidents         []incident
	hold, screenshots bool
	minutes           float64
}

func parseOptions(arguments []string) (o options, err error) {
	if len(arguments) > 0 && (arguments[0] == incidentsCommand || arguments[0] == healthyCommand) {
		return parseReportOptions(arguments[0], arguments[1:])
	}
	if len(arguments) > 0 && !strings.HasPrefix(arguments[0], "-") {
		i := slices.IndexFunc(scenarios, func(s scenario) bool { return s.name == arguments[0] })
		if i < 0 {
			return o, fmt.Errorf("there is no scenario '%s' (--list prints them)", arguments[0])
		}
		o.scenario, arguments = &scenarios[i], arguments[1:]
	}
	flags := flag.NewFlagSet("worlds", flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.BoolVar(&o.list, "list", false, "")
	flags.BoolVar(&o.json, "json", false, "")
	flags.BoolVar(&o.fresh, "fresh", false, "")
	flags.Bool("tls", false, "")
	flags.StringVar(&o.out, "out", "target/worlds", "")
	flags.IntVar(&o.rounds, "rounds", 4, "")
	flags.StringVar(&o.only, "only", "", "")
	flags.DurationVar(&o.limit, "limit", 10*time.Minute, "")
	count, first, listed := flags.Uint64("seeds", 40, ""), flags.Uint64("first", 1, ""), flags.String("seed", "", "")
	for _, name := range numberSettings {
		flags.Float64(name, 0, "")
	}
	for _, name := range textSettings {
		flags.String(name, "", "")
	}
	if err := flags.Parse(arguments); err != nil {
		return o, err
	}
	o.settings = map[string]string{}
	flags.Visit(func(f *flag.Flag) {
		err = errors.Join(err, o.accept(f.Name, f.Value.String()))
		if *listed != "" && (f.Name == "seeds" || f.Name == "first") {
			err = errors.New("--seed can't be combined with --seeds or --first")
		}
	})
	switch {
	case err != nil:
	case flags.NArg() > 0:
		err = fmt.Errorf("unexpected argument '%s': a scenario comes before the options", flags.Arg(0))
	case o.rounds < 1:
		err = errors.New("--rounds must be at least 1")
	default:
		o.seeds, err = chooseSeeds(*listed, *first, *count)
	}
	return o, err
}

// accept checks an option that was given, and records it if it is a setting.
func (o *options) accept(name, value string) error {
	isNumber, isForWorlds := slices.Contains(numberSettings, name), slices.Contains(worldOptions, name)
	switch {
	case isForWorlds && o.scenario != nil:
		return fmt.Errorf("--%s doesn't apply to a scenario", name)
	case !isForWorlds && o.scenario == nil && !slices.Contains(commonOptions, name):
		return fmt.Errorf("--%s applies only to scenarios", name)
	case choices[name] != nil && !slices.Contains(choices[name], value):
		return fmt.Errorf("--%s must be one of %s", name, strings.Join(choices[name], ", "))
	case isNumber && strings.HasPrefix(value, "-"):
		return fmt.Errorf("--%s must not be negative", name)
	case isNumber || name == "tls" || slices.Contains(textSettings, name):
		o.settings[name] = value
	}
	return nil
}

func chooseSeeds(listed string, first, count uint64) (seeds []uint64, err error) {
	if listed != "" {
		for text := range strings.SplitSeq(listed, ",") {
			seed, err := strconv.ParseUint(text, 10, 64)
			if err != nil {
				return nil, fmt.Errorf("--seed needs numbers, but has '%s'", text)
			}
			seeds = append(seeds, seed)
		}
		return seeds, nil
	}
	if count < 1 || count > 10000 {
		return nil, errors.New("--seeds must be between 1 and 10000")
	}
	for i := range count {
		seeds = append(seeds, first+i)
	}
	return seeds, nil
}
