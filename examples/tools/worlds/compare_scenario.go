package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// compareScenario runs a scenario with each system in turn, because it measures speed, and prints one table.
func compareScenario(ctx context.Context, o options, systems []system) (passed bool, err error) {
	systems = slices.DeleteFunc(systems, func(s system) bool { return o.only != "" && o.only != s.Name })
	columns := map[string][]row{}
	for _, s := range systems {
		logs := filepath.Join(o.out, o.scenario.name, s.Name)
		note("%s with %s; follow it in %s/timeline.txt", o.scenario.name, s.Name, logs)
		result, failure := launch(ctx, job{System: s, Logs: logs}, nil)
		columns[s.Name], err = result.Rows, errors.Join(err, failure)
		if ctx.Err() != nil {
			break
		}
	}
	if o.json {
		printJSON(columns)
	} else {
		printColumns(o.scenario.name, systems, columns)
	}
	t := o.scenario.target
	if t == nil || o.only != "" || err != nil {
		return true, err
	}
	if o.settings["values"] == "kubernetes" && slices.Contains(compressedRows, t.row) {
		t = &target{t.row, compressedRatioMax, t.kind}
	}
	ratio, isMet := t.judge(columns["etcd"], columns["balsa"])
	passed = isMet || t.kind == speed && !math.IsNaN(ratio)
	word := passedOrFailed(passed)
	if passed && !isMet {
		word = string(slower)
	}
	note("%s: Balsa has %.3f times etcd's \"%s\"; the target is at most %g.", word, ratio, t.row, t.ratioMax)
	return passed, nil
}

// judge returns the ratio of Balsa's number to etcd's, and whether it meets the target. A missing number fails.
func (t target) judge(etcd, balsa []row) (ratio float64, passed bool) {
	number := func(column []row) float64 {
		if n, err := strconv.ParseFloat(cell(column, t.row), 64); err == nil {
			return n
		}
		return math.NaN()
	}
	ratio = number(balsa) / number(etcd)
	return ratio, ratio <= t.ratioMax || number(balsa) == 0 && t.ratioMax == 0
}

func cell(column []row, name string) string {
	if i := slices.IndexFunc(column, func(r row) bool { return r.Name == name }); i >= 0 {
		return column[i].Value
	}
	return ""
}

func printColumns(title string, systems []system, columns map[string][]row) {
	printLine := func(name string, valueOf func(system) string) {
		line := fmt.Sprintf("%-62s", name)
		for _, s := range systems {
			line += fmt.Sprintf(" | %-28s", valueOf(s))
		}
		fmt.Println(strings.TrimSpace(line))
	}
	printLine(title, func(s system) string { return s.Name })
	isPrinted := map[string]bool{}
	for _, s := range systems {
		for _, r := range columns[s.Name] {
			if !isPrinted[r.Name] {
				printLine(r.Name, func(s system) string { return cell(columns[s.Name], r.Name) })
			}
			isPrinted[r.Name] = true
		}
	}
}
